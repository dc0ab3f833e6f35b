/**
 * A member of a consumer group that records its assignments and revocations (`assign`, `revoke` with group,
 * generation and member), polls and commits.
 */
import type { Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import { partitionName, type TopicPartition } from '../../src/base/names/partition-name.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import type { GroupMetadata, OffsetToCommit } from '../../src/kafka/client/group/group-metadata.ts'
import type { CommitOutcome } from '../../src/kafka/client/group/offset-commits.ts'
import { type ConsumerConfig, DEFAULT_CONSUMER_CONFIG } from '../../src/config/client.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Json } from '../../src/history/operation.ts'
import type { ClientRecorder } from '../contract.ts'
import { RecordedMembership } from './recorded-membership.ts'
import { type PayloadOf, valueOf } from './records.ts'
import { forcedStall } from '../../src/simulator/api/force.ts'
import { finish } from './finish-operation.ts'

export interface MemberListener {
  /** Called after partitions were assigned, before their records are polled. */
  onAssigned?(partitions: readonly TopicPartition[]): Task<void>
  /** Called before partitions are revoked, but not for lost partitions. */
  onRevoked?(partitions: readonly TopicPartition[]): Task<void>
}

export class GroupMember {
  readonly consumer: Consumer
  /**
   * True after an error that only a restart overcomes. After CORRUPT_MESSAGE the consumer keeps the batch that fails
   * its CRC, so every further poll returns the same error. After UNRELEASED_INSTANCE_ID it never joins again.
   */
  isStuck = false
  /** The topics of the subscription. */
  topics: readonly string[] = []
  private readonly env: Env
  private readonly recorder: ClientRecorder
  private readonly payload: PayloadOf
  private readonly name: string
  private readonly listener: MemberListener
  private readonly requests: RecordedMembership | undefined
  private readonly usesPattern: boolean
  private readonly maxPollIntervalMs: number

  /** `name`: unique among the members of a trial. */
  constructor(
    env: Env,
    recorder: ClientRecorder,
    {
      name,
      config,
      topics,
      payload,
      listener = {},
      usesPattern = false,
      groupSessionTimeoutMs,
    }: {
      readonly name: string
      readonly config: Partial<ConsumerConfig>
      readonly topics: readonly string[]
      readonly payload: PayloadOf
      readonly listener?: MemberListener
      readonly usesPattern?: boolean | undefined
      /** See `ClientSpec`. */
      readonly groupSessionTimeoutMs?: number | undefined
    },
  ) {
    this.env = env
    this.recorder = recorder
    this.payload = payload
    this.name = name
    this.listener = listener
    const settings = { ...DEFAULT_CONSUMER_CONFIG, ...config }
    this.usesPattern = usesPattern
    this.maxPollIntervalMs = settings.maxPollIntervalMs
    this.consumer = new Consumer(env, settings)
    this.requests =
      groupSessionTimeoutMs === undefined ? undefined : this.recordRequests(settings, groupSessionTimeoutMs)
    this.subscribe(topics)
    if (this.isStatic) this.recordInstance('join')
  }

  /** Commits (auto-commit), leaves the group and closes. */
  *shutDown(timeoutMs: number): Task<void> {
    yield* this.consumer.shutDown(timeoutMs)
    this.requests?.close()
  }

  /** Replaces the subscription. */
  subscribe(topics: readonly string[]): void {
    const { listener, env, maxPollIntervalMs } = this
    this.topics = topics
    const record = (change: 'assign' | 'revoke', partitions: readonly TopicPartition[]): void =>
      this.record(change, partitions)
    this.consumer.subscribe(this.usesPattern ? new RegExp(topics.join('|')) : topics, {
      *onPartitionsAssigned(partitions): Task<void> {
        record('assign', partitions)
        yield* forcedStall(env, 'slow-rebalance', 'onPartitionsAssigned', maxPollIntervalMs) ?? []
        if (listener.onAssigned !== undefined) yield* listener.onAssigned(partitions)
      },
      *onPartitionsRevoked(partitions): Task<void> {
        yield* forcedStall(env, 'slow-rebalance', 'onPartitionsRevoked', maxPollIntervalMs) ?? []
        if (listener.onRevoked !== undefined) yield* listener.onRevoked(partitions)
        record('revoke', partitions)
      },
      *onPartitionsLost(partitions): Task<void> {
        record('revoke', partitions)
      },
    })
  }

  get membership(): GroupMetadata {
    return this.consumer.groupMetadata()
  }

  /** The next records, in order within each partition. An error is recorded, and the result is empty. */
  *poll(timeoutMs: number, extra: { readonly [key: string]: Json } = {}): Task<readonly ConsumerRecord[]> {
    const invoked = this.recorder.invoke('poll', [['poll']], { ...extra, consumer: this.name })
    const { records, resets, error } = yield* this.consumer.poll(timeoutMs)
    const found: { [key: string]: [number, Json][] } = {}
    for (const record of records)
      (found[partitionName(record.topic, record.partition)] ??= []).push([record.offset, valueOf(record, this.payload)])
    if (error === undefined) invoked.ok([['poll', found]])
    else invoked.fail(error)
    if (error === 'FENCED_INSTANCE_ID') this.recordInstance('fenced')
    if (error === 'CORRUPT_MESSAGE' || error === 'UNRELEASED_INSTANCE_ID') {
      this.isStuck = true
      yield* this.env.sleep(timeoutMs * US_PER_MS).wait()
    }
    if (resets.length > 0) {
      const keys = Object.fromEntries(
        resets.map(({ topic, partition, from }) => [partitionName(topic, partition), from]),
      )
      this.recorder
        .invoke('reset', keys, { consumer: this.name })
        .ok(
          Object.fromEntries(
            resets.map(({ topic, partition, to, reason }) => [partitionName(topic, partition), { to, reason }]),
          ),
        )
    }
    return records
  }

  /** Moves the positions of these partitions. */
  seek(offsets: readonly OffsetToCommit[]): void {
    this.recorder
      .invoke(
        'seek',
        Object.fromEntries(offsets.map(({ topic, partition, offset }) => [partitionName(topic, partition), offset])),
        { consumer: this.name },
      )
      .ok(null)
    for (const { topic, partition, offset } of offsets) this.consumer.seek(topic, partition, offset)
  }

  /** Records the begin of a commit. The caller commits, and then completes the returned operation. */
  recordCommit(offsets: readonly OffsetToCommit[]): ReturnType<ClientRecorder['invoke']> {
    return this.recorder.invoke('commit', {
      ...this.identity(),
      offsets: Object.fromEntries(
        offsets.map(({ topic, partition, offset }) => [partitionName(topic, partition), offset]),
      ),
    })
  }

  private recordRequests(config: ConsumerConfig, sessionTimeoutMs: number): RecordedMembership {
    const requests = new RecordedMembership(this.recorder, {
      group: config.groupId!,
      member: config.groupInstanceId ?? this.name,
      protocol: config.groupProtocol,
      sessionTimeoutMs,
      rebalanceTimeoutMs: config.maxPollIntervalMs,
    })
    this.consumer.onMembershipRequest(requests.listener)
    return requests
  }

  private get isStatic(): boolean {
    return this.membership.groupInstanceId !== null
  }

  /** Records when a static member joins and when it is fenced. */
  private recordInstance(f: 'join' | 'fenced'): void {
    const { group, member } = this.identity()
    this.recorder.invoke(f, { group, member }, { consumer: this.name }).ok({ group, member })
  }

  private record(f: 'assign' | 'revoke', partitions: readonly TopicPartition[]): void {
    const value = {
      ...this.identity(),
      partitions: partitions.map(({ topic, partition }) => partitionName(topic, partition)),
    }
    this.recorder.invoke(f, value, { consumer: this.name }).ok(value)
  }

  private identity(): { readonly group: string; readonly generation: number; readonly member: string } {
    const { groupId, generationId, groupInstanceId } = this.membership
    // A static member keeps its identity and generation after a restart (KIP-345).
    return { group: groupId, generation: generationId, member: groupInstanceId ?? this.name }
  }
}

/** Commits positions of the group, and records the commit with its outcome. */
export function* commitRecorded(member: GroupMember, offsets: readonly OffsetToCommit[]): Task<CommitOutcome> {
  const invoked = member.recordCommit(offsets)
  const outcome = yield* member.consumer.commitSync(offsets)
  finish(invoked, outcome)
  return outcome
}

/** As `commitRecorded`, but a later call of the consumer records the outcome. */
export function commitRecordedAsync(member: GroupMember, offsets: readonly OffsetToCommit[]): void {
  const invoked = member.recordCommit(offsets)
  member.consumer.commitAsync(offsets, outcome => finish(invoked, outcome))
}
