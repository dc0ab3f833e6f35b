/** Random faults for an ensemble and its clients, in bursts whose steps wait for events of Zab. */
import { ZkKey } from '../../../../src/kafka/protocol/zookeeper/keys.ts'
import type { Ensemble } from './ensemble.ts'
import type { Random } from './random-sessions.ts'

const MOMENTS = ['zk-committed', 'zk-logged', 'zk-sync', 'zk-new-leader-acked', 'zk-tree'] as const
const HELD = ['ZkWrite', 'ZkConnect', 'ZkWatchEvent', 'ZabProposal', 'ZabAck', 'ZabCommit', 'ZabNewLeader'] as const
const STALLS = ['zk-log', 'zk-sync-sent', 'zk-new-leader', 'zk-epoch-stored'] as const
const OUTAGES_US = [2_000, 40_000, 150_000, 400_000, 900_000]
const MAX_WAIT_US = 800_000

type Moment = (typeof MOMENTS)[number]
type Heal = () => void

export class RandomFaults {
  private readonly ensemble: Ensemble
  private readonly random: Random
  private readonly clients: readonly string[]
  private readonly active = new Set<Heal>()
  private isStopped = false

  constructor(ensemble: Ensemble, random: Random, clients: readonly string[]) {
    this.ensemble = ensemble
    this.random = random
    this.clients = clients
    this.rest()
  }

  healAll(): void {
    this.isStopped = true
    for (const heal of this.active) heal()
    this.active.clear()
  }

  private rest(): void {
    const { ensemble, random } = this
    ensemble.simulation.schedule(100_000 + random.below(600_000), () => {
      if (random.below(5) === 0) this.abortTerm()
      else this.burst(random.of(MOMENTS.slice(0, 2)), 1 + random.below(3))
    })
  }

  private burst(moment: Moment, steps: number): void {
    this.at(moment, this.random.of([0, 0, 1_000, 10_000]), node => {
      this.inject(node)
      if (steps > 1) this.burst(this.random.of(MOMENTS), steps - 1)
      else this.rest()
    })
  }

  /** A new leader goes on alone from its first moment, and the others forget what is not on their disks. */
  private abortTerm(): void {
    const { ensemble } = this
    if (this.isStopped) return
    this.stop(ensemble.leader, 'crashProcess', 2_000)
    this.at('zk-tree', 0, leader => {
      this.lasting(ensemble.cut(leader), 200_000)
      for (const host of ensemble.hosts) if (host !== leader) this.stop(host, 'crashMachine', 150_000)
      ensemble.simulation.schedule(700_000, () => this.rest())
    })
  }

  /** Strikes where the event occurs next, or anywhere if it does not. */
  private at(moment: Moment, delayUs: number, strike: (node: string) => void): void {
    const { ensemble } = this
    const aim = (node: string): void => {
      ensemble.onEvent = undefined
      timeout.cancel()
      ensemble.simulation.schedule(delayUs, () => this.isStopped || strike(node))
    }
    const timeout = ensemble.simulation.schedule(MAX_WAIT_US, () => aim(this.random.of(ensemble.hosts)))
    ensemble.onEvent = ({ kind }, node) => kind === moment && aim(node)
  }

  /** Zab is safe whatever fails, so all servers may lose power at once. */
  private inject(node: string): void {
    const { ensemble, random, clients } = this
    const { hosts, leader, simulation } = ensemble
    const followers = hosts.filter(host => host !== leader)
    const victims = random.of([[node], [leader], [random.of(hosts)], [leader, random.of(followers)], hosts])
    const client = random.of(clients)
    random.of<() => void>([
      () => victims.forEach(host => this.stop(host, 'crashProcess')),
      () => victims.forEach(host => this.stop(host, 'crashMachine')),
      () => this.pause(random.of([node, leader, client]), random.of([0, 1_000_000])),
      () => this.lasting(ensemble.cut(random.of([node, leader]), random.of([hosts, [...hosts, ...clients]]))),
      () => this.lasting(ensemble.cut(client), random.of([0, 1_200_000])),
      () => hosts.forEach(host => simulation.network.breakConnections(random.of([client, node]), host, 300_000)),
      () => {
        const apiKeys = [ZkKey[random.of(HELD)]]
        const all = [...hosts, ...clients]
        this.lasting(simulation.network.holdNext({ from: all, to: all, apiKeys, isResponse: random.below(3) === 0 }))
      },
      () => this.lasting(simulation.machine(node).stall(random.of(STALLS), undefined)),
      () => hosts.forEach(host => simulation.network.loseConnections(random.of([client, node]), host)),
    ])()
  }

  private stop(host: string, how: 'crashProcess' | 'crashMachine', outageUs?: number): void {
    const machine = this.ensemble.simulation.machine(host)
    if (!machine.isRunning) return
    machine[how]()
    this.healAfter(outageUs ?? this.random.of(OUTAGES_US), () => this.ensemble.start(host))
  }

  private pause(host: string, extraUs: number): void {
    const machine = this.ensemble.simulation.machine(host)
    if (!machine.isRunning || machine.isPaused) return
    machine.pause()
    this.lasting(() => machine.isPaused && machine.resume(), extraUs)
  }

  private lasting(heal: Heal, extraUs = 0): void {
    this.healAfter(this.random.of(OUTAGES_US) + extraUs, heal)
  }

  private healAfter(delayUs: number, heal: Heal): void {
    this.active.add(heal)
    this.ensemble.simulation.schedule(delayUs, () => this.active.delete(heal) && heal())
  }
}
