/**
 * What a member of a group can know of its own standing. A coordinator removes a member only when it leaves, when a
 * newer instance replaces it, when its session ends, or when it has not done its part of a rebalance in time. So a
 * member is in good standing until the earlier of two times:
 *
 * - one session timeout after it sent the last request that renewed its session;
 * - one rebalance timeout after it sent its last accepted request that showed no rebalance.
 *
 * A new coordinator begins both periods anew. Whatever delays or pauses the member only makes its standing run out.
 *
 * The standing begins with SyncGroup, or under KIP-848 with the heartbeat that joins. Once it has run out, later
 * heartbeats do not renew it: a classic coordinator accepts every heartbeat while it loads its state.
 *
 * Every accepted heartbeat renews the session. SyncGroup does not if the group is already stable
 * (`GroupMetadataManager#classicGroupSyncToClassicGroup`), nor does a JoinGroup that is answered with the present
 * generation (`#classicGroupJoinExistingMember`). So until its first heartbeat, the session of a classic member counts
 * from a JoinGroup that took part in the rebalance, or else is unknown.
 */
import { type Micros, msToUs } from '../../src/base/time.ts'
import type { Operation } from '../../src/history/operation.ts'

/** The part of a timeout that is relied on, because the coordinator's clock may run fast. */
const RELIABLE = 0.9
/** Errors after which a member has lost its partitions. */
const REMOVED: readonly string[] = ['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH']

export interface MemberSettings {
  readonly isClassic: boolean
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
}

export interface MemberRequest {
  readonly operation: Operation
  readonly generation: number
  /** The value of `MemberStanding#endings` when it was sent. */
  readonly endings: number
}

interface Standing {
  /** Only a classic member keeps its generation as long as its standing. */
  readonly generation: number
  /** The invocations of the last accepted request, and of the last that showed no rebalance. */
  accepted: Operation
  calm: Operation
  /** The invocation of the last request that certainly renewed the session. */
  renewal: Operation | undefined
  /** A request since then may have changed the member's generation or epoch without its knowledge. */
  mayBeBehind: boolean
}

const isWithin = (time: Micros, since: Operation, ms: number): boolean => time - since.time < RELIABLE * msToUs(ms)

export class MemberStanding {
  /** The partitions that the member has got during its present standing, each with the operation that assigned it. */
  readonly owned = new Map<string, Operation>()
  /** An unanswered request may arrive at any later time, and change the membership. Nothing is certain after that. */
  hasStrayRequest: boolean
  private readonly settings: MemberSettings
  private standing: Standing | undefined = undefined
  private endings = 0
  private hasJoined = false
  /** The last JoinGroup, unless the group may have begun a generation before it that the member has not seen. */
  private timelyJoin: Operation | undefined = undefined

  constructor(settings: MemberSettings, hasStrayRequest: boolean) {
    this.settings = settings
    this.hasStrayRequest = hasStrayRequest
  }

  /** The request that proves the member's good standing at this time; undefined: it may have been removed. */
  proofAt(time: Micros): Operation | undefined {
    const renewal = this.standing?.renewal
    if (renewal === undefined || !this.isUnbrokenAt(time)) return undefined
    return isWithin(time, renewal, this.settings.sessionTimeoutMs) ? renewal : undefined
  }

  /** Whether the accepted requests have followed each other in time, so that a heartbeat can continue the standing. */
  isUnbrokenAt(time: Micros): boolean {
    const { standing, settings } = this
    if (standing === undefined || this.hasStrayRequest) return false
    const { accepted, calm } = standing
    return isWithin(time, accepted, settings.sessionTimeoutMs) && isWithin(time, calm, settings.rebalanceTimeoutMs)
  }

  /** Whether both are classic members, and this member's generation is the same or a later one. */
  hasReachedGenerationOf(other: MemberStanding): boolean {
    if (!this.settings.isClassic || !other.settings.isClassic) return false
    return this.standing !== undefined && this.standing.generation >= (other.standing?.generation ?? Infinity)
  }

  send(operation: Operation, generation: number): MemberRequest {
    const { standing } = this
    // A classic member that joins in its generation is still the same member, and may keep its partitions.
    const staysMember = this.settings.isClassic && generation === standing?.generation
    if (operation.f === 'leave-group' || (operation.f === 'join-group' && !staysMember)) this.end()
    else if (operation.f === 'join-group') standing!.mayBeBehind = true
    if (operation.f === 'join-group')
      this.timelyJoin = !this.hasJoined || this.isUnbrokenAt(operation.time) ? operation : undefined
    return { operation, generation, endings: this.endings }
  }

  /** Returns the proof of good standing if the completion contradicts it: the member was removed without cause. */
  complete(request: MemberRequest, completion: Operation): Operation | undefined {
    const { f } = request.operation
    // A late classic request other than JoinGroup names an old generation or member id, and changes nothing.
    if (completion.type === 'info') this.hasStrayRequest ||= f === 'join-group' || !this.settings.isClassic
    else if (request.endings !== this.endings) return undefined
    else if (completion.type === 'ok') this.accept(request, completion)
    else return this.reject(request, completion)
    return undefined
  }

  private accept(request: MemberRequest, { time, value }: Operation): void {
    const { operation, generation } = request
    const isUnbroken = this.isUnbrokenAt(time)
    this.hasJoined ||= operation.f === 'join-group'
    if (operation.f === (this.settings.isClassic ? 'sync-group' : 'join-group')) {
      if (!isUnbroken) this.owned.clear()
      const renewal = this.renewalBefore(request)
      this.standing = { generation, accepted: operation, calm: operation, renewal, mayBeBehind: false }
    } else if (operation.f === 'heartbeat' && isUnbroken && this.isOfStanding(request)) {
      const standing = this.standing!
      standing.accepted = operation
      standing.renewal = operation
      if (value !== 'rebalancing') standing.calm = operation
      if (!this.settings.isClassic) standing.mayBeBehind = false
    }
  }

  /** The request from which the session counts when `request` begins a standing. */
  private renewalBefore({ operation, generation }: MemberRequest): Operation | undefined {
    if (!this.settings.isClassic) return operation
    return generation === this.standing?.generation ? this.standing.renewal : this.timelyJoin
  }

  private reject(request: MemberRequest, { time, error }: Operation): Operation | undefined {
    const { standing } = this
    if (standing === undefined) return undefined
    if (error !== 'FENCED_INSTANCE_ID' && !REMOVED.includes(String(error))) {
      // The write of a new member epoch may have timed out, and be committed all the same.
      if (!this.settings.isClassic) standing.mayBeBehind = true
      return undefined
    }
    // The checker `groups` checks whether a static member was fenced rightly.
    const isExplained = error === 'FENCED_INSTANCE_ID' || (error !== 'UNKNOWN_MEMBER_ID' && standing.mayBeBehind)
    const proof = isExplained || !this.isOfStanding(request) ? undefined : this.proofAt(time)
    this.end()
    return proof
  }

  private isOfStanding({ generation }: MemberRequest): boolean {
    return !this.settings.isClassic || generation === this.standing?.generation
  }

  private end(): void {
    this.standing = undefined
    this.endings++
    this.owned.clear()
  }
}
