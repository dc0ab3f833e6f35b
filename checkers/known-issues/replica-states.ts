/**
 * What each replica is and knows, followed from observations that brokers publish whether or not they have a known
 * issue. Detectors use it to verify the precondition of an issue.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Replica } from '../../src/simulator/api/observations/replica.ts'
import { type Detectors, type InPartition, keyOf } from './detector.ts'

/** A replica in the current process of its broker. */
interface ReplicaState {
  /** Undefined until the broker has applied metadata for the replica. */
  role: 'leader' | 'follower' | undefined
  /** The topic in which it has that role. */
  topicId?: string
  leaderEpoch: number
  /** The latest partition epoch that the replica knows as leader. */
  partitionEpoch: number
  /** The ISR that the leader has proposed, until it learns a result. */
  proposed: readonly number[] | undefined
  /** The latest epoch in which it follows, once its coordinators have been told too. */
  resignedIn?: number
  /** When the log was last replaced by another log from a disk. */
  replacedAt: number
  isLoaded: boolean
  readonly truncations: { readonly endOffset: number; readonly previousEnd: number; readonly time: number }[]
}

export class ReplicaStates {
  /** By host, then by partition. */
  private readonly states = new Map<string, Map<string, ReplicaState>>()
  /** By host. */
  private readonly metadataOffsets = new Map<string, number>()
  private readonly hosts = new Map<number, string>()

  readonly detectors: Detectors = {
    'process-started': (_event, node) => {
      this.states.delete(node)
      this.metadataOffsets.delete(node)
    },
    'broker-started': ({ brokerId }, node) => void this.hosts.set(brokerId, node),
    'broker-metadata-applied': ({ brokerId, offset }, node) => {
      this.hosts.set(brokerId, node)
      this.metadataOffsets.set(node, offset)
      this.noteResignations(node)
    },
    // In ZooKeeper mode a broker handles one such request at a time, so it has completed the earlier ones.
    'control-request': (_event, node) => this.noteResignations(node),
    // The broker applies a snapshot as a whole, including what it has applied before.
    'raft-snapshot-loaded': (_event, node) => void this.metadataOffsets.delete(node),
    'log-loaded': (event, node, time) => {
      const state = this.of(event, node)
      if (state.isLoaded) state.replacedAt = time
      state.isLoaded = true
    },
    'log-truncate': (event, node, time) => {
      this.of(event, node).truncations.push({ endOffset: event.endOffset, previousEnd: event.previousEnd, time })
    },
    'became-leader': (event, node) => this.lead(event, node),
    'isr-committed': (event, node) => this.lead(event, node),
    'isr-proposed': (event, node) => void (this.of(event, node).proposed = event.isr),
    'became-follower': (event, node) => void this.takeRole('follower', event, node),
  }

  of(where: InPartition, node: string): ReplicaState {
    let ofHost = this.states.get(node)
    if (ofHost === undefined) this.states.set(node, (ofHost = new Map()))
    const key = keyOf(where)
    let state = ofHost.get(key)
    if (state === undefined) {
      const role = { role: undefined, leaderEpoch: -1, partitionEpoch: -1, proposed: undefined }
      ofHost.set(key, (state = { ...role, replacedAt: -1, isLoaded: false, truncations: [] }))
    }
    return state
  }

  /** The last metadata record that the broker has applied completely; -1: none, as always with ZooKeeper. */
  metadataOffsetOf(node: string): number {
    return this.metadataOffsets.get(node) ?? -1
  }

  /** Whether the broker has completely applied metadata that ends its leadership of this epoch. */
  hasResigned(where: InPartition, epoch: number, node: string): boolean {
    return (this.of(where, node).resignedIn ?? -1) > epoch
  }

  /** Empty for a broker that has never run. */
  hostOf(brokerId: number): string {
    return this.hosts.get(brokerId) ?? ''
  }

  private noteResignations(node: string): void {
    for (const state of this.states.get(node)?.values() ?? [])
      if (state.role === 'follower') state.resignedIn = state.leaderEpoch
  }

  private lead(event: ObservationOf<'became-leader' | 'isr-committed'>, node: string): void {
    this.takeRole('leader', event, node).partitionEpoch = event.partitionEpoch
  }

  private takeRole(role: ReplicaState['role'], event: Replica & { leaderEpoch: number }, node: string): ReplicaState {
    const state = this.of(event, node)
    // The epochs of a topic that is created again begin at 0.
    if (event.topicId !== state.topicId) state.resignedIn = -1
    return Object.assign(state, { role, topicId: event.topicId, leaderEpoch: event.leaderEpoch, proposed: undefined })
  }
}
