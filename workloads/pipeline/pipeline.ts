/**
 * A consume-transform-produce application: reads a topic as a member of a group and passes the records to a sink,
 * which writes the outputs and stores the positions. How the sink ties outputs and positions together decides the
 * delivery semantics.
 *
 * The last instance runs when everything has healed and the others have ended. It continues until the whole input is
 * processed, so that an input still without an output is certainly lost.
 */
import type { Task } from '../../src/base/task.ts'
import { type Micros, US_PER_MS } from '../../src/base/time.ts'
import { partitionName, type TopicPartition } from '../../src/base/names/partition-name.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import type { OffsetToCommit } from '../../src/kafka/client/group/group-metadata.ts'
import { DEFAULT_ADMIN_CONFIG, type ConsumerConfig, type ProducerConfig } from '../../src/config/client.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Json } from '../../src/history/operation.ts'
import { ApiError } from '../../src/kafka/protocol/api-error.ts'
import type { ClientRecorder, DrainContext, OpenOperation } from '../contract.ts'
import { commitRecorded, commitRecordedAsync, GroupMember } from '../clients/group-member.ts'
import type { PayloadOf } from '../clients/records.ts'
import type { Interruptions } from './interruptions.ts'
import type { BuiltInState } from '../built-in-state.ts'

/** One instance of an application. */
export interface Instance {
  readonly env: Env
  readonly recorder: ClientRecorder
  /** Unique in a trial: host, and incarnation after the first. */
  readonly name: string
  readonly producer: Partial<ProducerConfig>
  readonly consumer: Partial<ConsumerConfig>
  /** What outlives a crash of the instance: the external database, and the last id of an output. */
  readonly runState: BuiltInState
  /** Transactions commit offsets with the instance's membership, not only with the group id. */
  readonly sendsGroupMetadata: boolean
  readonly input: string
  readonly payload: PayloadOf
  /**
   * Duration of the work on the records of one poll. Most sinks do it between writing the outputs and storing the
   * positions, where a crash matters most.
   */
  readonly workUs: Micros
  /**
   * Commits after every record. After the error COMMIT_FAILED the instance assumes that it has lost its partitions, and
   * drops the rest of the poll; after other errors it continues.
   */
  readonly commitsEach: boolean
  /** One of this many transactions is aborted because the work fails; 0: none. */
  readonly failsEach: number
  readonly commitsAsync?: boolean | undefined
  readonly usesPattern?: boolean | undefined
  /** An empty topic in the subscription. */
  readonly alsoSubscribes?: string | undefined
  /** See `ClientSpec`. */
  readonly groupSessionTimeoutMs?: number | undefined
  readonly interruptions?: Interruptions
}

/**
 * The next step of an instance. `on`: continue. `rewind`: the polled records are not processed, so return to the
 * stored positions. `restart`: replace the instance.
 */
export type PipelineStep = 'on' | 'rewind' | 'restart'

export interface PipelineSink {
  /** Called before the first poll. */
  open?(): Task<PipelineStep>
  /** Start positions of newly assigned partitions; absent: the group's committed offsets. */
  positions?(partitions: readonly TopicPartition[]): Task<readonly OffsetToCommit[]>
  /** Writes the outputs of these records, in order, and stores the new positions. */
  process(records: readonly ConsumerRecord[], member: GroupMember): Task<PipelineStep>
  /** Stores positions of revoked partitions that are not stored yet. */
  revoked?(partitions: readonly TopicPartition[], member: GroupMember): Task<void>
  close?(): Task<void>
}

const POLL_MS = 60
const RESTART_MS = 300
/** Time that the instance has to leave the group before it ends anyway. */
const CLOSE_MS = 1_000

export function inputKey({
  topic,
  partition,
  offset,
}: {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}): Json {
  return [partitionName(topic, partition), offset]
}

export function* work({ env, workUs }: Instance): Task<void> {
  if (workUs > 0) yield* env.sleep(workUs).wait()
}

/** Begins one recorded attempt at the output of each record; each stays open until its outcome is known. */
export function recordOutputs(recorder: ClientRecorder, records: readonly ConsumerRecord[]): readonly OpenOperation[] {
  return records.map(record => recorder.invoke('output', inputKey(record)))
}

/** The positions after these records. */
export function positionsAfter(records: readonly ConsumerRecord[]): OffsetToCommit[] {
  const last = new Map<string, OffsetToCommit>()
  for (const { topic, partition, offset, leaderEpoch } of records)
    last.set(partitionName(topic, partition), { topic, partition, offset: offset + 1, leaderEpoch })
  return [...last.values()]
}

/** Commits the positions after records that are processed already, so that a failed commit can only repeat them. */
export function* commitProcessed(
  instance: Instance,
  member: GroupMember,
  records: readonly ConsumerRecord[],
): Task<void> {
  if (instance.commitsAsync === true) commitRecordedAsync(member, positionsAfter(records))
  else yield* commitRecorded(member, positionsAfter(records))
}

