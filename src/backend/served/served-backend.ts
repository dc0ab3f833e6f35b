/** The backend of `trial serve`: simulated servers for real clients, either live or replayed from a recording. */
import type { GuaranteeSet } from '../../../checkers/guarantees.ts'
import type { DrainResult } from '../../../workloads/contract.ts'
import { invariant } from '../../base/assert.ts'
import type { Micros } from '../../base/time.ts'
import type { TopicSpec } from '../../config/workload.ts'
import { isInternalTopic } from '../../kafka/coordinator/internal-topics.ts'
import { SessionTap } from '../../kafka/wire/tap/session-tap.ts'
import type { Backend, DrivenTrial, Driver } from '../backend.ts'
import { SIMULATED } from '../simulated/simulated-backend.ts'
import { World, type WorldOptions } from '../simulated/world.ts'
import { ObservedTopics } from './observed-topics.ts'
import { OutsideClients } from './outside-clients.ts'
import { SessionGuarantees } from './session-guarantees.ts'
import { sessionHistory, withOwed } from './session-history.ts'

export const SERVED: Backend = { ...SIMULATED, hasRealClients: true, driverFor: trial => new ServedDriver(trial) }

export function outsideClientsOf({ driver }: DrivenTrial): OutsideClients {
  invariant(driver instanceof ServedDriver, 'only a served cluster has clients outside')
  return driver.clients
}

class ServedDriver implements Driver {
  readonly guarantees: SessionGuarantees
  readonly beyond: boolean
  /** Set by `createWorld`. */
  clients!: OutsideClients
  private readonly trial: DrivenTrial
  private readonly observedTopics: ObservedTopics
  private readonly tap: SessionTap

  constructor(trial: DrivenTrial) {
    this.trial = trial
    this.beyond = trial.plan.beyondBudget
    this.observedTopics = new ObservedTopics(trial.plan.cluster.server)
    this.tap = new SessionTap(trial.recorder, this.observedTopics)
    this.guarantees = new SessionGuarantees(trial, this.observedTopics)
  }

  /** The non-internal topics that currently exist. */
  get topics(): readonly TopicSpec[] {
    const { view } = this.trial
    const partitions = new Map<string, number>()
    for (const { topic } of view.partitions())
      if (!isInternalTopic(topic)) partitions.set(topic, (partitions.get(topic) ?? 0) + 1)
    return [...partitions].map(([name, count]) => ({
      name,
      partitions: count,
      replicationFactor: view.replicasOf(name, 0).length,
      configs: {},
    }))
  }

  /** How many brokers may lose data at once. It can drop at any time, when a client creates a less durable topic. */
  get maxLossy(): number {
    return this.trial.plan.cluster.server.eligibleLeaderReplicasEnable ? this.observedTopics.fewestCopies - 1 : 0
  }

  /** A test suite that ignores the addresses of `trial serve` must not pass. */
  get whyUnchecked(): string | undefined {
    if (this.clients.hasClients) return undefined
    return 'no client sent a request to the cluster; do the clients take their brokers from KAFKA_BOOTSTRAP_SERVERS?'
  }

  readonly guaranteesOf = (topic: string): GuaranteeSet | undefined => this.guarantees.ofTopic(topic)

  createWorld(options: WorldOptions): World {
    const { trial } = this
    const observers = [...options.observers, this.observedTopics]
    const world = new World(trial.plan, { ...options, observers, epochMs: trial.plan.served!.epochMs })
    this.clients = new OutsideClients(world, this.tap.tap, () => trial.nemesis, trial.plan.cluster.metadata)
    return world
  }

  *replayInputs(): Iterable<Micros> {
    for (const input of this.trial.plan.served!.inputs) {
      yield input[0]
      this.clients.apply(input)
    }
  }

  completeHistory(drain: DrainResult | undefined): void {
    this.tap.finish()
    this.trial.recorder.rewrite(recorded => {
      const history = sessionHistory(recorded, this.observedTopics)
      // The history does not show when records expire, so the monitor `log-start` checks what was removed.
      const names = this.topics.map(({ name }) => name)
      const owed = this.guarantees.groupTopics(names, history, drain?.logStart ?? {})
      return withOwed(owed, drain?.complete === true, history)
    })
  }
}
