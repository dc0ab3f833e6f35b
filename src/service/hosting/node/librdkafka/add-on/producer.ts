/** Implements the class `Producer` of the add-ons. */
import { ApiKey } from '../../../../../kafka/protocol/api-keys.ts'
import type { QueuedRecord } from '../../../runtime.ts'
import { call, type Work } from '../machine/threads.ts'
import { Client, connect, CONNECTION, disconnect } from './client.ts'
import { Connection, type Outcome } from './connection.ts'
import { check, checkCallback, ERR, errorOf, integerOr, type KafkaError, takeError, withoutFlags } from './errors.ts'
import type { Callback } from './events.ts'
import type { Library } from './library.ts'
import { NO_PARTITION, positionsOf, withList } from './partitions.ts'

interface ProducerRecord extends QueuedRecord {
  readonly partition: number
  readonly timestamp: number
}

const NOT_CONNECTED = { message: '', code: ERR.STATE, isFatal: false, isRetriable: false, isTxnRequiresAbort: false }

export class Producer extends Client {
  #lastOpaque = 0

  constructor(library: Library, settings: unknown, topicSettings: unknown) {
    super(new Connection(library, 'producer', settings, topicSettings))
  }

  connect(done: unknown): null {
    return connect(this[CONNECTION], done, error => error)
  }

  /** Records that have not been sent yet are dropped without a report. */
  disconnect(done: unknown): null {
    checkCallback(done)
    const connection = this[CONNECTION]
    function* close(): Work<number> {
      yield* connection.lock.writing(connection.destroy())
      return 0
    }
    return disconnect(connection, done, close())
  }

  produce(...given: readonly unknown[]): number {
    const connection = this[CONNECTION]
    const record = recordOf(connection.library, given)
    const id = ++this.#lastOpaque
    const code = connection.codeOf('produce', handle => produce(connection.library, handle, record, id))
    if (code !== 0) return code
    connection.events.pending.set(id, { opaque: given[5], onFailure: connection.library.host.tracer?.queues(record) })
    connection.causes(ApiKey.Produce)
    return code
  }

  /** The add-ons store this function, and never give it to librdkafka. */
  setPartitioner(partitioner: unknown): boolean {
    checkCallback(partitioner)
    return true
  }

  poll(): boolean {
    const connection = this[CONNECTION]
    check(connection.isConnected, 'Producer is disconnected')
    connection.now('poll', connection.poll())
    return true
  }

  setPollInBackground(isOn: unknown): object {
    check(typeof isOn === 'boolean', 'Need to specify a boolean for setting or unsetting')
    const connection = this[CONNECTION]
    check(connection.isConnected, 'Client is disconnected')
    connection.now('setPollInBackground', connection.pollInBackground(isOn))
    return errorOf(connection.library, 0)
  }

  flush(timeoutMs: unknown, done: unknown): null {
    checkTimeout(timeoutMs, done)
    const connection = this[CONNECTION]
    const { library } = connection
    const flush = function* (handle: number): Work<Outcome> {
      return connection.outcome(yield* call(library.rd.flush, handle, timeoutMs as number))
    }
    function* work(): Work<Outcome> {
      const [error] = connection.isConnected
        ? yield* connection.locked(flush)
        : [errorOf(library, 0, 'Producer is disconnected')]
      if (error === null) return [null]
      const { message, code } = error as KafkaError
      return [Object.assign(new Error(message), library.isConfluent && { code })]
    }
    return connection.onPool(done, work())
  }

  initTransactions(timeoutMs: unknown, done: unknown): null {
    return this.#withTimeout('init_transactions', timeoutMs, done)
  }

  beginTransaction(done: unknown): null {
    checkCallback(done)
    const connection = this[CONNECTION]
    const { library } = connection
    function* begin(handle: number): Work<Outcome> {
      const error = takeError(library, yield* call(library.rd.begin_transaction, handle))
      return [error === undefined ? null : withoutFlags(error)]
    }
    return connection.onPool(done, connection.connected(begin))
  }

  commitTransaction(timeoutMs: unknown, done: unknown): null {
    this[CONNECTION].causes(ApiKey.EndTxn)
    return this.#withTimeout('commit_transaction', timeoutMs, done)
  }

  abortTransaction(timeoutMs: unknown, done: unknown): null {
    this[CONNECTION].causes(ApiKey.EndTxn)
    return this.#withTimeout('abort_transaction', timeoutMs, done)
  }

