/**
 * The live state of a classic group (Kafka: ClassicGroup, KIP-62, KIP-345, KIP-394).
 *
 * | from                | to                  | when |
 * |---------------------|---------------------|------|
 * | Empty               | PreparingRebalance  | a member joins |
 * | PreparingRebalance  | CompletingRebalance | all members have joined, or the rebalance timed out |
 * | PreparingRebalance  | Empty               | no member is left |
 * | CompletingRebalance | PreparingRebalance  | as from Stable, or the log rejects the leader's assignment |
 * | CompletingRebalance | Stable              | the leader's assignment is committed |
 * | Stable              | PreparingRebalance  | a member joins, leaves, dies, changes its metadata or does not sync |
 * |                     |                     | in time; the leader joins again |
 * | any                 | Dead                | the coordinator unloads the group |
 *
 * Unlike a KIP-848 group, a classic group loses most of its state with its coordinator. The coordinator writes a record
 * only when the group is created, when the leader has sent the assignment of a generation, when the group becomes
 * empty, and when a static member is replaced in a stable group. A new coordinator loads the group as Stable (or Empty)
 * in the generation of the last record. Members of a later generation must rejoin.
 */
import { invariant } from '../../../../base/assert.ts'
import type { Future } from '../../../../base/task.ts'
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { JoinGroupResponseJoinGroupResponseMember } from '../../../protocol/generated/types.ts'
import { ClassicMember } from './classic-member.ts'
import type { JoinResponse, JoinProtocol, SyncResponse } from './messages.ts'
import { subscribedTopicsOf } from './consumer-protocol.ts'

export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead'

/** By state: the states from which a group may change to it. */
const PREVIOUS: Readonly<Record<ClassicState, readonly ClassicState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Stable', 'CompletingRebalance', 'Empty'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead'],
}

const CONSUMER_PROTOCOL_TYPE = 'consumer'

export interface ClassicGroupInit {
  readonly state: ClassicState
  readonly generationId: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leaderId: string | null
  readonly stateTimestampMs: number
}

/** What a group needs of its coordinator. */
export interface GroupHooks {
  /**
   * Returns the error for a request if its instance id belongs to another member id, unless this coordinator itself has
   * replaced the member id of the request (`formerIds`): such a request is always fenced.
   */
  readonly errorOfUnknownMember: (memberId: string) => number
  /** `isReplaced`: the member goes on under a new id. */
  readonly onLeft?: (memberId: string, isReplaced: boolean) => void
}

export class ClassicGroup {
  readonly groupId: string
  state: ClassicState
  previousState: ClassicState = 'Dead'
  /** Wall-clock time of the last state change; -1: unknown. */
  stateTimestampMs: number
  protocolType: string | null
  protocolName: string | null
  generationId: number
  leaderId: string | null
  /** In order of joining. */
  readonly members = new Map<string, ClassicMember>()
  /** Member id by instance id. */
  readonly staticMembers = new Map<string, string>()
  /** Member ids from MEMBER_ID_REQUIRED responses that no member has joined with yet (KIP-394). */
  readonly pendingJoin = new Set<string>()
  /** Members that have not sent SyncGroup in this generation. */
  readonly pendingSync = new Set<string>()
  /** Topics that the members consume; undefined when the coordinator cannot determine them. */
  subscribedTopics: ReadonlySet<string> | undefined = undefined
  /** Ids of members with a parked JoinGroup. Its response waits for the other members. */
  private readonly awaitingJoin = new Set<string>()
  /** Number of members that support each protocol. */
  private readonly supporters = new Map<string, number>()
  /** A member joined during the initial delay of an empty group, so the delay is prolonged once more. */
  newMemberAdded = false
  /** Old member ids of static members that this coordinator has replaced. */
  private readonly formerIds = new Set<string>()
  private readonly hooks: GroupHooks

  constructor(
    groupId: string,
    init: ClassicGroupInit,
    hooks: GroupHooks = { errorOfUnknownMember: () => ErrorCode.FENCED_INSTANCE_ID },
  ) {
    this.hooks = hooks
    this.groupId = groupId
    this.state = init.state
    this.generationId = init.generationId
    this.protocolType = init.protocolType
    this.protocolName = init.protocolName
    this.leaderId = init.leaderId
    this.stateTimestampMs = init.stateTimestampMs
  }

