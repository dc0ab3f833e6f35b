/**
 * Runs a plan with new real processes, a new cluster and empty databases, from their start to their orderly stop. Both
 * the runs of a sweep and its reference runs (the same input without faults) use this class.
 */
import { INTERRUPTED } from '../../base/interrupted.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { brokersOf, type MetadataMode } from '../../config/cluster.ts'
import type { Observer } from '../../simulator/api/observation.ts'
import type { RunningTrial } from '../running-trial.ts'
import type { FedTopicDefinition } from '../../service/definition/definition.ts'
import { programOn } from '../../service/definition/programs.ts'
import type { Connections, RealProcesses } from '../../service/hosting/process/contract.ts'
import type { NetworkChoice } from '../../service/hosting/process/network/choose-network.ts'
import { realProcesses } from '../../service/hosting/process/real-processes.ts'
import { projectSecrets } from '../../service/hosting/secrets/project-secrets.ts'
import { credentialsOfSession } from '../../service/hosting/secrets/run-credentials.ts'
import type { FileStamps, LeftFiles } from '../../service/hosting/process/left-files.ts'
import type { CommandService } from '../../service/hosting/workload/command-workload.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'
import { hasLateFeeds } from './experiments/applied-conditions.ts'
import { TOPIC_DISCOVERY_MS } from './wait-limits.ts'
import { ExperimentRunner } from './experiments/experiment-runner.ts'
import { servedPorts } from './served-ports.ts'
import type { ProcessBaseline } from './traffic/process-baseline.ts'
import type { ProcessPlan } from './process-plan.ts'
import { LiveCluster } from './live-cluster.ts'
import type { RelayWait } from './experiments/relay-wait.ts'
import { mayMigrate } from './start-order.ts'
import type { ServiceState } from '../../service/hosting/service-state.ts'

export interface LiveOptions {
  /** If this is empty and the service takes no requests, the run only learns which topics the service asks for. */
  readonly feeds: readonly FedTopicDefinition[]
  readonly network: NetworkChoice
  readonly metadata?: MetadataMode | undefined
  /** The baseline of an earlier run. If it is undefined, this run learns the baseline. */
  readonly baseline: ProcessBaseline | undefined
  /** Whether the run only has to show that the service works, as for `trial init` and `trial doctor`. */
  readonly isSurvey?: boolean | undefined
  /** Whether a violation in this run is only a risk, which does not change the verdict. */
  readonly isRiskSearch?: boolean | undefined
  /** Whether the run waits for the relay of an outbox (see `relay-wait.ts`). */
  readonly relayWait?: RelayWait
  /** Until this wall-clock time, a JVM's command may be changed to start faster. By default it runs unchanged. */
  readonly speedsUpUntil?: number
  /** Gets each line that a process writes. */
  readonly onOutput?: ((line: string) => void) | undefined
  readonly signal?: AbortSignal | undefined
  readonly note?: ((sentence: string) => void) | undefined
}

export class LiveRun {
  readonly cluster: LiveCluster
  readonly runner: ExperimentRunner
  readonly observers: readonly Observer[]
  /** The last lines of the process that has written most, and the statements that have failed. */
  output: readonly string[] = []
  connections: Connections = { used: new Set(), refused: [], refusedUsers: [] }
  private readonly processes: RealProcesses
  private readonly options: LiveOptions
  private readonly sinks: CommandService['definition']['sinks']
  /** The feeds whose topics exist when the service starts. */
  private readonly initialFeeds: readonly string[]
  private readonly hasLateFeeds: boolean
  private readonly backlog: InputBatch['records']

