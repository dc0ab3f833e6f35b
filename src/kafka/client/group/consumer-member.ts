/**
 * A member of a KIP-848 group (ConsumerMembershipManager, AbstractMembershipManager). The broker assigns partitions.
 * The member reconciles its own partitions with that assignment, revoking first, and acknowledges by listing what it
 * owns.
 *
 *   joining -> stable <-> reconciling -> acknowledging -> stable
 *   fenced (epoch no longer accepted), stale (too slow at polling): everything is lost, then joining with epoch 0
 *   leaving, fatal: no heartbeats
 *
 * Reconciliation happens inside poll. Polls stop returning records of the partitions to revoke; the member commits
 * (auto-commit), revokes them, and then takes over the new partitions. A newer assignment waits until this one is
 * reconciled. A member that is fenced or leaves meanwhile takes over nothing. Lost partitions stay assigned until the
 * next poll has called the listener; without a listener they are dropped at once.
 *
 * A topic is left out until the metadata has its name. Unlike Kafka, the member acknowledges the rest only once;
 * Kafka's member repeats that heartbeat without a pause.
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { ConsumerGroupHeartbeatResponse } from '../../protocol/generated/types.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { uuidFromDraws } from '../../protocol/uuid.ts'
import { without } from '../topic-partition.ts'
import { ConsumerHeartbeat } from './consumer-heartbeat.ts'
import type { GroupContext } from './group-context.ts'
import type { GroupMembership } from './group-membership.ts'
import type { GroupMetadata } from './group-metadata.ts'
import { AssignedTopicNames, isSameAssignment, nextAssignment, NO_ASSIGNMENT } from './local-assignment.ts'
import type { LocalAssignment, ResolvedAssignment } from './local-assignment.ts'
import type { CommitOutcome } from './offset-commits.ts'
import { completeCallback, hasCallbacks } from './subscription.ts'
import type { Subscription } from './subscription.ts'

type State = 'joining' | 'stable' | 'reconciling' | 'acknowledging' | 'fenced' | 'stale' | 'leaving' | 'fatal'

/** Member epochs that announce a departure; a static member (LEAVE_STATIC) may return to its partitions. */
const LEAVE = -1
const LEAVE_STATIC = -2

/** Members created by each process. The count keeps the ids of two members created at the same moment apart. */
const membersOf = new WeakMap<Env, number>()

export class ConsumerMembership implements GroupMembership {
  readonly context: GroupContext
  /** Chosen by the client (KIP-1082), never changed. */
  readonly memberId: string
  memberEpoch = 0
  /** Counts the memberships that have ended; responses to heartbeats of an earlier membership are ignored. */
  joins = 0
  wanted: Subscription = { topics: [], pattern: undefined, listener: {} }
  /** The member's partitions: acknowledged to the coordinator, or part of the next heartbeat. */
  owned = NO_ASSIGNMENT

  private state: State = 'joining'
  /** The newest assignment from the coordinator. */
  private target: LocalAssignment = NO_ASSIGNMENT
  /** The assignment being reconciled, even if a newer one has arrived. */
  private begun: ResolvedAssignment | undefined = undefined
  /** The partitions for which `onPartitionsAssigned` is running. */
  private added: readonly TopicPartition[] = []
  /** Whether the last list of partitions in a heartbeat has lacked any. */
  private hasOmitted = false
  private readonly heartbeat: ConsumerHeartbeat
  private readonly names: AssignedTopicNames
  /** The last member epoch that the coordinator gave; it outlasts the membership. -1: none yet. */
  private lastEpoch = -1
  /** New assignments since the last poll. */
  private unseenAssignments = 0
  /** The commit before partitions are revoked. */
  private commitBefore: { outcome?: CommitOutcome } | undefined = undefined
  /** Deadline of this commit and its retries. */
  private reconcileUntil: Micros | undefined = undefined
  private retryAt: Micros = 0

