/**
 * Adds, removes and updates voters (KIP-853, org.apache.kafka.raft.internals.AddVoterHandler, RemoveVoterHandler and
 * UpdateVoterHandler). Runs at the leader:
 * 1. Only one change at a time, and only after the leader has committed a record of its own epoch and the previous
 *    change.
 * 2. A new voter must respond to ApiVersions, support the kraft.version, and have caught up as an observer.
 * 3. The new set of voters is appended and applies at once.
 * 4. The response is sent when a majority of the *new* set has the record (for an added voter optionally at once).
 *    UpdateRaftVoter does not wait for that majority.
 * 5. A leader that removes itself keeps leading without a vote until the change is committed, then resigns. If the
 *    request has timed out by then, it goes on leading (RemoveVoterHandler#highWatermarkUpdated).
 *
 * Rule 1 ensures that majorities overlap: two sets that differ by two voters could elect two leaders.
 */
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { KRAFT_VERSION_FEATURE } from '../metadata/features.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ApiVersionsResponse } from '../protocol/generated/types.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { EpochAnnouncements } from './epoch-announcements.ts'
import type { LeaderReplication } from './leader-replication.ts'
import type { Quorum } from './quorum.ts'
import { errorForLeader, isOfOtherCluster, leaderEndpoints } from './request-checks.ts'
import type { Leader } from './roles.ts'
import { LISTENER_NAME, type Voter, type VoterSet } from './voter-set.ts'
import { cutShort } from '../../simulator/api/force.ts'

/** A new voter must have fetched within the last hour (LeaderState#isReplicaCaughtUp). */
const HOUR_US = 3_600_000_000

interface Pending {
  readonly request: RpcRequest
  /** The leader role in which the request arrived. The change fails when the role ends. */
  readonly role: Leader
  readonly expiresAt: Micros
  /** True for a removal after which the leader is no voter. */
  readonly resigns: boolean
  /** Offset of the voters record; undefined while the new voter has not responded to ApiVersions. */
  offset: number | undefined
}

export class VoterChanges {
  private readonly quorum: Quorum
  private readonly replication: LeaderReplication
  private readonly announcements: EpochAnnouncements
  private pending: Pending | undefined = undefined

  constructor(quorum: Quorum, replication: LeaderReplication, announcements: EpochAnnouncements) {
    this.quorum = quorum
    this.replication = replication
    this.announcements = announcements
  }

  handleAdd(request: RpcRequest<'AddRaftVoter'>): Task<void> | undefined {
    const { body } = request
    const role = this.leading(request, body.clusterId)
    if (role === undefined || !namesVoter(request, body)) return undefined
    const endpoint = body.listeners.find(({ name }) => name === LISTENER_NAME)
    if (endpoint === undefined)
      return refuse(request, ErrorCode.INVALID_REQUEST, `the default listener ${LISTENER_NAME} is missing`)
    if (!this.mayChange(request, role)) return undefined
    if (this.quorum.voters.find(body.voterId) !== undefined)
      return refuse(request, ErrorCode.DUPLICATE_VOTER, `voter ${body.voterId} is in the set of voters`)
    const voter: Voter = { id: body.voterId, directoryId: body.voterDirectoryId, host: endpoint.host }
    const pending: Pending = {
      request,
      role,
      resigns: false,
      expiresAt: this.deadlineOf('AddRaftVoter'),
      offset: undefined,
    }
    this.pending = pending
    this.quorum.ask(
      voter.host,
      ApiKey.ApiVersions,
      { clientSoftwareName: 'kafka-trial', clientSoftwareVersion: '1' },
      result => (this.pending === pending ? this.admit(pending, voter, body.ackWhenCommitted, result) : undefined),
    )
    return undefined
  }

  handleRemove(request: RpcRequest<'RemoveRaftVoter'>): Task<void> | undefined {
    const { body } = request
    const role = this.leading(request, body.clusterId)
    if (role === undefined || !namesVoter(request, body) || !this.mayChange(request, role)) return undefined
    const voters = this.quorum.voters.without({ id: body.voterId, directoryId: body.voterDirectoryId })
    if (voters === undefined || voters.size === 0)
      return refuse(request, ErrorCode.VOTER_NOT_FOUND, `cannot remove voter ${body.voterId} from the set of voters`)
    this.pending = {
      request,
      role,
      resigns: !voters.isVoter(this.quorum.self),
      expiresAt: this.deadlineOf('RemoveRaftVoter'),
      offset: undefined,
    }
    return this.append(this.pending, voters)
  }

