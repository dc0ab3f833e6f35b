/** Runs a plan with new real processes, a new cluster and empty databases, from their start to their orderly stop. */
import { masked } from '../../base/secrets.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { Observer } from '../../env/observation.ts'
import type { RunningTrial } from '../../trial/running-trial.ts'
import type { FedTopicDefinition } from '../definition/definition.ts'
import type { Connections, RealProcesses } from '../runtime/process/contract.ts'
import type { NetworkChoice } from '../runtime/process/network/choose-network.ts'
import { realProcesses } from '../runtime/process/real-processes.ts'
import { projectSecrets } from '../runtime/process/secrets/project-secrets.ts'
import type { CommandService } from '../workload/command-workload.ts'
import { Conductor } from './conductor.ts'
import type { Habits } from './habits.ts'
import type { SessionPlan } from './session-plan.ts'
import { Stage } from './stage.ts'

export interface LiveOptions {
  /** Empty: the run only learns which topics the service asks for. */
  readonly feeds: readonly FedTopicDefinition[]
  readonly network: NetworkChoice
  /** From an earlier run; undefined: this one learns them. */
  readonly habits: Habits | undefined
  readonly signal?: AbortSignal | undefined
  readonly note?: ((sentence: string) => void) | undefined
}

/** Thrown by a run that its signal has ended. */
export const INTERRUPTED = new Error('interrupted')

export class LiveRun {
  readonly stage: Stage
  readonly conductor: Conductor
  readonly observers: readonly Observer[]
  /** The last lines of the process that has written most, and the statements that have failed. */
  output: readonly string[] = []
  connections: Connections = { used: new Set(), refused: [] }
  private readonly real: RealProcesses
  private readonly options: LiveOptions

  constructor(service: CommandService, { plan, hosts }: SessionPlan, options: LiveOptions) {
    const { feeds, network, habits, note } = options
    const programs = service.programs.map(one => ({ ...one, hosts: one.hosts.filter(host => hosts.includes(host)) }))
    this.options = options
    this.stage = new Stage(hosts, projectSecrets(service.definition, service.folder).masks, habits?.rules)
    this.conductor = new Conductor(this.stage, { ...service.definition, feeds }, note)
    this.real = realProcesses({ ...service, programs, brokers: brokersOf(plan.cluster), network }, this.stage)
    this.observers = [this.stage, this.stage.ways, this.real.observer]
  }

  /** @param play is called when the processes read their feeds */
  async serve(trial: RunningTrial, play: () => Promise<void>): Promise<void> {
    const { stage, conductor, real } = this
    const { feeds, signal, note } = this.options
    const interrupt = (): void => stage.fail(INTERRUPTED)
    stage.attach(trial)
    signal?.addEventListener('abort', interrupt)
    try {
      await real.open(trial.outside)
      stage.begin(() => real.turned())
      if (signal?.aborted === true) interrupt()
      await conductor.start(
        feeds.map(({ name }) => name),
        () => note?.(['the command has not connected to Kafka yet', ...this.lastOutput().slice(-5)].join('\n  | ')),
      )
      if (feeds.length > 0 && conductor.canGoOn) await play()
      await conductor.stop()
    } finally {
      signal?.removeEventListener('abort', interrupt)
      stage.end()
      this.output = [...this.lastOutput(), ...masked([...stage.failedStatements])]
      this.connections = await real.close()
    }
  }

  private lastOutput(): readonly string[] {
    const outputs = [...this.stage.instances.keys()].map(host => [...this.real.output(host)])
    return masked(outputs.sort((a, b) => b.length - a.length)[0] ?? [])
  }
}