  constructor(context: GroupContext) {
    const {
      env,
      coordinator: { groupId },
    } = context
    this.context = context
    const count = membersOf.get(env) ?? 0
    membersOf.set(env, count + 1)
    const draw = (part: number): number =>
      env.draw('member-id', `${groupId} ${env.incarnation} ${env.now()} ${count}`, part)
    this.memberId = uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
    this.names = new AssignedTopicNames(env, context.metadata)
    this.heartbeat = new ConsumerHeartbeat(this)
  }

  get groupMetadata(): GroupMetadata {
    const {
      config,
      coordinator: { groupId },
    } = this.context
    const memberId = this.lastEpoch < 0 ? '' : this.memberId
    return { groupId, generationId: this.lastEpoch, memberId, groupInstanceId: config.groupInstanceId }
  }

  /** True while the member takes part in the group and must keep its session. */
  get heartbeats(): boolean {
    return (
      this.state === 'joining' ||
      this.state === 'stable' ||
      this.state === 'reconciling' ||
      this.state === 'acknowledging'
    )
  }

  /** True when the member has taken over and acknowledged its newest assignment. */
  get isStable(): boolean {
    return this.state === 'stable'
  }

  /** True when the next heartbeat must not wait for the interval. */
  get hasNews(): boolean {
    return this.state === 'joining' || this.state === 'acknowledging'
  }

  subscribe(subscription: Subscription): void {
    this.wanted = subscription
    if (subscription.pattern !== undefined) this.context.metadata.addAll()
    for (const topic of subscription.topics) this.context.metadata.add(topic)
    this.heartbeat.polled()
    this.heartbeat.wake()
  }

  commitIdentity(): GroupMetadata {
    // Outside a membership the commit is sent all the same, and a group without members accepts it.
    return this.memberEpoch > 0 ? this.groupMetadata : { ...this.groupMetadata, generationId: -1 }
  }

  commitRejected(errorCode: number): string {
    const keepsName = errorCode === ErrorCode.REBALANCE_IN_PROGRESS || errorCode === ErrorCode.STALE_MEMBER_EPOCH
    return keepsName ? errorName(errorCode) : 'COMMIT_FAILED'
  }

  *poll(): Task<Micros> {
    const { fatalError } = this.context.coordinator
    this.heartbeat.polled()
    this.unseenAssignments = 0
    if (fatalError !== undefined && this.state !== 'fatal') this.fail(fatalError)
    if (this.state === 'fenced' || this.state === 'stale' || this.state === 'fatal') {
      yield* this.releaseLost()
      if (this.state === 'fatal') return Infinity
      this.join()
    }
    this.heartbeat.wake()
    return this.state === 'reconciling' ? yield* this.reconcile() : Infinity
  }

  *leave(_reason: string, deadline: Micros): Task<void> {
    const { client, assignment, config, env, wakeup } = this.context
    const { partitions } = assignment
    const wasMember = this.heartbeats && this.memberEpoch > 0
    this.state = 'leaving'
    if (partitions.length > 0) {
      yield* this.notifyListener(wasMember ? 'revoked' : 'lost', partitions)
      assignment.replace([])
    }
    this.joins++
    if (!wasMember) return
    this.memberEpoch = config.groupInstanceId === null ? LEAVE : LEAVE_STATIC
    const left = this.heartbeat.leave()
    while (!left.isDone && env.now() < deadline) {
      yield* wakeup.waitUntil(deadline)
      client.poll()
    }
  }

  close(): void {
    this.heartbeat.close()
  }

  /** Known issue heartbeat-omits-partitions: new partitions are listed only after `onPartitionsAssigned`. */
  listOwned(): LocalAssignment['topics'] {
    const { coordinator, env } = this.context
    const { added, begun, memberId, owned } = this
    if (begun !== undefined && added.length > 0 && env.fixes.has('heartbeat-omits-partitions')) return begun.topics
    if (added.length > 0 || this.hasOmitted)
      env.observe({ kind: 'client-omitted-partitions', groupId: coordinator.groupId, memberId, partitions: added })
    this.hasOmitted = added.length > 0
    return owned.topics
  }