  private deadlineOf(api: string): Micros {
    const { env, options } = this.quorum
    return env.now() + msToUs(cutShort(env, 'voter-change-timeout', api, options.config.quorumRequestTimeoutMs))
  }

  /**
   * Handles UpdateRaftVoter (UpdateVoterHandler): records the new host of a voter. Its supported versions are only
   * checked, not recorded.
   */
  *handleUpdate(request: RpcRequest<'UpdateRaftVoter'>): Task<void> {
    const { body } = request
    const currentLeader = {
      leaderId: this.quorum.leaderId,
      leaderEpoch: this.quorum.epoch,
      host: this.quorum.hostOf(this.quorum.leaderId) ?? '',
      port: leaderEndpoints(this.quorum)[0]?.port ?? 0,
    }
    const respond = (errorCode: number): void => request.respond({ errorCode, currentLeader })
    const { role } = this.quorum
    if (isOfOtherCluster(this.quorum, body.clusterId)) return respond(ErrorCode.INCONSISTENT_CLUSTER_ID)
    const errorCode = errorForLeader(this.quorum, body.currentLeaderEpoch)
    if (errorCode !== ErrorCode.NONE || role.kind !== 'leader') return respond(errorCode)
    const key = { id: body.voterId, directoryId: body.voterDirectoryId }
    const endpoint = body.listeners.find(({ name }) => name === LISTENER_NAME)
    const { minSupportedVersion: min, maxSupportedVersion: max } = body.kRaftVersionFeature
    if (key.id < 0 || key.directoryId === ZERO_UUID || endpoint === undefined || min < 0 || max < min)
      return respond(ErrorCode.INVALID_REQUEST)
    const { kraftVersion } = this.quorum.log.voters
    const isReady = kraftVersion === 0 ? role.progress.highWatermark !== undefined : this.whyNot(role) === undefined
    if (!isReady) return respond(ErrorCode.REQUEST_TIMED_OUT)
    if (kraftVersion < min || kraftVersion > max) return respond(ErrorCode.INVALID_REQUEST)
    // Kafka remembers a configured voter only for an upgrade of kraft.version, which is not simulated.
    if (kraftVersion === 0)
      return respond(this.quorum.voters.find(key.id) === undefined ? ErrorCode.VOTER_NOT_FOUND : ErrorCode.NONE)
    const without = this.quorum.voters.without(key)
    if (without === undefined) return respond(ErrorCode.VOTER_NOT_FOUND)
    if (this.quorum.voters.find(key.id)!.host !== endpoint.host)
      yield* this.record(role, without.with({ ...key, host: endpoint.host })!)
    respond(ErrorCode.NONE)
  }

  /** True if a voter change waits for the high watermark. */
  get isAwaited(): boolean {
    return this.pending?.offset !== undefined
  }

  /**
   * Called after the high watermark advanced: completes the committed voter change, and lets a leader resign that this
   * change removes.
   */
  committed(): Task<void> | undefined {
    const { pending } = this
    if (pending?.offset === undefined || this.quorum.log.highWatermark <= pending.offset) return undefined
    this.pending = undefined
    pending.request.respond({ errorCode: ErrorCode.NONE, errorMessage: null })
    if (!pending.resigns) return undefined
    this.quorum.env.observe({ kind: 'mark', name: 'raft-removed-leader-resigns' })
    return this.announcements.becomeResigned()
  }

  /** Rejects the pending change, because this node is no longer the leader. */
  fail(): void {
    const { pending } = this
    this.pending = undefined
    if (pending !== undefined) refuse(pending.request, ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the leader has changed')
  }

  /** Rejects a change that has timed out. Returns the time of the next check. */
  expire(now: Micros): Micros {
    const { pending } = this
    if (pending === undefined) return Number.POSITIVE_INFINITY
    if (pending.expiresAt > now) return pending.expiresAt
    this.pending = undefined
    refuse(pending.request, ErrorCode.REQUEST_TIMED_OUT, 'the change of voters was not finished in time')
    return Number.POSITIVE_INFINITY
  }

  /** Returns the role if this node leads; otherwise rejects the request and returns undefined. */
  private leading(request: RpcRequest, clusterId: string | null): Leader | undefined {
    const { role } = this.quorum
    if (isOfOtherCluster(this.quorum, clusterId))
      return refuse(request, ErrorCode.INCONSISTENT_CLUSTER_ID, 'another cluster')
    return role.kind === 'leader' ? role : refuse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER, 'not the leader')
  }

