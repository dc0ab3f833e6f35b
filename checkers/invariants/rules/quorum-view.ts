/** What each member of the metadata quorum knows: its role, its log, and the voters that it must count (KIP-853). */
import type { Micros } from '../../../src/base/time.ts'
import type { FetchRequest } from '../../../src/kafka/protocol/generated/types.ts'
import type { RaftRole } from '../../../src/simulator/api/observation.ts'
import { replicaIdOf } from './replica-views.ts'
import type { Watch } from './watch.ts'

interface MemberView {
  /** Undefined before the first role of the process. */
  role: RaftRole | undefined
  epoch: number
  leaderId: number
  votedFor: number
  isVoter: boolean
  /**
   * Each as `id-directory`; undefined in a static quorum. A follower may have fetched a later set since it took its
   * role, but it counts no majorities.
   */
  voters: readonly string[] | undefined
  /** When the node took its role, or changed the voters as leader. */
  votersSince: Micros
  since: Micros
  previous: Pick<MemberView, 'role' | 'votedFor' | 'since'> | undefined
  end: number
  /** Of the last record; -1: not known. */
  lastEpoch: number
  highWatermark: number
}

export interface QuorumView {
  readonly of: (host: string) => MemberView
  voterCount(host: string): number
  /** How many voters a majority needs besides this node. A leader that has been removed does not count itself. */
  othersNeeded(host: string): number
  /** Whether `host` knows a voter with the id of `other`. */
  hasVoterOn(host: string, other: string): boolean
  /** Names the sender of a fetch for `isVoter`. Undefined for a broker, which never becomes a voter. */
  senderOf(host: string, request: FetchRequest): string | undefined
  isVoter(host: string, sender: string): boolean
}

export function quorumView(watch: Watch): QuorumView {
  const of = watch.perProcess<MemberView>(() => ({
    role: undefined,
    epoch: -1,
    leaderId: -1,
    votedFor: -1,
    isVoter: false,
    voters: undefined,
    votersSince: 0,
    since: 0,
    previous: undefined,
    end: 0,
    lastEpoch: -1,
    highWatermark: 0,
  }))
  const brokers = new Set(watch.cluster.brokerSpecs.filter(({ roles }) => roles?.length === 1).map(one => one.nodeId))
  const view: QuorumView = {
    of,
    voterCount: host => of(host).voters?.length ?? watch.setting.voters,
    othersNeeded: host => Math.floor(view.voterCount(host) / 2) + (view.hasVoterOn(host, host) ? 0 : 1),
    hasVoterOn: (host, other) =>
      of(host).voters?.some(one => Number.parseInt(one) === watch.cluster.idOf(other)) ?? true,
    senderOf(host, request) {
      const id = replicaIdOf(request)
      if (brokers.has(id)) return undefined
      // Only a dynamic quorum takes a node with a new disk for another voter.
      return of(host).voters === undefined ? `${id}` : `${id}-${request.topics[0]?.partitions[0]?.replicaDirectoryId}`
    },
    isVoter: (host, sender) => of(host).voters?.includes(sender) ?? true,
  }
  watch.on('raft-voters', ({ voters }, node) => Object.assign(of(node), { voters, votersSince: watch.now }))
  watch.on('raft-role', ({ role, epoch, leaderId, votedFor, isVoter, voters }, node) => {
    const member = of(node)
    const previous = { role: member.role, votedFor: member.votedFor, since: member.since }
    Object.assign(member, { role, epoch, leaderId, votedFor, isVoter, since: watch.now, previous })
    Object.assign(member, { voters, votersSince: watch.now })
  })
  watch.on('raft-append', ({ lastOffset, epoch }, node) => {
    const member = of(node)
    member.end = lastOffset + 1
    member.lastEpoch = epoch
  })
  for (const kind of ['raft-truncate', 'raft-recovered', 'raft-snapshot-loaded', 'raft-epochs-lost'] as const)
    watch.on(kind, ({ endOffset }, node) => Object.assign(of(node), { end: endOffset, lastEpoch: -1 }))
  watch.on('raft-high-watermark', ({ offset }, node) => (of(node).highWatermark = offset))
  return view
}
