/**
 * The group half of a consumer: its coordinator, membership, commits and committed offsets. A consumer without
 * group.id has no such half; a consumer with partitions assigned by the application commits without being a member.
 */
import { TrialError } from '../../../base/trial-error.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { ConsumerContext } from '../consumer-context.ts'
import type { AssignedPartitions } from './assignment.ts'
import { AutoCommit } from './auto-commit.ts'
import { ClassicMembership } from './classic-member.ts'
import { ConsumerMembership } from './consumer-member.ts'
import { CommittedOffsets } from './committed-offsets.ts'
import type { GroupContext } from './group-context.ts'
import { CoordinatorClient } from './group-coordinator.ts'
import type { GroupMembership } from './group-membership.ts'
import type { GroupMetadata } from './group-metadata.ts'
import { MembershipRequests } from './membership-requests.ts'
import { OffsetCommits, noMember } from './offset-commits.ts'
import { OffsetOrigins } from './offset-origins.ts'
import type { Subscription } from './subscription.ts'

export class GroupConsumer {
  readonly commits: OffsetCommits
  readonly committed: CommittedOffsets
  readonly origins: OffsetOrigins
  readonly requests = new MembershipRequests()
  private readonly context: GroupContext
  private membership: GroupMembership | undefined = undefined

  constructor(consumer: ConsumerContext, groupId: string, assignment: AssignedPartitions) {
    const { env, config } = consumer
    // Unreached: plans generate only configurations that the client accepts.
    if (config.groupProtocol === 'classic' && config.heartbeatIntervalMs >= config.sessionTimeoutMs)
      throw new TrialError('config', 'heartbeat.interval.ms must be lower than session.timeout.ms.')
    const coordinator = new CoordinatorClient(consumer, groupId)
    this.origins = new OffsetOrigins(consumer, groupId)
    this.commits = new OffsetCommits(consumer, coordinator, this.origins, () => this.membership)
    const autoCommit = new AutoCommit(env, config, this.commits, assignment)
    this.committed = new CommittedOffsets(consumer, coordinator, this.origins, () => this.reader)
    this.context = { ...consumer, coordinator, assignment, commits: this.commits, autoCommit, requests: this.requests }
  }

  /** True while subscribed: the group assigns the partitions. */
  get isMember(): boolean {
    return this.membership !== undefined
  }

  get groupMetadata(): GroupMetadata {
    return this.membership?.groupMetadata ?? noMember(this.context.coordinator.groupId)
  }

  subscribe(subscription: Subscription): void {
    this.membership ??=
      this.context.config.groupProtocol === 'consumer'
        ? new ConsumerMembership(this.context)
        : new ClassicMembership(this.context)
    this.membership.subscribe(subscription)
    const { assignment, env } = this.context
    assignment.restrictTo(subscription.pattern === undefined ? subscription.topics : undefined)
    if ([...assignment.states.values()].some(state => state.isUnsubscribed))
      env.observe({ kind: 'mark', name: 'subscription-drops-assigned-topic' })
  }

  *unsubscribe(deadline: Micros): Task<void> {
    const { membership } = this
    if (membership === undefined) return
    yield* membership.leave('unsubscribed from all topics', deadline)
    membership.close()
    this.membership = undefined
    this.context.assignment.restrictTo(undefined)
  }

  /** The group's part of one poll iteration. Returns when to call it again at the latest. */
  *poll(): Task<Micros> {
    const next = this.commits.sendWaiting()
    const joined = this.membership === undefined ? Infinity : yield* this.membership.poll()
    return Math.min(next, joined)
  }

  /** Auto-commit of the records returned by earlier polls. Returns whether it was due. */
  commitIfDue(): boolean {
    return this.context.autoCommit.poll()
  }

  /** Commits the positions (auto-commit), waits for pending commits and leaves. */
  *close(deadline: Micros): Task<void> {
    const { client, autoCommit, env, wakeup } = this.context
    yield* autoCommit.finish(deadline)
    while (this.commits.hasPending && env.now() < deadline) {
      yield* wakeup.waitUntil(Math.min(deadline, this.commits.sendWaiting()))
      client.poll()
    }
    if (this.membership !== undefined) yield* this.membership.leave('the consumer is being closed', deadline)
    this.membership?.close()
  }

  /** Stops without a commit and without leaving the group. */
  abandon(): void {
    this.membership?.close()
  }

  /** Identity for OffsetFetch: only KIP-848 members have one. */
  private get reader(): { readonly memberId: string | null; readonly memberEpoch: number } {
    const { config } = this.context
    const identity = config.groupProtocol === 'consumer' ? this.membership?.commitIdentity() : undefined
    return identity === undefined || 'error' in identity || identity.generationId < 0
      ? { memberId: null, memberEpoch: -1 }
      : { memberId: identity.memberId, memberEpoch: identity.generationId }
  }
}
