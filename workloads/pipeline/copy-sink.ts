/**
 * Writes outputs to another topic and commits the group's positions in the same transaction (KIP-98, KIP-447):
 * exactly once. Outputs count only after the commit. When a transaction fails, the instance returns to the committed
 * positions.
 */
import type { Future, Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import { decodeUtf8, encodeUtf8 } from '../../src/base/text/utf8.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import type { GroupMetadata, OffsetToCommit } from '../../src/kafka/client/group/group-metadata.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import type { SendResult } from '../../src/kafka/client/producer/send-result.ts'
import type { TransactionOutcome } from '../../src/kafka/client/transaction/transaction-outcome.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import type { Json } from '../../src/history/operation.ts'
import type { OpenOperation } from '../contract.ts'
import type { GroupMember } from '../clients/group-member.ts'
import { type Instance, positionsAfter, recordOutputs, type PipelineSink, type PipelineStep, work } from './pipeline.ts'
import { recordIfFenced, recordInit } from '../clients/recorded-fencing.ts'
import { encodeRecord, type PayloadOf } from '../clients/records.ts'
import type { BuiltInState } from '../built-in-state.ts'

const RETRY_MS = 50
/** How often `initTransactions`, or a commit with an unknown outcome, is retried before the instance restarts. */
const RETRIES = 40
/** Header of an output that identifies its input. */
const FROM = 'from'

export function nextOutputId(runState: BuiltInState): number {
  return ++runState.lastOutputId
}

/** Key, value and headers of a record's output: the same key, an id of its own, and a reference to the input. */
export function encodeOutput(
  id: number,
  record: ConsumerRecord,
  payload: PayloadOf,
): Pick<ConsumerRecord, 'key' | 'value' | 'headers'> {
  const { value, headers } = encodeRecord(
    { id, key: record.key === null ? null : decodeUtf8(record.key), size: 0 },
    payload,
  )
  const from = { key: FROM, value: encodeUtf8(JSON.stringify([`${record.topic}-${record.partition}`, record.offset])) }
  return { key: record.key, value, headers: [...headers, from] }
}

/** `[topic-partition, offset]` of an output's input; undefined when the record is no output. */
export function inputOf(record: Pick<ConsumerRecord, 'headers'>): Json | undefined {
  const from = record.headers.find(({ key }) => key === FROM)?.value
  return from === undefined || from === null ? undefined : (JSON.parse(decodeUtf8(from)) as Json)
}

/**
 * Identity for the offset commit. With its membership, an instance that has lost its partitions is fenced (KIP-447).
 * With the group id alone it is not.
 */
function committer({ sendsGroupMetadata }: Instance, { membership }: GroupMember): GroupMetadata {
  return sendsGroupMetadata
    ? membership
    : { groupId: membership.groupId, generationId: -1, memberId: '', groupInstanceId: null }
}

interface Output {
  readonly topic: string
  readonly partitions: number
}

/** One output of a transaction. */
interface CopiedRecord {
  readonly partition: number
  readonly id: number
  readonly record: ConsumerRecord
}

type Failure = Extract<TransactionOutcome, { ok: false }>

const FAILED_WORK: Failure = { ok: false, error: 'the work failed', remedy: 'abort', definite: true }

export class CopySink implements PipelineSink {
  private readonly instance: Instance
  private readonly output: Output
  private readonly producer: Producer
  /** Number of transactions that were ready to commit. */
  private written = 0

  constructor(instance: Instance, output: Output) {
    this.instance = instance
    this.output = output
    this.producer = new Producer(instance.env, { ...DEFAULT_PRODUCER_CONFIG, ...instance.producer })
  }

  *open(): Task<PipelineStep> {
    const { env, recorder, name, producer: config } = this.instance
    const invoked = recordInit(recorder, name, config)
    for (let left = RETRIES; ; left--) {
      const outcome = yield* this.producer.initTransactions()
      if (outcome.ok) {
        invoked.ok(null)
        return 'on'
      }
      if (outcome.remedy !== 'retry' || left === 0) {
        invoked.info(outcome.error)
        return 'restart'
      }
      yield* env.sleep(RETRY_MS * US_PER_MS).wait()
    }
  }

  *process(records: readonly ConsumerRecord[], member: GroupMember): Task<PipelineStep> {
    const { recorder, name, runState } = this.instance
    const { topic, partitions } = this.output
    const copies = records.map((record): CopiedRecord => ({
      partition: record.partition % partitions,
      id: nextOutputId(runState),
      record,
    }))
    const opened = [...recordOutputs(recorder, records)]
    const transaction = recorder.invoke(
      'txn',
      copies.map(({ partition, id }): Json => ['send', `${topic}-${partition}`, id]),
      { producer: name },
    )
    const begun = this.producer.beginTransaction()
    if (!begun.ok) return yield* this.giveUp([transaction, ...opened], begun, false)
    const sent = this.send(copies)
    yield* work(this.instance)
    const positions = positionsAfter(records)
    opened.push(member.recordCommit(positions))
    const failure = yield* this.addOffsets(positions, member)
    if (failure !== undefined) return yield* this.giveUp([transaction, ...opened], failure, false)
    const outcome = yield* this.commit()
    if (!outcome.ok) return yield* this.giveUp([transaction, ...opened], outcome, !outcome.definite)
    for (const operation of opened) operation.ok(null)
    transaction.ok(
      copies.map(({ partition, id }, index): Json => {
        const result = sent[index]!.isSettled ? sent[index]!.result() : undefined
        return ['send', `${topic}-${partition}`, [result?.ok === true ? result.offset : null, id]]
      }),
    )
    return 'on'
  }

  *close(): Task<void> {
    yield* this.producer.close(0)
  }

  private send(copies: readonly CopiedRecord[]): readonly Future<SendResult>[] {
    const { topic } = this.output
    return copies.map(({ partition, id, record }) =>
      this.producer.send({ topic, partition, ...encodeOutput(id, record, this.instance.payload) }),
    )
  }

  /**
   * Adds the positions to the transaction. Returns undefined when it may commit, otherwise the failure. A retriable
   * error also aborts the transaction, and the instance processes the records again. To have more aborts, the instance
   * also pretends that its work has failed in every `failsEach`-th transaction that could commit (0: in none).
   */
  private *addOffsets(positions: readonly OffsetToCommit[], member: GroupMember): Task<Failure | undefined> {
    const { failsEach } = this.instance
    const added = yield* this.producer.sendOffsetsToTransaction(positions, committer(this.instance, member))
    if (!added.ok) return added.remedy === 'retry' ? { ...added, remedy: 'abort' } : added
    return failsEach > 0 && ++this.written % failsEach === 0 ? FAILED_WORK : undefined
  }

  private *commit(): Task<TransactionOutcome> {
    let outcome = yield* this.producer.commitTransaction()
    for (let left = RETRIES; !outcome.ok && outcome.remedy === 'retry' && left > 0; left--) {
      yield* this.instance.env.sleep(RETRY_MS * US_PER_MS).wait()
      outcome = yield* this.producer.commitTransaction()
    }
    return outcome
  }

  /** Completes the operations of a failed transaction, as unknown if it `mayBeCommitted`, and aborts it if possible. */
  private *giveUp(operations: readonly OpenOperation[], failure: Failure, mayBeCommitted: boolean): Task<PipelineStep> {
    const { recorder, name, producer: config } = this.instance
    for (const operation of operations) {
      if (mayBeCommitted) operation.info(failure.error)
      else operation.fail(failure.error)
    }
    recordIfFenced(recorder, name, config, failure)
    if (failure.remedy !== 'abort') return 'restart'
    const aborted = yield* this.producer.abortTransaction()
    recordIfFenced(recorder, name, config, aborted)
    return aborted.ok ? 'rewind' : 'restart'
  }
}