  /** The heartbeat just sent included the acknowledgement, if one was due. */
  heartbeatSent(): void {
    if (this.state === 'acknowledging') this.compareWithTarget()
  }

  heartbeatSucceeded({ memberEpoch, assignment }: ConsumerGroupHeartbeatResponse): void {
    if (!this.heartbeats) return
    this.memberEpoch = memberEpoch
    this.lastEpoch = memberEpoch
    const before = this.target
    if (assignment !== null) this.target = nextAssignment(before, assignment.topicPartitions)
    if (this.target !== before && ++this.unseenAssignments === 2)
      this.context.env.observe({ kind: 'mark', name: 'two-assignments-between-polls' })
    // The acknowledgement is still to be sent; `heartbeatSent` then decides the next state.
    if (this.state !== 'acknowledging') this.compareWithTarget()
  }

  becomeFenced(): void {
    if (!this.heartbeats) return
    this.lose('fenced')
    // Only the listener makes a fenced member wait for a poll (AbstractMembershipManager#transitionToFenced).
    if (!hasCallbacks(this.wanted.listener)) this.join()
  }

  /** max.poll.interval.ms is over: the member leaves now and joins again in the next poll. */
  becomeStale(): void {
    this.lose('stale')
    this.memberEpoch = this.context.config.groupInstanceId === null ? LEAVE : LEAVE_STATIC
  }

  fail(error: string): void {
    this.lose('fatal')
    this.context.onError(error)
  }

  private lose(state: 'fenced' | 'stale' | 'fatal'): void {
    this.state = state
    this.memberEpoch = 0
    this.joins++
    this.endReconciliation()
    // A poll that is under way must not return records of lost partitions (KAFKA-20321).
    const { assignment } = this.context
    const lost = assignment.partitions
    assignment.markPendingRevocation(lost)
    // Without a listener there is no callback to wait for, so a commit before the next poll has no positions to commit
    // (ConsumerMembershipManager#invokeOnPartitionsLostCallback).
    if (hasCallbacks(this.wanted.listener)) return
    if (lost.length > 0) this.observe('lost', lost)
    this.clearAssignment()
  }

  private *releaseLost(): Task<void> {
    const lost = this.context.assignment.partitions
    if (lost.length > 0) yield* this.notifyListener('lost', lost)
    this.clearAssignment()
  }

  private clearAssignment(): void {
    this.owned = NO_ASSIGNMENT
    this.target = NO_ASSIGNMENT
    this.names.retain([])
    this.context.assignment.replace([])
  }

  private compareWithTarget(): void {
    this.state = isSameAssignment(this.target, this.owned) ? 'stable' : 'reconciling'
    if (this.state === 'reconciling') this.beginReconciliation(false)
  }

  /**
   * Chooses the assignment to reconcile (AbstractMembershipManager#maybeReconcile). If it changes no partition, it is
   * acknowledged at once. Outside a poll the application may be working on records, so a reconciliation begins there
   * only if it neither commits nor revokes.
   */
  private beginReconciliation(isInPoll: boolean): void {
    if (this.begun !== undefined) return
    const { assignment, autoCommit } = this.context
    const resolved = this.names.resolve(this.target)
    if (isSameAssignment(resolved, this.owned)) return
    if (this.owned !== NO_ASSIGNMENT && resolved.key === this.owned.key) return this.acknowledge(resolved)
    if (isInPoll || (!autoCommit.isEnabled && without(assignment.partitions, resolved.partitions).length === 0))
      this.begun = resolved
  }

  private acknowledge(reconciled: LocalAssignment): void {
    this.endReconciliation()
    this.owned = reconciled
    this.state = 'acknowledging'
    this.heartbeat.wake()
  }

  private endReconciliation(): void {
    this.begun = undefined
    this.added = []
    this.commitBefore = undefined
    this.reconcileUntil = undefined
  }

  private join(): void {
    this.state = 'joining'
    this.memberEpoch = 0
  }

