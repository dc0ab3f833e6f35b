/** Flags that control how plans are generated. */
import { type Command, Option } from 'commander'
import { DEFECTS } from '../catalogue/defects.ts'
import { KNOWN_ISSUES } from '../catalogue/known-issues/known-issues.ts'
import { SIMULATED_FAULT_NAMES } from '../plan/sweep/fault-catalogue.ts'
import { FAULT_FAMILIES } from '../nemesis/fault.ts'
import { CONFIGURATIONS, FAULT_RATES } from '../plan/generate-options.ts'
import { metadataOption } from './metadata-option.ts'
import { amongNames, ValueOption } from './value-option.ts'

export function withGenerateFlags(command: Command): Command {
  return command
    .addOption(metadataOption())
    .option('--brokers <N>', 'number of brokers; default: random, 3 to 5, and 3 for a service')
    .option(
      '--faults <LIST>',
      `families of faults: ${Object.keys(FAULT_FAMILIES).join(', ')}; all or none. Your own workload or service also takes the faults of ` +
        `its sweep: ${SIMULATED_FAULT_NAMES.join(', ')}. For a command, crash means broker-crash; ` +
        'default: all, and the typical ones for a service with an entry',
    )
    .option(
      '--scenario <TEXT>',
      "the only faults of your own workload or service: 'kill before OffsetCommit, then cut after JoinGroup'",
    )
    .addOption(conditionsOption())
    .option('--variant <NAME>', "the only input variant of a service's trials; default: a mix of the variants")
    .option('--fault-rate <RATE>', FAULT_RATES.join(', '), 'normal')
    .option('--sim-time <TIME>', 'length of the fault phase in virtual time, such as 10s; default: random, 3 to 9 s')
    .option('--ops <N>', 'client operations of each trial; default: random')
    .option(
      '--configuration <NAME>',
      `configuration that is fixed instead of random: ${CONFIGURATIONS.join(', ')}; default: any, safe for ` +
        'a service, and required for your own workload',
    )
    .addOption(
      new ValueOption(
        '--defect <ID...>',
        `enable historical defects of Kafka (see \`trial list defects\`)`,
        amongNames(DEFECTS.map(({ id }) => id)),
      ),
    )
    .addOption(fixOption())
    .option('--wire <FORM>', 'objects or bytes: bytes encodes and decodes every message', 'objects')
    .option('--beyond-budget', 'let faults exceed what the configuration survives')
    .option('--exotic', 'give services the random clusters, configurations and faults that test Kafka itself')
}

const conditionsOption = (): Option =>
  new Option(
    '--conditions <LIST>',
    'the only conditions, such as latency=500ms,backlog=300,offsetGaps, or none (see `trial list conditions`); ' +
      'a violation under them is a failure',
  )

const fixOption = (): ValueOption =>
  new ValueOption(
    '--fix <ID...>',
    'correct known issues of Kafka (see `trial list fixes`)',
    amongNames(KNOWN_ISSUES.map(({ id }) => id)),
  )
