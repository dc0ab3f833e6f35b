/** Flags of `trial check` that describe the configuration under which a Kafka history was recorded. */
import { type Command } from 'commander'
import { type CheckHistoryOptions, ISOLATION_LEVELS, OPTION_RANGES } from '../../../checkers/recorded/check-options.ts'
import { CHECK_DEFAULTS } from '../../../checkers/recorded/check-settings.ts'
import { TrialError } from '../../base/trial-error.ts'
import { oneOf, wholeNumber } from '../suggest.ts'

export interface KafkaFlags {
  readonly acks: string
  readonly replicationFactor: string
  readonly minInsyncReplicas: string
  readonly unclean?: boolean
  readonly idempotence: boolean
  readonly retries: boolean
  readonly maxInFlight: string
  readonly isolation: string
  readonly lossyCrashes: string
  readonly drained?: boolean
  readonly logStart?: string[]
  readonly equalValues?: boolean
}

export function withKafkaFlags(command: Command): Command {
  return command
    .option('--acks <ACKS>', 'Kafka: 0, 1 or all; the weakest setting of the producers', CHECK_DEFAULTS.acks)
    .option(
      '--replication-factor <N>',
      'Kafka: replication factor of the topics',
      `${CHECK_DEFAULTS.replicationFactor}`,
    )
    .option(
      '--min-insync-replicas <N>',
      'Kafka: the smallest value while the history was recorded',
      `${CHECK_DEFAULTS.minInsyncReplicas}`,
    )
    .option('--unclean', 'Kafka: unclean leader election was enabled')
    .option('--no-idempotence', 'Kafka: producers were not idempotent')
    .option('--no-retries', 'Kafka: producers did not retry')
    .option('--max-in-flight <N>', 'Kafka: max.in.flight.requests.per.connection', `${CHECK_DEFAULTS.maxInFlight}`)
    .option('--isolation <LEVEL>', 'Kafka: read_uncommitted or read_committed', CHECK_DEFAULTS.isolation)
    .option('--follower-reads', 'Kafka: consumers read from followers, which changes no guarantee')
    .option(
      '--lossy-crashes <N>',
      'Kafka: largest number of brokers that had lost unsynced data at the same time',
      `${CHECK_DEFAULTS.lossyCrashes}`,
    )
    .option(
      '--drained',
      'the history ends with a read of every partition to its end; default: if polls have "drain": true. ' +
        'Dumps: the pipeline had caught up',
    )
    .option('--no-drained', 'the history has no such read, or the queue was not drained')
    .option('--equal-values', 'Kafka: clients sent equal values, which offsets tell apart')
    .option('--log-start <KEY=OFFSET...>', 'Kafka: first offset that retention has kept, such as orders-0=120')
}

/** @throws TrialError('usage') */
export function kafkaOptions(flags: KafkaFlags): CheckHistoryOptions {
  const acks = oneOf('value of --acks', flags.acks === '-1' ? 'all' : flags.acks, ['0', '1', 'all'] as const)
  return {
    acks: acks === 'all' ? acks : acks === '1' ? 1 : 0,
    replicationFactor: wholeNumber('--replication-factor', flags.replicationFactor, ...OPTION_RANGES.replicationFactor),
    minInsyncReplicas: wholeNumber(
      '--min-insync-replicas',
      flags.minInsyncReplicas,
      ...OPTION_RANGES.minInsyncReplicas,
    ),
    maxInFlight: wholeNumber('--max-in-flight', flags.maxInFlight, ...OPTION_RANGES.maxInFlight),
    isolation: oneOf('isolation level', flags.isolation, ISOLATION_LEVELS),
    lossyCrashes: wholeNumber('--lossy-crashes', flags.lossyCrashes, ...OPTION_RANGES.lossyCrashes),
    logStart: logStartOf(flags.logStart ?? []),
    unclean: flags.unclean,
    idempotence: flags.idempotence,
    retries: flags.retries,
    drained: flags.drained,
    equalValues: flags.equalValues,
  }
}

function logStartOf(texts: readonly string[]): { [key: string]: number } {
  return Object.fromEntries(
    texts.map(text => {
      const at = text.lastIndexOf('=')
      if (at < 1)
        throw new TrialError(
          'usage',
          `--log-start takes KEY=OFFSET, not '${text}'`,
          'for example --log-start orders-0=120',
        )
      return [text.slice(0, at), wholeNumber('--log-start', text.slice(at + 1), 0, Number.MAX_SAFE_INTEGER)]
    }),
  )
}
