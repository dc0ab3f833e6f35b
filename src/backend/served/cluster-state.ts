/** The state of the cluster of `trial serve`, as its HTTP control port reports it. */
import { brokersOf, controllersOf, ensembleOf } from '../../config/cluster.ts'
import type { DrivenTrial } from '../backend.ts'

type MachineState = 'up' | 'starting' | 'paused' | 'down'

export interface ClusterState {
  /** All servers are up, and every partition has a leader and all of its replicas in sync. */
  readonly healthy: boolean
  readonly brokers: readonly { readonly host: string; readonly address: string; readonly state: MachineState }[]
  /** In ZooKeeper mode, this lists only the broker that is the active controller. */
  readonly controllers: readonly { readonly host: string; readonly state: MachineState; readonly active: boolean }[]
  /** The ZooKeeper servers. This is absent in KRaft mode. */
  readonly ensemble?: readonly { readonly host: string; readonly state: MachineState; readonly leader: boolean }[]
  /** The host names of the clients, which network faults can target. */
  readonly clients: readonly string[]
  readonly partitions: readonly {
    readonly topic: string
    readonly partition: number
    readonly leader: string | null
    readonly isr: readonly string[]
    readonly replicas: readonly string[]
  }[]
  /** The faults that are currently active. */
  readonly faults: readonly { readonly hosts: readonly string[]; readonly text: string }[]
}

export function stateOf(trial: DrivenTrial, addressOf: (host: string) => string): ClusterState {
  const { view, world, nemesis, plan } = trial
  const brokers = brokersOf(plan.cluster).map(({ host }) => ({
    host,
    address: addressOf(host),
    state: stateOfMachine(trial, host, view.isUnfenced(host)),
  }))
  const ensemble = ensembleOf(plan.cluster).map(({ host }) => ({
    host,
    state: stateOfMachine(trial, host, view.ensemble.isServing(host)),
    leader: view.ensemble.leader === host,
  }))
  const elected = brokers.filter(({ host }) => host === view.activeController)
  const controllers = (ensemble.length === 0 ? controllersOf(plan.cluster) : elected).map(({ host }) => ({
    host,
    state: stateOfMachine(trial, host, true),
    active: view.activeController === host,
  }))
  const partitions = view.partitions().map(({ topic, partition }) => ({
    topic,
    partition,
    leader: view.leaderOf(topic, partition) ?? null,
    isr: view.isrOf(topic, partition),
    replicas: view.replicasOf(topic, partition),
  }))
  return {
    healthy:
      [...brokers, ...controllers, ...ensemble].every(({ state }) => state === 'up') &&
      partitions.every(({ leader, isr, replicas }) => leader !== null && replicas.every(host => isr.includes(host))),
    brokers,
    controllers,
    ...(ensemble.length === 0 ? {} : { ensemble }),
    clients: world.clients,
    partitions,
    faults: (nemesis?.lasting ?? []).map(({ hosts, text }) => ({ hosts, text })),
  }
}

function stateOfMachine({ world }: DrivenTrial, host: string, isUnfenced: boolean): MachineState {
  const machine = world.machine(host)
  if (!machine.isRunning) return 'down'
  if (machine.isPaused) return 'paused'
  return isUnfenced ? 'up' : 'starting'
}
