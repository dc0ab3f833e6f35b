/**
 * The backend for a service that runs as real processes, either live or replayed from a recording. Unlike that of
 * `trial serve`, it also runs the plan's simulated clients, and passes the events of the processes to the workload.
 */
import type { GuaranteeSet } from '../../../checkers/guarantees.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { Micros } from '../../base/time.ts'
import type { TopicSpec } from '../../config/workload.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import { ConnectionTap } from '../../kafka/wire/tap/tap.ts'
import type { Backend, DrivenTrial, Driver } from '../backend.ts'
import { SIMULATED } from '../simulated/simulated-backend.ts'
import { World, type WorldOptions } from '../simulated/world.ts'
import { isInternalTopic } from '../../kafka/coordinator/internal-topics.ts'
import { type IdsOfProcesses, timeOutEarly } from './early-timeouts.ts'
import { OutsideClients } from './outside-clients.ts'
import type { RunState } from '../../../workloads/run-state.ts'

export const REAL_SERVICE: Backend = {
  ...SIMULATED,
  hasRealClients: true,
  driverFor: trial => new ServiceDriver(trial),
}

type ServiceTrial = DrivenTrial & {
  readonly workload: Workload
  readonly runState: RunState & { readonly clientIds: IdsOfProcesses }
}

export class ServiceDriver implements Driver {
  readonly guarantees: GuaranteeSet
  readonly maxLossy = 0
  readonly beyond = false
  private readonly trial: DrivenTrial
  private clients!: OutsideClients

  constructor(trial: DrivenTrial) {
    this.trial = trial
    this.guarantees = SIMULATED.driverFor(trial).guarantees
  }

  /** A service may create topics, and add partitions to those of the plan. */
  get topics(): readonly TopicSpec[] {
    const all = new Map(this.trial.plan.topics.map(topic => [topic.name, topic]))
    const { view } = this.trial
    for (const { topic: name, partition } of view.partitions()) {
      if (isInternalTopic(name)) continue
      const replicationFactor = view.replicasOf(name, partition).length
      const known = all.get(name) ?? { name, partitions: 0, replicationFactor, configs: {} }
      all.set(name, { ...known, partitions: Math.max(known.partitions, partition + 1) })
    }
    return [...all.values()]
  }

  createWorld(options: WorldOptions): World {
    const { trial } = this
    const world = new World(trial.plan, { ...options, epochMs: trial.plan.served!.epochMs })
    this.clients = new OutsideClients(
      world,
      () => new ConnectionTap(),
      () => trial.nemesis,
      trial.plan.cluster.metadata,
    )
    return world
  }

  apply(input: SessionInput): void {
    const { world, workload, runState } = this.trial as ServiceTrial
    if (input[1] === 'service') {
      if ('receive' in workload) workload.receive(input[2], input[3], runState)
    } else if (input[1] === 'expire') timeOutEarly(world, runState.clientIds, input[2])
    else this.clients.apply(input)
  }

  *replayInputs(): Iterable<Micros> {
    for (const input of this.trial.plan.served!.inputs) {
      yield input[0]
      this.apply(input)
    }
  }
}
