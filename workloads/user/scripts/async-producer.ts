/** The reference producer for users' `async` code, with promises, and texts as keys and values. */
import type { Task } from '../../../src/base/task.ts'
import type { GroupMetadata, OffsetToCommit } from '../../../src/kafka/client/group/group-metadata.ts'
import { Producer } from '../../../src/kafka/client/producer/producer.ts'
import type { SendResult } from '../../../src/kafka/client/producer/send-result.ts'
import type { TransactionOutcome } from '../../../src/kafka/client/transaction/transaction-outcome.ts'
import type { ProducerConfig } from '../../../src/config/client.ts'
import { NOT_OF_PLAN } from '../../clients/records.ts'
import { offsetsText, recordText } from './call-texts.ts'
import { checkRecord } from './check-arguments.ts'
import { KafkaError, TransactionError } from './kafka-errors.ts'
import type { ScriptActivity } from './script-activity.ts'
import type { MethodCall, UserCalls } from './user-calls.ts'

/** The argument of a producer's `send`. */
export interface RecordToSend {
  readonly topic: string
  /** @default the partitioner's choice */
  readonly partition?: number
  /** @default null */
  readonly key?: string | Uint8Array | null
  readonly value: string | Uint8Array | null
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>>
}

const encoder = new TextEncoder()
const bytes = (data: string | Uint8Array | null): Uint8Array | null =>
  typeof data === 'string' ? encoder.encode(data) : data

/** The producer of `context.producer()`. */
export class AsyncProducer {
  private readonly calls: UserCalls
  private readonly producer: Producer
  private readonly writes: (topic: string) => void
  private readonly activity: ScriptActivity
  /** The offsets of the current transaction. */
  private pendingOffsets: { readonly groupId: string; readonly offsets: readonly OffsetToCommit[] }[] = []

  /** `writes` gets the topic of every record sent. */
  constructor(calls: UserCalls, config: ProducerConfig, writes: (topic: string) => void, activity: ScriptActivity) {
    this.activity = activity
    this.calls = calls
    this.producer = new Producer(calls.env, config)
    this.writes = writes
  }

  /**
   * Returns the position of the record in the log; offset -1 under acks=0. Rejects with KafkaError. Within a
   * transaction the application need not await it: the commit fails when a record failed.
   */
  send(record: RecordToSend): Promise<{ readonly topic: string; readonly partition: number; readonly offset: number }> {
    checkRecord(record)
    const sent = this.deliver(record)
    // Node would otherwise end at the rejection of a promise that the application does not await.
    sent.catch(() => {})
    return sent
  }

  private async deliver(
    record: RecordToSend,
  ): Promise<{ readonly topic: string; readonly partition: number; readonly offset: number }> {
    const { topic, partition, key = null, value, headers = {} } = record
    this.writes(topic)
    const call: MethodCall<SendResult> = {
      name: 'send',
      given: () => `${topic}${partition === undefined ? '' : `-${partition}`}, ${recordText(key, value)}`,
      result: sent => (sent.ok ? offsetsText([sent]) : ''),
    }
    const result = await this.calls.promise(call, () =>
      this.producer.send({
        topic,
        key: bytes(key),
        value: bytes(value),
        headers: [
          // The application's own header `id` must not be taken for the id of a record of the plan.
          ...('id' in headers ? [NOT_OF_PLAN] : []),
          ...Object.entries(headers).map(([name, data]) => ({ key: name, value: bytes(data) })),
        ],
        ...(partition === undefined ? {} : { partition }),
      }),
    )
    if (!result.ok) {
      const { error, definite } = result
      this.calls.env.observe({ kind: 'client-call-failed', call: 'send', topic, error, definite })
      throw new KafkaError(error, definite)
    }
    return { topic: result.topic, partition: result.partition, offset: result.offset }
  }

  /**
   * Call once, before the first transaction: fences older instances of the transactionalId. This call and the four
   * calls below it fail with TransactionError.
   */
  initTransactions(): Promise<void> {
    return this.outcome('initTransactions', this.producer.initTransactions())
  }

  beginTransaction(): void {
    const outcome = this.calls.now({ name: 'beginTransaction' }, () => this.producer.beginTransaction())
    if (!outcome.ok) throw new TransactionError(outcome)
    this.pendingOffsets = []
  }

  sendOffsetsToTransaction(offsets: readonly OffsetToCommit[], group: GroupMetadata): Promise<void> {
    const given = (): string => offsetsText(offsets)
    return this.outcome('sendOffsetsToTransaction', this.sendOffsets(offsets, group), given)
  }

  /** Sends all pending records and commits. After a definite error nothing is committed. */
  commitTransaction(): Promise<void> {
    return this.outcome('commitTransaction', this.commit())
  }

  abortTransaction(): Promise<void> {
    return this.outcome('abortTransaction', this.producer.abortTransaction())
  }

  private *sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMetadata): Task<TransactionOutcome> {
    const outcome = yield* this.producer.sendOffsetsToTransaction(offsets, group)
    if (outcome.ok) this.pendingOffsets.push({ groupId: group.groupId, offsets: [...offsets] })
    return outcome
  }

  private *commit(): Task<TransactionOutcome> {
    const outcome = yield* this.producer.commitTransaction()
    if (outcome.ok) for (const { groupId, offsets } of this.pendingOffsets) this.activity.commits(groupId, offsets)
    return outcome
  }

  private async outcome(name: string, task: Task<TransactionOutcome>, given = (): string => ''): Promise<void> {
    const outcome = await this.calls.run({ name, given }, task)
    if (!outcome.ok) throw new TransactionError(outcome)
  }

  flush(): Promise<void> {
    return this.calls.run({ name: 'flush' }, this.producer.flush())
  }

  close(timeoutMs = 0): Promise<void> {
    return this.calls.run({ name: 'close' }, this.producer.close(timeoutMs))
  }
}
