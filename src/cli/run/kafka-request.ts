/** What the flags of `trial run` mean with `--backend kafka`. */
import { resolve } from 'node:path'
import { selectCheckers } from '../../../checkers/index.ts'
import { TrialError } from '../../base/trial-error.ts'
import { metadataOf } from '../../plan/metadata-mode.ts'
import type { CliOutput } from '../output.ts'
import { oneOf } from '../suggest.ts'
import type { RunRequest } from './run-request.ts'
import { supports } from '../../config/service-runtimes.ts'
import { hasUserCode } from '../../config/workload-kind.ts'

const BACKENDS = ['simulated', 'kafka'] as const
export const KAFKA_HOME_HELP = 'a distribution or a built checkout of Kafka; default: 4.3.1, through Maven'
/** A trial takes a minute or two. */
const DEFAULT_TRIALS = 10

/** @throws TrialError('usage') for what real brokers cannot do */
export async function withBackend(
  request: RunRequest,
  hasDefaultSeeds: boolean,
  output: CliOutput,
): Promise<RunRequest> {
  const { flags, trials } = request
  if (flags.bootstrapServer !== undefined)
    return (await import('./cluster-request.ts')).withRunningCluster(request, hasDefaultSeeds, output)
  if (oneOf('backend', flags.backend ?? 'simulated', BACKENDS) === 'simulated') return request
  const problem = problemOf(request)
  if (problem !== undefined) throw new TrialError('usage', `--backend kafka ${problem[0]}`, problem[1])
  return {
    ...request,
    kafka: flags.kafkaHome ? { home: resolve(flags.kafkaHome) } : {},
    trials: hasDefaultSeeds && Number.isFinite(trials) ? DEFAULT_TRIALS : trials,
    // Each trial has several JVMs, whose timeouts are real.
    jobs: flags.jobs === undefined ? 1 : request.jobs,
  }
}

function problemOf(request: RunRequest): readonly [sentence: string, hint: string] | undefined {
  const { generate, workloads, search, verifyEvery, starter, checkers = ['all'] } = request
  const command = workloads.find(workload => supports(workload, 'real-processes'))
  const { history, liveness } = selectCheckers(checkers)
  if (command !== undefined)
    return [`cannot host service '${command.name}', which has a \`command\``, 'run it on the simulated cluster']
  if (generate.defects.length + generate.fixes.length > 0)
    return ['cannot switch defects or fixes on', 'change the source of Kafka, and name its build with --kafka-home']
  if ((generate.experiments ?? generate.scenario) !== undefined)
    return ['has no injection points', 'name only families in --faults, and leave out --scenario']
  if (Object.keys(generate.conditions ?? {}).length > 0)
    return ['cannot bring conditions about', 'leave out --conditions, or use the simulated cluster']
  if (metadataOf(generate) === 'zookeeper') return ['runs with KRaft only', 'leave out --metadata zookeeper']
  const ofZooKeeper = workloads.filter(hasUserCode).find(({ given }) => given.cluster?.metadata === 'zookeeper')
  if (ofZooKeeper !== undefined)
    return ['runs with KRaft only', `the \`cluster\` of '${ofZooKeeper.name}' has ZooKeeper; run it in the simulation`]
  if (verifyEvery > 0) return ['is not deterministic', 'leave out --verify-determinism']
  if (search === 'learning') return ['has no search that learns', 'leave out --search and the corpus']
  if (starter !== undefined) return ['runs on this machine', 'leave out --redis; --shard divides a campaign']
  if (history.length === 0 && !liveness) return ['has no monitors', 'use --checkers black-box']
  return undefined
}

/** Fetches and checks all that the trials need, so that what is missing is asked for once. @throws TrialError */
export async function prepareKafka({ kafka }: Pick<RunRequest, 'kafka'>, output: CliOutput): Promise<void> {
  const { openKafka } = await import('../../backend/kafka/jvm/open-kafka.ts')
  const group = await openKafka({ home: kafka?.home, note: text => output.note(text) })
  await group.close()
  output.note(`real brokers: Apache Kafka ${group.kafka.version}, in real time; no monitors, and no shrinking`)
}