  get isEmpty(): boolean {
    return this.state === 'Empty'
  }

  get usesConsumerProtocol(): boolean {
    return this.protocolType === CONSUMER_PROTOCOL_TYPE
  }

  get canRebalance(): boolean {
    return PREVIOUS.PreparingRebalance.includes(this.state)
  }

  /** Number of members with a parked JoinGroup. */
  get awaitingJoinCount(): number {
    return this.awaitingJoin.size
  }

  get hasAllMembersJoined(): boolean {
    return this.pendingJoin.size === 0 && this.awaitingJoinCount === this.members.size
  }

  get rebalanceTimeoutMs(): number {
    let longest = 0
    for (const member of this.members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs)
    return longest
  }

  transitionTo(state: ClassicState, nowMs: number): void {
    invariant(PREVIOUS[state].includes(this.state), `a classic group goes from ${this.state} to ${state}`)
    this.previousState = this.state
    this.state = state
    this.stateTimestampMs = nowMs
  }

  member(memberId: string): ClassicMember {
    const member = this.members.get(memberId)
    invariant(member !== undefined, 'a member of the group')
    return member
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId
  }

  add(member: ClassicMember, awaitingJoin?: Future<JoinResponse>): void {
    if (member.groupInstanceId !== null) {
      invariant(!this.staticMembers.has(member.groupInstanceId), 'one member an instance id')
      this.staticMembers.set(member.groupInstanceId, member.memberId)
    }
    if (this.members.size === 0) this.protocolType = member.protocolType
    this.leaderId ??= member.memberId
    this.enter(member)
    this.park(member, awaitingJoin)
    this.pendingJoin.delete(member.memberId)
  }

  remove(memberId: string): void {
    const member = this.members.get(memberId)
    if (member !== undefined) {
      this.exit(member)
      this.hooks.onLeft?.(memberId, false)
    }
    if (member !== undefined && member.groupInstanceId !== null) this.staticMembers.delete(member.groupInstanceId)
    if (this.isLeader(memberId)) this.leaderId = this.members.keys().next().value ?? null
    this.pendingJoin.delete(memberId)
    this.pendingSync.delete(memberId)
  }

  /** If the leader has not rejoined in time, elects a member that has. Returns false when no member has rejoined. */
  electJoinedLeader(): boolean {
    if (this.leaderId === null) return false
    if (this.member(this.leaderId).awaitingJoin !== undefined) return true
    for (const member of this.members.values()) {
      if (member.awaitingJoin === undefined) continue
      this.leaderId = member.memberId
      return true
    }
    return false
  }

  /** A restarted static member takes over under a new member id. Parked requests of the old member id are fenced. */
  replaceStatic(instanceId: string, oldMemberId: string, newMemberId: string): ClassicMember {
    const old = this.member(oldMemberId)
    this.completeJoinFuture(old, {
      errorCode: ErrorCode.FENCED_INSTANCE_ID,
      memberId: oldMemberId,
      leader: '',
      protocolName: null,
      protocolType: null,
    })
    completeSyncFuture(old, { errorCode: ErrorCode.FENCED_INSTANCE_ID, protocolName: null, protocolType: null })
    const replacement = new ClassicMember({ ...old, memberId: newMemberId })
    this.exit(old)
    this.hooks.onLeft?.(oldMemberId, true)
    this.enter(replacement)
    if (this.isLeader(oldMemberId)) this.leaderId = newMemberId
    this.staticMembers.set(instanceId, newMemberId)
    this.formerIds.add(oldMemberId)
    this.formerIds.delete(newMemberId)
    return replacement
  }

  update(
    member: ClassicMember,
    to: { protocols: readonly JoinProtocol[]; rebalanceTimeoutMs: number; sessionTimeoutMs: number },
    awaitingJoin?: Future<JoinResponse>,
  ): void {
    this.count(member.protocols, -1)
    member.protocols = to.protocols
    this.count(member.protocols, 1)
    member.rebalanceTimeoutMs = to.rebalanceTimeoutMs
    member.sessionTimeoutMs = to.sessionTimeoutMs
    this.park(member, awaitingJoin)
  }

