/**
 * The topics of a classic member: those it subscribes to and joined with, and the partition counts on which it based
 * its assignment as leader (ConsumerCoordinator#rejoinNeededOrPending and its MetadataSnapshot).
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { Subscription } from './subscription.ts'

const listed = (topics: Iterable<string>): string => [...topics].sort((a, b) => (a < b ? -1 : 1)).join()

export class SubscribedTopics {
  /** Assignment of the last generation, for the sticky assignor. */
  lastAssignment: { readonly partitions: readonly TopicPartition[]; readonly generationId: number } = {
    partitions: [],
    generationId: -1,
  }

  private readonly metadata: ClusterMetadata
  private subscription: Subscription | undefined = undefined
  /** Metadata version whose topics were last matched with the pattern; -1: none. */
  private seenVersion = -1
  /** Metadata version at the time of `subscribe`. */
  private subscribedAt = -1
  /** Topics of the last JoinGroup request, as text. */
  private joined: string | undefined = undefined
  /** Topics of all members; set on the leader only. */
  private groupTopics: readonly string[] = []
  /** Partition counts behind the last assignment, as text; set on the leader only. */
  private assignedFrom: string | undefined = undefined
  /** The last result of `snapshot`, with all that it was computed from. */
  private taken:
    | {
        readonly version: number
        readonly topics: readonly string[] | undefined
        readonly groupTopics: readonly string[]
        readonly text: string
      }
    | undefined = undefined

  constructor(metadata: ClusterMetadata) {
    this.metadata = metadata
  }

  subscribe(subscription: Subscription): void {
    this.subscription = subscription
    this.seenVersion = -1
    this.subscribedAt = this.metadata.updateVersion
    if (subscription.pattern !== undefined) this.metadata.addAll()
    for (const topic of subscription.topics) this.metadata.add(topic)
  }

  /** With a pattern, a member waits for metadata before it joins, to know the matching topics. */
  get canJoin(): boolean {
    return this.subscription?.pattern === undefined || this.metadata.updateVersion > this.subscribedAt
  }

  /** With a pattern, sets the subscription's topics to the known topics that match it now. */
  update(): void {
    const { subscription, metadata } = this
    if (subscription?.pattern === undefined || this.seenVersion === metadata.updateVersion) return
    this.seenVersion = metadata.updateVersion
    const matching = [...metadata.knownTopics]
      .filter(topic => subscription.pattern!.test(topic))
      .sort((a, b) => (a < b ? -1 : 1))
    subscription.topics = matching
    for (const topic of matching) metadata.add(topic)
  }

  /** Topics for a new JoinGroup request. */
  joining(): readonly string[] {
    const topics = this.subscription?.topics ?? []
    this.joined = listed(topics)
    return topics
  }

  get hasChangedSinceJoin(): boolean {
    return this.joined !== undefined && this.joined !== listed(this.subscription?.topics ?? [])
  }

  /** As leader: partition counts differ from those of the assignment. */
  get hasChangedSinceAssignment(): boolean {
    return this.assignedFrom !== undefined && this.assignedFrom !== this.snapshot()
  }

  /** Forgets what only a leader needs to know: the next rebalance may choose another leader. */
  forgetGroup(): void {
    this.groupTopics = []
    this.assignedFrom = undefined
  }

  /** As leader: requests metadata for the topics of all members. */
  watch(topics: readonly string[]): void {
    this.groupTopics = topics
    for (const topic of topics) this.metadata.add(topic)
  }

  /** True when the metadata is up to date, or has every topic of the group or an error for it. */
  get hasGroupMetadata(): boolean {
    return (
      this.metadata.isFresh ||
      this.groupTopics.every(
        topic => this.metadata.topic(topic) !== undefined || this.metadata.topicError(topic) !== ErrorCode.NONE,
      )
    )
  }

  /** Partition counts of the group's topics. Also notes them as the basis of the assignment. */
  countsForAssignment(): Map<string, number> {
    this.assignedFrom = this.snapshot()
    const counts = new Map<string, number>()
    for (const topic of this.groupTopics) {
      const count = this.metadata.topic(topic)?.partitions.length
      if (count !== undefined) counts.set(topic, count)
    }
    return counts
  }

  /** True when all assigned topics belong to the current subscription. */
  matches(partitions: readonly TopicPartition[]): boolean {
    const { subscription } = this
    if (subscription === undefined) return false
    return partitions.every(({ topic }) =>
      subscription.pattern === undefined ? subscription.topics.includes(topic) : subscription.pattern.test(topic),
    )
  }

  /**
   * Adds the topics of a new assignment to a subscription by pattern: the leader may have known more topics than this
   * member. The caller has checked with `matches` that the pattern has them all.
   */
  joinedWith(partitions: readonly TopicPartition[]): void {
    const { subscription } = this
    if (subscription?.pattern === undefined) return
    const more = partitions.map(({ topic }) => topic).filter(topic => !subscription.topics.includes(topic))
    if (more.length === 0) return
    subscription.topics = [...new Set([...subscription.topics, ...more])]
    this.joined = listed(subscription.topics)
  }

  rememberAssignment(partitions: readonly TopicPartition[], generationId: number): void {
    this.lastAssignment = { partitions, generationId }
  }

  /** Partition counts as text. Every poll compares them, so they are computed only after a change. */
  private snapshot(): string {
    const {
      groupTopics,
      metadata: { updateVersion: version },
      subscription,
      taken,
    } = this
    const topics = subscription?.topics
    if (
      taken !== undefined &&
      taken.version === version &&
      taken.topics === topics &&
      taken.groupTopics === groupTopics
    )
      return taken.text
    const names = [...new Set([...groupTopics, ...(topics ?? [])])].sort((a, b) => (a < b ? -1 : 1))
    const text = names.map(topic => `${topic}:${this.metadata.topic(topic)?.partitions.length ?? '-'}`).join()
    this.taken = { version, topics, groupTopics, text }
    return text
  }
}