/** Runs until `isOver`, and restarts the instance after errors that it cannot handle. */
export function* runInstance(
  instance: Instance,
  makeSink: (instance: Instance) => PipelineSink,
  isOver: (member: GroupMember) => Task<boolean>,
): Task<void> {
  for (let attempt = 0; ; attempt++) {
    const name = attempt === 0 ? instance.name : `${instance.name}/${attempt + 1}`
    if (yield* runOnce({ ...instance, name }, makeSink, isOver)) return
    yield* instance.env.sleep(RESTART_MS * US_PER_MS).wait()
  }
}

/** Returns true when the run is over, false when the instance must restart. */
function* runOnce(
  instance: Instance,
  makeSink: (instance: Instance) => PipelineSink,
  isOver: (member: GroupMember) => Task<boolean>,
): Task<boolean> {
  const { env, recorder, name, consumer: config, input, alsoSubscribes, payload } = instance
  const topics = alsoSubscribes === undefined ? [input] : [input, alsoSubscribes]
  const sink = makeSink(instance)
  let step: PipelineStep = sink.open === undefined ? 'on' : yield* sink.open()
  const member: GroupMember = new GroupMember(env, recorder, {
    name,
    config,
    topics,
    payload,
    usesPattern: instance.usesPattern,
    groupSessionTimeoutMs: instance.groupSessionTimeoutMs,
    listener: {
      *onAssigned(partitions) {
        if (sink.positions !== undefined) member.seek(yield* sink.positions(partitions))
      },
      *onRevoked(partitions) {
        if (sink.revoked !== undefined) yield* sink.revoked(partitions, member)
      },
    },
  })
  let over = false
  while (step !== 'restart' && !over) {
    if (instance.interruptions !== undefined) yield* instance.interruptions.beforePoll(member)
    const records = yield* member.poll(POLL_MS)
    if (instance.interruptions !== undefined) yield* instance.interruptions.afterPoll(member, topics)
    if (records.length > 0) env.observe({ kind: 'mark', name: 'member-begins-work' })
    step = member.isStuck ? 'restart' : records.length === 0 ? 'on' : yield* sink.process(records, member)
    if (step === 'rewind' && !(yield* rewind(sink, member))) step = 'restart'
    // An instance that must restart may have polled records without processing them, so the run is not over.
    over = step !== 'restart' && (yield* isOver(member))
  }
  yield* member.shutDown(CLOSE_MS)
  if (sink.close !== undefined) yield* sink.close()
  return over
}

/**
 * Returns to the stored positions: records polled since then have no effect. False when the positions cannot be
 * fetched.
 */
function* rewind(sink: PipelineSink, member: GroupMember): Task<boolean> {
  const { assignment } = member.consumer
  const known = new Map<string, number>()
  if (sink.positions !== undefined)
    for (const { topic, partition, offset } of yield* sink.positions(assignment))
      known.set(partitionName(topic, partition), offset)
  else {
    try {
      for (const [key, committed] of yield* member.consumer.committed(assignment))
        known.set(key, committed?.offset ?? 0)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return false
    }
  }
  // The member may have lost partitions while it fetched the positions.
  const mine = new Set(member.consumer.assignment.map(({ topic, partition }) => partitionName(topic, partition)))
  member.seek(
    assignment.flatMap(({ topic, partition }) => {
      const key = partitionName(topic, partition)
      return mine.has(key) ? [{ topic, partition, offset: known.get(key) ?? 0 }] : []
    }),
  )
  return true
}

/**
 * For the last instance, which runs in the drain, the last phase of a trial: true when the whole input is processed.
 * While the group's committed offsets are not known, notes that the drain waits for them. Stores the latest end offsets
 * of the input in `knownEnds`, by partition number.
 */
export function untilProcessed(
  { env, bootstrapServers, awaits, awaitsOffsets }: DrainContext<BuiltInState>,
  group: string,
  input: TopicPartition[],
  timeouts: object,
  knownEnds: Map<number, number>,
): (member: GroupMember) => Task<boolean> {
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, ...timeouts, clientId: 'drain-input', bootstrapServers })
  return function* (member) {
    const mine = new Set(member.consumer.assignment.map(({ topic, partition }) => partitionName(topic, partition)))
    if (input.some(({ topic, partition }) => !mine.has(partitionName(topic, partition)))) return false
    if (input.some(({ topic, partition }) => member.consumer.currentPosition(topic, partition) === undefined))
      awaitsOffsets(group)
    else awaits([])
    const ends = yield* admin.listOffsets(
      input.map(({ topic, partition }) => ({ topic, partition, which: 'latest' as const })),
      'read_uncommitted',
      'wait',
    )
    return input.every(({ topic, partition }, index) => {
      const end = ends[index]
      if (end?.ok !== true) return false
      knownEnds.set(partition, end.value.offset)
      return (member.consumer.currentPosition(topic, partition) ?? -1) >= end.value.offset
    })
  }
}