  constructor(service: CommandService, { plan, hosts, batches }: ProcessPlan, options: LiveOptions) {
    const { feeds, network, baseline, note, speedsUpUntil = 0 } = options
    const programs = service.programs.map(one => ({ ...one, hosts: one.hosts.filter(host => hosts.includes(host)) }))
    this.options = options
    this.sinks = service.definition.sinks
    const served = servedPorts(service.definition, plan.operations)
    const readiness = hosts.map(host => {
      const { name, definition, hosts: programHosts } = programOn(programs, host)!
      const program = programs.length > 1 ? name : undefined
      const startsAfter =
        mayMigrate(service.definition, baseline?.isStartReadOnly) && host !== programHosts[0]
          ? programHosts[0]
          : undefined
      return [host, { program, ready: definition.ready, ports: served.get(name) ?? [], startsAfter }] as const
    })
    this.cluster = new LiveCluster(
      new Map(readiness),
      projectSecrets(service.definition, service.folder).masks,
      baseline?.rules,
      service.definition.api !== undefined,
    )
    this.cluster.isSurvey = options.isSurvey === true
    this.cluster.tracker.hasVariant = plan.variant !== undefined
    this.cluster.onOutput = options.onOutput
    const lateTopics = plan.topics.flatMap(({ name, createdAt }) => (createdAt === undefined ? [] : name))
    this.hasLateFeeds = hasLateFeeds(plan.conditions, batches)
    const { recoveryMs = TOPIC_DISCOVERY_MS } = service.definition
    // A client finds a new topic or partition only when it refreshes its metadata. If the definition lists
    // `lateTopics`, its `recoveryMs` allows for that. If a condition has added them, it does not.
    const minRecoveryMs = this.hasLateFeeds || plan.conditions?.addedPartitions ? TOPIC_DISCOVERY_MS : 0
    const needsDiscovery = lateTopics.length > 0 || minRecoveryMs > 0
    const recoveryOverride = needsDiscovery ? { recoveryMs: Math.max(recoveryMs, minRecoveryMs) } : {}
    this.initialFeeds = feeds.map(({ name }) => name).filter(name => !lateTopics.includes(name))
    this.backlog = batches.flatMap(({ backlog = [] }) => backlog)
    this.runner = new ExperimentRunner(
      this.cluster,
      { ...service.definition, feeds, ...recoveryOverride },
      note,
      options.isRiskSearch,
    )
    this.runner.waits.relayWait = options.relayWait ?? 'full'
    const speedsUpStarts = Date.now() < speedsUpUntil
    this.processes = realProcesses(
      { ...service, programs, brokers: brokersOf(plan.cluster), network, servedPorts: served, speedsUpStarts },
      this.cluster,
    )
    this.observers = [this.cluster, this.cluster.tracker, this.processes.observer]
  }

  /** Starts the processes, lets `work` feed them once they are ready, and stops them. */
  async serve(trial: RunningTrial<ServiceState>, work: () => Promise<void>): Promise<void> {
    const { cluster, runner, processes } = this
    const { feeds, signal } = this.options
    const interrupt = (): void => cluster.fail(INTERRUPTED)
    cluster.attach(trial)
    signal?.addEventListener('abort', interrupt)
    try {
      await processes.open(trial.runState, signal)
      cluster.begin(() => processes.turned())
      if (signal?.aborted === true) interrupt()
      if (this.backlog.length > 0) runner.feedBacklog(this.backlog)
      await this.start()
      // A backlog is handled during the start.
      const beforeInput = this.backlog.length > 0 ? new Map() : processes.fileStamps()
      if ((feeds.length > 0 || cluster.takesRequests) && runner.canContinue) await work()
      await runner.finishWork()
      await runner.stop(
        () => this.leftFiles(beforeInput),
        () => processes.refusedWrite(),
      )
    } finally {
      signal?.removeEventListener('abort', interrupt)
      cluster.end()
      const unsupportedErrors = cluster.unsupported === undefined ? [] : [`Error: ${cluster.unsupported}`]
      this.output = [...this.lastOutput(), ...masked([...cluster.failedStatements, ...unsupportedErrors])]
      this.connections = await processes.close()
    }
  }

  private async start(): Promise<void> {
    const { cluster, runner } = this
    const { baseline, note } = this.options
    if (this.hasLateFeeds || cluster.conditions.startWithoutDatabase)
      return runner.startWithout(this.hasLateFeeds, baseline!)
    await runner.start(this.initialFeeds, () =>
      note?.(['the command has not connected to Kafka yet', ...this.lastOutput().slice(-5)].join('\n  | ')),
    )
    if (cluster.hasSeveralPrograms) await runner.startPrograms(baseline)
  }

  private leftFiles(beforeInput: FileStamps): LeftFiles {
    const { cluster, sinks } = this
    const credentials = credentialsOfSession(cluster).masksOfResults()
    const hide = (text: string): string => credentials.hideAlike(cluster.masks.hide(text))
    return this.processes.leftFiles({ beforeInput, sinks, isInput: cluster.tracker.has, hide })
  }

  private lastOutput(): readonly string[] {
    const outputs = [...this.cluster.instances.keys()].map(host => [...this.processes.output(host)])
    return masked(outputs.sort((a, b) => b.length - a.length)[0] ?? [])
  }
}