  /** Returns false, and rejects the request, if the voters cannot change now. */
  private mayChange(request: RpcRequest, role: Leader): boolean {
    if (this.quorum.log.voters.kraftVersion < 1) {
      refuse(request, ErrorCode.UNSUPPORTED_VERSION, 'kraft.version is 0, so voters are configured')
      return false
    }
    const why = this.whyNot(role)
    if (why !== undefined) refuse(request, ErrorCode.REQUEST_TIMED_OUT, why)
    return why === undefined
  }

  /** The reason why the voters cannot change now; undefined if they can. */
  private whyNot(role: Leader): string | undefined {
    const { log } = this.quorum
    this.expire(this.quorum.env.now())
    if (this.pending !== undefined) return 'another change is pending'
    if (role.progress.highWatermark === undefined) return 'the leader has committed nothing in its epoch yet'
    if (!log.voters.hasRecord || log.voters.currentOffset >= role.progress.highWatermark)
      return 'the last change is not committed'
    return undefined
  }

  /** Handles the ApiVersions response of a new voter: adds the voter or rejects the request. */
  private admit(
    pending: Pending,
    voter: Voter,
    ackWhenCommitted: boolean,
    result: RpcResult<ApiVersionsResponse>,
  ): Task<void> | undefined {
    const { log, env } = this.quorum
    const answer = (errorCode: number, why: string): undefined => {
      this.pending = undefined
      return refuse(pending.request, errorCode, why)
    }
    if (this.quorum.role !== pending.role) return answer(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the leader has changed')
    if (!result.ok) return answer(ErrorCode.REQUEST_TIMED_OUT, 'the new voter does not answer')
    const feature = result.body.supportedFeatures.find(({ name }) => name === KRAFT_VERSION_FEATURE)
    const level = log.voters.kraftVersion
    if (feature === undefined || feature.minVersion > level || feature.maxVersion < level)
      return answer(ErrorCode.INVALID_REQUEST, `the new voter does not support ${KRAFT_VERSION_FEATURE} ${level}`)
    const observer = pending.role.progress.observers.get(voter.id)
    // `lastCaughtUp` is -1 until the observer has caught up once.
    const isCaughtUp =
      observer !== undefined &&
      observer.directoryId === voter.directoryId &&
      observer.lastCaughtUp >= 0 &&
      observer.lastFetch > env.now() - HOUR_US
    if (!isCaughtUp) return answer(ErrorCode.REQUEST_TIMED_OUT, 'the new voter has not caught up')
    const voters = this.quorum.voters.with(voter)
    if (voters === undefined) return answer(ErrorCode.DUPLICATE_VOTER, `voter ${voter.id} is in the set of voters`)
    // The client does not wait for the commit: respond now with success.
    if (!ackWhenCommitted) answer(ErrorCode.NONE, '')
    return this.append(pending, voters)
  }

  /**
   * Appends the new set of voters for a pending request, which is answered once the record is committed, if it has not
   * been answered before.
   */
  private append(pending: Pending, voters: VoterSet): Task<void> {
    return this.record(pending.role, voters, offset => void (pending.offset = offset))
  }

  /** Appends the new set of voters, which applies at once. `appended` receives the offset of its record. */
  private *record(role: Leader, voters: VoterSet, appended: (offset: number) => void = () => undefined): Task<void> {
    const { log, epoch, env } = this.quorum
    const { current: previous, currentOffset: previousOffset } = log.voters
    const offset = log.appendControls(epoch, [{ type: 'voters', message: voters.toRecord() }])
    appended(offset)
    env.observe({
      kind: 'raft-voters',
      offset,
      epoch,
      voters: voters.names,
      previous: previous.names,
      previousOffset,
      highWatermark: log.highWatermark,
    })
    // A majority of the new set may already have more records. `true`: this node leads.
    if (role.progress.updateVoters(this.quorum.voters))
      this.quorum.raiseHighWatermark(role.progress.highWatermark!, true)
    yield* this.replication.afterAppend()
  }
}

/** Returns false, and rejects the request, if it lacks the directory id: a voter is one disk of a server. */
function namesVoter(request: RpcRequest, { voterDirectoryId }: { readonly voterDirectoryId: string }): boolean {
  if (voterDirectoryId === ZERO_UUID) refuse(request, ErrorCode.INVALID_REQUEST, 'the voter has no directory id')
  return voterDirectoryId !== ZERO_UUID
}

function refuse(request: RpcRequest, errorCode: number, errorMessage: string): undefined {
  request.respond({ errorCode, errorMessage: errorMessage === '' ? null : errorMessage })
  return undefined
}