  private *reconcile(): Task<Micros> {
    const { assignment, env } = this.context
    this.beginReconciliation(true)
    const { joins, begun } = this
    if (begun === undefined) return Infinity
    if (env.now() < this.retryAt) return this.retryAt
    const before = assignment.partitions
    const revoked = without(before, begun.partitions)
    assignment.markPendingRevocation(revoked)
    const wait = this.commitOwned()
    if (wait !== undefined) return wait
    if (revoked.length > 0) yield* this.notifyListener('revoked', revoked)
    // The member was fenced or left while the listener ran.
    if (this.state !== 'reconciling' || this.joins !== joins) return env.now()
    const assigned = this.partitionsToTakeOver(begun)
    assignment.replace(assigned)
    this.names.retain(assigned)
    this.context.autoCommit.restart()
    this.observe('assigned', assigned)
    this.added = without(assigned, before)
    yield* completeCallback(this.wanted.listener.onPartitionsAssigned?.(this.added))
    if (this.state !== 'reconciling' || this.joins !== joins) return env.now()
    this.acknowledge(begun)
    return Infinity
  }

  /** Known issue withdrawn-partitions-taken: new partitions are taken over even if the target has lost them. */
  private partitionsToTakeOver({ partitions }: ResolvedAssignment): readonly TopicPartition[] {
    const { assignment, coordinator, env } = this.context
    const withdrawn = without(without(partitions, assignment.partitions), this.names.resolve(this.target).partitions)
    if (withdrawn.length === 0) return partitions
    if (!env.fixes.has('withdrawn-partitions-taken')) {
      const { groupId } = coordinator
      env.observe({ kind: 'client-took-withdrawn', groupId, memberId: this.memberId, partitions: withdrawn })
      return partitions
    }
    return without(partitions, withdrawn)
  }

  /**
   * Commits the positions before partitions are revoked. A failed commit is repeated if `isWorthRepeating`. Returns
   * undefined when committed or given up, otherwise when to call this method again.
   */
  private commitOwned(): Micros | undefined {
    const { assignment, autoCommit, commits, config, env } = this.context
    if (!autoCommit.isEnabled || this.memberEpoch <= 0) return undefined
    this.reconcileUntil ??= env.now() + msToUs(config.maxPollIntervalMs)
    if (this.commitBefore === undefined) {
      const commit: { outcome?: CommitOutcome } = {}
      this.commitBefore = commit
      commits.commitAsync(assignment.allConsumed(), outcome => {
        commit.outcome = outcome
      })
    }
    if (env.now() >= this.reconcileUntil) return undefined
    const { outcome } = this.commitBefore
    if (outcome === undefined) return this.reconcileUntil
    if (!isWorthRepeating(outcome)) return undefined
    this.commitBefore = undefined
    this.retryAt = env.now() + msToUs(config.retryBackoffMs)
    return this.retryAt
  }

  private *notifyListener(change: 'revoked' | 'lost', partitions: readonly TopicPartition[]): Task<void> {
    this.observe(change, partitions)
    const { listener } = this.wanted
    const callback =
      change === 'lost' && listener.onPartitionsLost !== undefined
        ? listener.onPartitionsLost(partitions)
        : listener.onPartitionsRevoked?.(partitions)
    yield* completeCallback(callback)
  }

  private observe(change: 'assigned' | 'revoked' | 'lost', partitions: readonly TopicPartition[]): void {
    const {
      env,
      coordinator: { groupId },
    } = this.context
    env.observe({
      kind: 'client-rebalance',
      groupId,
      memberId: this.memberId,
      generationId: this.memberEpoch,
      change,
      partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
    })
  }
}

/**
 * After STALE_MEMBER_EPOCH a heartbeat will bring the new epoch. A deleted topic would hold up the rebalance
 * (CommitRequestManager#autoCommitSyncBeforeRebalanceWithRetries).
 */
function isWorthRepeating(outcome: CommitOutcome): boolean {
  if (outcome.ok || outcome.error === 'UNKNOWN_TOPIC_OR_PARTITION') return false
  return outcome.isRetriable || outcome.error === 'STALE_MEMBER_EPOCH'
}