  sendOffsetsToTransaction(offsets: unknown, consumer: unknown, timeoutMs: unknown, done: unknown): null {
    const connection = this[CONNECTION]
    const { library } = connection
    const { rd } = library
    const positions = positionsOf(library, offsets)
    check(consumer instanceof Client, 'Kafka consumer must be provided')
    check(typeof timeoutMs === 'number', 'Timeout must be provided')
    checkCallback(done)
    connection.causes(ApiKey.TxnOffsetCommit)
    return this.#inTransaction(done, function* (handle) {
      const { handle: ofConsumer } = consumer[CONNECTION]
      if (ofConsumer === 0) throw new Error('`sendOffsetsToTransaction` has got a consumer that is not connected')
      const group = yield* call(rd.consumer_group_metadata, ofConsumer)
      const send = (list: number) => call(rd.send_offsets_to_transaction, handle, list, group, timeoutMs)
      const error = yield* withList(library, positions, send)
      if (group !== 0) rd.consumer_group_metadata_destroy(group)
      return error
    })
  }

  #withTimeout(
    name: `${'commit' | 'abort'}_transaction` | 'init_transactions',
    timeoutMs: unknown,
    done: unknown,
  ): null {
    checkTimeout(timeoutMs, done)
    return this.#inTransaction(done, handle => call(this[CONNECTION].library.rd[name], handle, timeoutMs as number))
  }

  /** @param work returns a `rd_kafka_error_t` */
  #inTransaction(done: Callback, work: (handle: number) => Work<number>): null {
    const connection = this[CONNECTION]
    function* outcome(): Work<Outcome> {
      if (!connection.isConnected) return [{ ...NOT_CONNECTED }]
      return [takeError(connection.library, yield* work(connection.handle)) ?? null]
    }
    return connection.onPool(done, outcome())
  }
}

function checkTimeout(timeoutMs: unknown, done: unknown): asserts done is Callback {
  check(typeof timeoutMs === 'number' && typeof done === 'function', 'Need to specify a timeout and a callback')
}

const bytesOf = (value: unknown): Uint8Array | undefined =>
  ArrayBuffer.isView(value) ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength) : undefined

/** The add-ons pass a string on as a C string, which ends at its first zero. */
const textBytesOf = (value: unknown): Uint8Array => Buffer.from(String(value).split('\0', 1)[0]!)

function recordOf({ isConfluent }: Library, given: readonly unknown[]): ProducerRecord {
  const [topic, partition, value, key, timestamp, , headers] = given
  check(given.length >= 3, 'Need to specify a topic, partition, and message')
  check(value === null || bytesOf(value) !== undefined, 'Message must be a buffer or null')
  check(typeof (timestamp ?? 0) === 'number', 'Timestamp must be a number')
  return {
    topic: String(topic),
    partition: Math.max(NO_PARTITION, Number(partition ?? NO_PARTITION) | 0),
    value: bytesOf(value) ?? null,
    key: key === null || key === undefined ? null : (bytesOf(key) ?? textBytesOf(key)),
    timestamp: integerOr(timestamp, 0),
    headers: (Array.isArray(headers) ? headers : []).map((header: object) => {
      const [name, content] = Object.entries(header)[0] ?? ['undefined', undefined]
      // node-rdkafka makes a string of every value, even of a buffer.
      if (!isConfluent || typeof content === 'string') return { key: name, value: textBytesOf(content) }
      check(bytesOf(content) !== undefined, 'Header value must be a string or buffer')
      return { key: name, value: bytesOf(content)! }
    }),
  }
}

function* produce({ rd, glue, memory }: Library, handle: number, record: ProducerRecord, opaque: number): Work<number> {
  const { topic, partition, value, key, timestamp } = record
  const headers = rd.headers_new(record.headers.length)
  for (const { key: name, value: content } of record.headers) {
    const nameAt = memory.put(Buffer.from(name))
    const contentAt = memory.put(content)
    rd.header_add(headers, nameAt, -1, contentAt, content.length)
    memory.free(nameAt)
    memory.free(contentAt)
  }
  const valueAt = value ? memory.put(value) : 0
  const keyAt = key ? memory.put(key) : 0
  const given = [partition, valueAt, value?.length ?? 0, keyAt, key?.length ?? 0, timestamp, headers, opaque]
  const code = yield* call(glue.trial_produce, handle, memory.string(topic), ...given)
  memory.free(valueAt)
  memory.free(keyAt)
  // librdkafka owns the headers only after a success.
  if (code !== 0) rd.headers_destroy(headers)
  return code
}
