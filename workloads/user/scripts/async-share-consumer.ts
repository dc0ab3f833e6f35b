/** The reference share consumer (KIP-932) for users' `async` code, with promises. */
import type {
  AcknowledgeOutcome,
  Acknowledgement,
  SharePollResult,
} from '../../../src/kafka/client/share/share-record.ts'
import type { ShareRecord } from '../../../src/kafka/client/share/share-record.ts'
import { ShareConsumer } from '../../../src/kafka/client/share/share-consumer.ts'
import { Future, Lock, type Task } from '../../../src/base/task.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { ShareConsumerConfig } from '../../../src/config/client.ts'
import type { ConsumerWatch, RecordHandler } from './async-consumer.ts'
import { spansOf, spansText } from './call-texts.ts'
import { checkHandler, checkTime, checkTopics } from './check-arguments.ts'
import { consumed, type ConsumedRecord } from './consumed-record.ts'
import { KafkaError } from './kafka-errors.ts'
import type { MethodCall, UserCalls } from './user-calls.ts'

/** A record that this consumer holds until it acknowledges it, or until its lock expires. */
export interface SharedRecord extends ConsumedRecord {
  /** 1 at the first delivery. */
  readonly deliveryCount: number
}

const RUN_POLL_MS = 100
const CLOSE_MS = 30_000

/** The member of a share group of `context.shareConsumer()`. Concurrent calls run one after another, in order. */
export class AsyncShareConsumer {
  private readonly calls: UserCalls
  private readonly consumer: ShareConsumer
  private readonly watch: ConsumerWatch
  private readonly turn = new Lock()
  /** Acknowledgements that a broker has refused since the last `commit`. */
  private refused: AcknowledgeOutcome[] = []

  constructor(calls: UserCalls, config: ShareConsumerConfig, watch: ConsumerWatch) {
    this.calls = calls
    this.watch = watch
    this.consumer = new ShareConsumer(calls.env, config, outcome => {
      if (outcome.error !== undefined) this.refused.push(outcome)
    })
  }

  private inTurn<T>(call: MethodCall<T>, task: Task<T>): Promise<T> {
    return this.calls.run(
      call,
      this.turn.holding(() => task),
    )
  }

  subscribe(topics: readonly string[]): void {
    checkTopics(topics)
    this.watch.subscribes(topics)
    this.calls.now({ name: 'subscribe', given: () => topics.join(', ') }, () => this.consumer.subscribe(topics))
  }

  /**
   * Returns records, or none after `timeoutMs`. Accepts the records of the last poll, unless
   * `shareAcknowledgementMode` is `explicit`: then each must have been acknowledged.
   */
  async poll(timeoutMs: number): Promise<readonly SharedRecord[]> {
    checkTime('poll', timeoutMs)
    const { env, edge } = this.calls
    // This promise never settles: the supervisor of the script ends the process.
    if (!this.watch.polls()) return edge.toPromise(new Future<readonly SharedRecord[]>(), env)
    const call: MethodCall<SharePollResult> = {
      name: 'poll',
      given: () => String(timeoutMs),
      result: ({ records }, source) => {
        const partitions = spansOf(records)
        if (partitions.length > 0) env.observe({ kind: 'client-polled', partitions, source })
        return spansText(partitions)
      },
    }
    const { records, error } = await this.inTurn(call, this.consumer.poll(timeoutMs))
    this.watch.returns(records.length)
    // The failure is definite (`true`), because a failed poll has returned no records.
    if (error !== undefined) throw new KafkaError(error, true)
    return records.map(record => ({ ...consumed(record), deliveryCount: record.deliveryCount }))
  }

  /**
   * `release`: the record is delivered again, at most as often as `group.share.delivery.count.limit` says. `reject`: it
   * never is. The next `poll` or `commit` sends it.
   */
  acknowledge(record: SharedRecord, type: Acknowledgement = 'accept'): void {
    const given = (): string => `${partitionName(record.topic, record.partition)}: ${record.offset}, ${type}`
    this.calls.now({ name: 'acknowledge', given }, () =>
      // The consumer knows the record by its place.
      this.consumer.acknowledge(record as unknown as ShareRecord, type),
    )
  }

  /** Sends the acknowledgements. Rejects with KafkaError when a broker has refused any since the last call. */
  async commit(): Promise<void> {
    await this.inTurn({ name: 'commit' }, this.consumer.commitSync())
    const [first] = this.refused
    this.refused = []
    if (first !== undefined) throw new KafkaError(first.error!, first.definite)
  }

  /** Like `AsyncConsumer.run`. With `shareAcknowledgementMode: 'explicit'` your handler has to acknowledge. */
  async run({ eachMessage }: RecordHandler<SharedRecord>): Promise<void> {
    checkHandler(eachMessage)
    while (!this.watch.isStopping) {
      for (const message of await this.poll(RUN_POLL_MS))
        await eachMessage({ topic: message.topic, partition: message.partition, message })
    }
    // The handler has finished the records of the last poll, which `shutDown` alone would release.
    await this.inTurn({ name: 'commit' }, this.consumer.commitSync(CLOSE_MS))
    await this.shutDown()
  }

  /** Sends the acknowledgements and leaves the group. Other records are released, also those of the last poll. */
  async shutDown(timeoutMs = CLOSE_MS): Promise<void> {
    this.watch.closes()
    await this.inTurn({ name: 'shutDown' }, this.consumer.shutDown(timeoutMs))
  }

  /** Closes at once like a crash: the records are delivered again when their locks expire. */
  close(): void {
    this.watch.closes()
    this.calls.now({ name: 'close' }, () => this.consumer.close())
  }
}