  /** @throws ApiError UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID */
  validateMember(memberId: string, instanceId: string | null): void {
    if (instanceId !== null) {
      const holder = this.staticMembers.get(instanceId)
      if (holder === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
      if (holder !== memberId)
        throw new ApiError(
          this.formerIds.has(memberId) ? ErrorCode.FENCED_INSTANCE_ID : this.hooks.errorOfUnknownMember(memberId),
        )
    }
    if (!this.members.has(memberId)) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  }

  supportsProtocols(protocolType: string, protocols: readonly JoinProtocol[]): boolean {
    if (this.state === 'Empty') return protocolType !== '' && protocols.length > 0
    return this.protocolType === protocolType && protocols.some(({ name }) => this.isCandidate(name))
  }

  /**
   * The protocol that most members prefer among those that all members support. In a tie the first protocol voted for
   * wins.
   */
  selectProtocol(): string {
    const candidates = new Set([...this.supporters.keys()].filter(name => this.isCandidate(name)))
    const votes = new Map<string, number>()
    for (const member of this.members.values()) {
      const name = member.vote(candidates)
      invariant(name !== undefined, 'members of one group have a protocol in common')
      votes.set(name, (votes.get(name) ?? 0) + 1)
    }
    let winner: string | undefined
    for (const [name, count] of votes) if (winner === undefined || count > votes.get(winner)!) winner = name
    invariant(winner !== undefined, 'a group without members has no protocol')
    return winner
  }

  initNextGeneration(nowMs: number): void {
    this.generationId++
    this.protocolName = this.members.size > 0 ? this.selectProtocol() : null
    this.computeSubscribedTopics()
    this.transitionTo(this.members.size > 0 ? 'CompletingRebalance' : 'Empty', nowMs)
    this.pendingSync.clear()
  }

  computeSubscribedTopics(): void {
    if (!this.usesConsumerProtocol) this.subscribedTopics = undefined
    else if (this.members.size === 0) this.subscribedTopics = new Set()
    else if (this.protocolName === null) this.subscribedTopics = undefined
    else
      this.subscribedTopics = subscribedTopicsOf(
        [...this.members.values()].map(member => member.metadata(this.protocolName)),
      )
  }

  /**
   * While the topics of a consumer group are unknown, every topic counts as subscribed, so that no offset in use is
   * deleted. In a group with another protocol type no topic does.
   */
  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.usesConsumerProtocol
  }

  /** For the JoinGroup response to the leader, which computes the assignment. */
  joinedMembers(): JoinGroupResponseJoinGroupResponseMember[] {
    return [...this.members.values()].map(member => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      metadata: member.metadata(this.protocolName),
    }))
  }

  completeJoinFuture(member: ClassicMember, response: JoinResponse): boolean {
    const waiting = member.awaitingJoin
    this.park(member, undefined)
    return waiting?.complete(response) ?? false
  }

  private isCandidate(protocol: string): boolean {
    return (this.supporters.get(protocol) ?? 0) === this.members.size
  }

  private park(member: ClassicMember, awaitingJoin: Future<JoinResponse> | undefined): void {
    member.awaitingJoin = awaitingJoin
    if (awaitingJoin === undefined) this.awaitingJoin.delete(member.memberId)
    else this.awaitingJoin.add(member.memberId)
  }

  private enter(member: ClassicMember): void {
    this.members.set(member.memberId, member)
    this.count(member.protocols, 1)
  }

  private exit(member: ClassicMember): void {
    this.members.delete(member.memberId)
    this.awaitingJoin.delete(member.memberId)
    this.count(member.protocols, -1)
  }

  private count(protocols: readonly JoinProtocol[], by: number): void {
    for (const { name } of protocols) this.supporters.set(name, (this.supporters.get(name) ?? 0) + by)
  }
}

export function completeSyncFuture(member: ClassicMember, response: SyncResponse): boolean {
  const waiting = member.awaitingSync
  member.awaitingSync = undefined
  return waiting?.complete(response) ?? false
}
