/** Sends the admin requests that faults need. Each kind of request comes from a separate simulated machine. */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { BROKER_PORT, brokersOf, type ClusterConfig, CONTROLLER_PORT, controllersOf } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { ObservationOf } from '../../simulator/api/observation.ts'
import type { AdminPort, LeaderMove, VoterChange } from '../../nemesis/ports.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'
import { CONFIG_HOST, ELECTION_HOST, OPERATOR_HOST, RELEASE_HOST, SHELL_HOST } from '../reserved-hosts.ts'
import { alterConfigs, type PlannedConfigChange } from './config-operator.ts'
import { deleteControllerZnode } from './controller-operator.ts'
import { LeaderOperator } from './leader-operator.ts'
import { RequestedConfigs } from './requested-configs.ts'
import { changeVoters, updateMetadataVersion } from './voter-operator.ts'

export class Administrator implements AdminPort {
  private readonly simulation: Simulation
  private readonly cluster: ClusterConfig
  private readonly controllers: readonly string[]
  /** For each admin machine that has been added, whether a task is running on it. */
  private readonly isBusy = new Map<string, boolean>()
  /** For each admin machine, the process that it was last given and that has not ended by itself. */
  private readonly unfinished = new Map<string, (env: Env) => void>()
  /** Changes of topics, quotas and replicas that the administrator has yet to request. */
  private readonly configChanges: PlannedConfigChange[] = []
  /** Requested quotas, each with its latest value. */
  private readonly quotas = new Map<string, PlannedConfigChange>()
  private readonly topicConfigs = new RequestedConfigs()
  private isHealed = false
  private leaderOperator: LeaderOperator | undefined = undefined

  constructor(simulation: Simulation, cluster: ClusterConfig) {
    this.simulation = simulation
    this.cluster = cluster
    this.controllers = controllersOf(cluster).map(({ host }) => host)
    if (cluster.initialVoters?.length === 0) return
    simulation.addMachine(OPERATOR_HOST)
    this.isBusy.set(OPERATOR_HOST, false)
  }

  updateMetadataVersion(level: number): void {
    this.operate(RELEASE_HOST, env => updateMetadataVersion(env, this.controllers, level))
  }

  alterConfig(topic: string, name: string, value: string | null): void {
    this.topicConfigs.request({ topic, name, value })
    this.ask({ topic, name, value })
  }

  observeConfigs(event: ObservationOf<'configs-changed'>): void {
    this.topicConfigs.observe(event)
    // An observer runs inside the controller's process, so it may not start another one.
    if (this.mustRestoreTopics) this.simulation.schedule(1, () => this.alterConfigs())
  }

  alterClientQuota(clientId: string | null, name: string, value: number | null): void {
    this.quotas.set(`${clientId}/${name}`, { clientId, name, value })
    this.ask({ clientId, name, value })
  }

  moveReplica(host: string, topic: string, partition: number, directoryId: string): void {
    this.ask({ brokerId: this.idOf(host), topic, partition, logDir: `/${directoryId}` })
  }

  moveLeaders(controller: string, moves: readonly LeaderMove[]): void {
    if (this.leaderOperator === undefined) {
      const port = this.cluster.metadata === 'zookeeper' ? BROKER_PORT : CONTROLLER_PORT
      this.simulation.addMachine(ELECTION_HOST)
      this.start(ELECTION_HOST, env => (this.leaderOperator = new LeaderOperator(env, port)))
    }
    const orders = moves.map(move => ({ ...move, replicas: move.replicas.map(host => this.idOf(host)) }))
    this.leaderOperator!.move(controller, orders)
  }

  deleteControllerZnode(): void {
    this.operate(SHELL_HOST, env => deleteControllerZnode(env, this.cluster))
  }

  get canChangeVoters(): boolean {
    return this.isBusy.get(OPERATOR_HOST) === false
  }

  changeVoters(changes: readonly VoterChange[]): void {
    const withIds = changes.map(change => ({ ...change, id: this.idOf(change.host) }))
    const { clusterId } = this.cluster
    this.operate(OPERATOR_HOST, env => changeVoters(env, this.controllers, clusterId, withIds))
  }

  /**
   * Called after healing. A broker that was partitioned may still hold a duplicate of an earlier change, and forward it
   * to the controller after a later change was acknowledged. The administrator therefore repeats the latest quotas, the
   * last time when no such duplicate can remain. It repeats the setting of a topic only if an earlier value has
   * returned, because a change of min.insync.replicas also clears the ELR.
   */
  restoreSettings(): void {
    this.isHealed = true
    this.alterConfigs()
    if (this.quotas.size === 0) return
    for (const sessions of [1, 3]) {
      this.simulation.schedule(sessions * msToUs(this.cluster.server.brokerSessionTimeoutMs), () => {
        for (const change of this.quotas.values()) this.ask(change)
      })
    }
  }

  /** A fault that follows a request can crash its sender, also an administrator, whose work then begins again. */
  restart(host: string): void {
    const main = this.unfinished.get(host)
    if (main !== undefined) this.simulation.machine(host).start(main)
  }

  private start(host: string, main: (env: Env) => void): void {
    this.unfinished.set(host, main)
    this.restart(host)
  }

  private ask(change: PlannedConfigChange): void {
    this.configChanges.push(change)
    this.alterConfigs()
  }

  /** Topic configs are restored only when no change is pending, since the latest value may still be in flight. */
  private get mustRestoreTopics(): boolean {
    const isIdle = this.isBusy.get(CONFIG_HOST) === false && this.configChanges.length === 0
    return this.isHealed && isIdle && this.topicConfigs.hasUndone
  }

  private alterConfigs(): void {
    if (this.mustRestoreTopics) this.configChanges.push(...this.topicConfigs.takeUndone())
    if (this.configChanges.length === 0) return
    const brokers = brokersOf(this.cluster).map(({ host }) => host)
    // More changes may be requested while the operator is stopping.
    const again = (): void => this.alterConfigs()
    this.operate(CONFIG_HOST, env => alterConfigs(env, brokers, this.configChanges), again)
  }

  /** Runs a task as the process of a machine, unless one is already running. The process stops when the task ends. */
  private operate(host: string, task: (env: Env) => Task<void>, stopped?: () => void): void {
    const { simulation, isBusy, unfinished } = this
    if (isBusy.get(host) === true) return
    if (!isBusy.has(host)) simulation.addMachine(host)
    isBusy.set(host, true)
    const machine = simulation.machine(host)
    function* run(env: Env): Task<void> {
      yield* task(env)
      simulation.schedule(1, () => {
        unfinished.delete(host)
        machine.stop()
        isBusy.set(host, false)
        stopped?.()
      })
    }
    this.start(host, env => env.spawn('operator', run(env)))
  }

  private idOf(host: string): number {
    return this.cluster.servers.find(server => server.host === host)!.nodeId
  }
}
