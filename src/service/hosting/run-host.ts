/** Runs what a service's plan puts on one machine: a program, a database, or a client that sends the input. */
import { awaitLoadedFeeds, withoutLoadedFeeds } from './workload/loaded-feeds.ts'
import { resolve } from 'node:path'
import { SERVICE_OPERATOR_HOST } from '../../config/workload.ts'
import type { Task } from '../../base/task.ts'
import { TrialError } from '../../base/trial-error.ts'
import { runClient } from '../../../workloads/clients/client-script.ts'
import { feederHosts } from '../../../workloads/user/fed-topics.ts'
import { TrialFeeds } from '../definition/feeds/trial-feeds.ts'
import { hasRegistry } from './registry/addresses.ts'
import { CALLER_HOST } from './requests/sent-requests.ts'
import { runCaller } from './workload/run-caller.ts'
import { POSTGRES_HOST } from '../databases/postgres-host.ts'
import { storesOf } from '../definition/stores.ts'
import { HostNames, startOptions } from '../definition/programs.ts'
import { runService } from './workload/run-service.ts'
import type { ServiceRuntime } from './runtime.ts'
import { resultTopicsOf } from '../definition/sinks.ts'
import { ProcessPoints } from './injection/process-points.ts'
import { runOperator } from './workload/run-operator.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import { FEEDERS, writtenTopics } from './workload/draw-service.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { stepsOf } from './workload/recovery-steps.ts'
import { awaitsRecoverySteps } from './workload/send-recovery-steps.ts'
import { isPipelineChecker } from '../../../workloads/user/scripts/pipeline-checker.ts'
import { clientsOf, hasOnlyOperations } from './operations/definition.ts'
import { ModuleClient } from './operations/module-client.ts'
import { feedIndexOf } from '../../config/input.ts'
import type { Parts } from './workload/define-service.ts'
import type { ReadTopic } from '../record/traffic-record.ts'
import type { KnownTimers } from './traffic/timer-wait.ts'
import type { HostContext } from './service-state.ts'

const OTHER_VERSION = 'the plan was made with another version of the definition'

/**
 * Checks that the plan fits the definition. A send finds its feed by an index, which must still match.
 * @throws TrialError('config')
 */
function checkSends({ name, feeds }: ResolvedService, { operations }: HostContext): void {
  for (const operation of operations)
    if (operation.f === 'send' && feeds[feedIndexOf(operation)]?.name !== operation.topic)
      throw new TrialError(
        'config',
        `service '${name}' has no topic '${operation.topic}' at feeds[${feedIndexOf(operation)}]`,
        OTHER_VERSION,
      )
}

interface ShownByBaseline {
  readonly loadedFeeds?: readonly string[]
  readonly timers?: KnownTimers | undefined
  readonly leftTopics?: readonly ReadTopic[] | undefined
}

export function* runHost(
  definition: ResolvedService,
  runtime: ServiceRuntime,
  parts: Parts,
  context: HostContext,
  { loadedFeeds: loaded = [], timers, leftTopics }: ShownByBaseline = {},
) {
  const operations = [...context.allOperations, ...stepsOf(context.runState.given.recoveryInput?.series)]
  const surroundings = TrialFeeds.of(definition, parts.schemas, operations, context.runState)
  const database = parts.databases.find(({ name: host }) => host === context.env.node)
  checkSends(definition, context)
  const sender = withoutLoadedFeeds(context, loaded)
  if (context.env.node === CALLER_HOST) yield* runCaller(sender, definition, surroundings)
  else if (context.env.node === SERVICE_OPERATOR_HOST) yield* runOperator(context, definition)
  else if (!context.operations.some(({ f }) => f === 'run')) {
    if (context.env.isTraced) surroundings.observeSends(context.env, sender.operations)
    yield* runClient(sender, surroundings.payload)
  } else if (database !== undefined) database.run(context, surroundings.seeds)
  else {
    yield* awaitLoadedFeeds(context, loaded, surroundings)
    yield* runProgram(definition, runtime, parts, context, { timers, leftTopics })
  }
}

function runProgram(
  definition: ResolvedService,
  runtime: ServiceRuntime,
  { programs, folder, sqlite }: Parts,
  context: HostContext,
  { timers, leftTopics }: ShownByBaseline,
): Task<void> {
  const { spec, operations } = context
  const run = operations.find(operation => operation.f === 'run')!
  const program = programs.find(({ name }) => name === run.script)
  if (program === undefined)
    throw new TrialError('config', `service '${definition.name}' has no program '${run.script}'`, OTHER_VERSION)
  const brokers = spec.config.bootstrapServers ?? []
  const stores = storesOf(definition)
  const databases = [...(definition.postgres === undefined ? [] : [POSTGRES_HOST]), ...stores]
  const points = ProcessPoints.of(context, definition)
  const clients = program === programs[0] ? clientsOf(definition, programs) : undefined
  if ((clients !== undefined && program.hosts.includes(spec.host)) !== (run.recovers === true))
    throw new TrialError('config', `the clients of service '${definition.name}' differ from its plan`, OTHER_VERSION)
  // The clients of a generator may read a topic again and again, and their groups have no earlier offsets.
  const deployment = hasOnlyOperations(definition) ? undefined : run.deployment
  return runService(runtime, context, {
    name: program.name,
    ...startOptions(program.definition, folder, brokers, databases, hasRegistry(definition)),
    stores,
    root: folder,
    definition,
    hosts: new HostNames(programs, host => context.orchestrator.isServing(host)),
    gracePeriodMs: program.definition.gracePeriodMs,
    feeders: [...feederHosts(FEEDERS), CALLER_HOST, SERVICE_OPERATOR_HOST],
    standIns: new Map(Object.entries(definition.standIns ?? {}).map(([id, path]) => [id, resolve(folder, path)])),
    sqlite,
    latencyBoundMs: definition.resolvedConditions.bounds.latency ?? 0,
    points,
    client: run.recovers && new ModuleClient(clients!, context, folder, points),
    endsWithOperations:
      hasOnlyOperations(definition) && definition.check === undefined && !definition.checkers?.some(isPipelineChecker),
    awaitsInput: () => awaitsRecoverySteps(context, definition),
    expected: {
      deployment,
      knownTimers: timers,
      leftInBaseline: leftTopics,
      hasCheck: definition.check !== undefined,
      feeds: definition.feeds,
      lateTopics: context.topics.flatMap(({ name, createdAt }) => (createdAt === undefined ? [] : [name])),
      addedPartitions: context.allOperations.flatMap(one =>
        one.f === 'create-partitions' ? partitionName(one.topic, one.count - 1) : [],
      ),
      // The trial cannot know which late work a user's check expects, so it waits long.
      waitsLong: run.deployment !== undefined && (run.waitsLong === true || definition.check !== undefined),
      checksOnlyCalls: !definition.defaultCheck && definition.check === undefined,
      expectsRecords: writtenTopics(definition).some(({ name }) => resultTopicsOf(definition).includes(name)),
    },
    reads: new Set(definition.feeds.map(topic => topic.name)),
  })
}
