/** Takes records from a consumer in the two ways of the add-ons: a number at a time, or in a loop (flowing mode). */
import { msToUs } from '../../../../../base/time.ts'
import { call, sleep, waitFor, type Work } from '../machine/threads.ts'
import type { Connection, Outcome } from './connection.ts'
import { ERR, errorOf, type KafkaError } from './errors.ts'
import type { Callback } from './events.ts'
import { errorCodeOf, placeOf, readMessage } from './messages.ts'

export const NOT_CONNECTED = 'KafkaConsumer is not connected'

type Polled =
  | { readonly kind: 'record' | 'end'; readonly value: object }
  | { readonly kind: 'error'; readonly error: KafkaError }
  | { readonly kind: 'timeout' }

/** By default librdkafka stores the offset of the record here, before JavaScript has seen it. */
function* poll(connection: Connection, timeoutMs: number): Work<Polled> {
  const { library, lock } = connection
  const disconnected = (): Polled => ({ kind: 'error', error: errorOf(library, ERR.STATE, NOT_CONNECTED) })
  function* take(): Work<Polled> {
    if (!connection.isConnected) return disconnected()
    const message = yield* call(library.rd.consumer_poll, connection.handle, timeoutMs)
    if (message === 0) return { kind: 'timeout' }
    const polled = polledOf(connection, message)
    if (polled.kind === 'record') traceStore(connection, message)
    yield* call(library.rd.message_destroy, message)
    return polled
  }
  return connection.isConnected ? yield* lock.reading(take()) : disconnected()
}

function traceStore({ library, groupOfPolls: groupId }: Connection, message: number): void {
  if (groupId === undefined || library.host.tracer === undefined) return
  const { topic, partition, offset } = placeOf(library, message)
  library.host.tracer.stores({ groupId, topic, partition, offset: offset + 1, by: 'poll' })
}

function polledOf({ library }: Connection, message: number): Polled {
  const code = errorCodeOf(library, message)
  if (code === 0) return { kind: 'record', value: readMessage(library, message) }
  if (code === ERR.PARTITION_EOF) return { kind: 'end', value: placeOf(library, message) }
  if (code === ERR.TIMED_OUT || code === ERR.TIMED_OUT_QUEUE) return { kind: 'timeout' }
  return { kind: 'error', error: errorOf(library, code) }
}

/** An error after the first record is dropped, as in the add-ons. */
export function* consume(connection: Connection, count: number, timeoutMs: number, waitsOnce: boolean): Work<Outcome> {
  const records: object[] = []
  const ends: object[] = []
  for (let waitMs = timeoutMs; records.length < count;) {
    const polled = yield* poll(connection, waitMs)
    if (polled.kind === 'error' && records.length === 0) return [polled.error]
    if (polled.kind === 'error' || polled.kind === 'timeout') break
    if (polled.kind === 'record') records.push(polled.value)
    else ends.push({ ...polled.value, messageIndex: records.length - 1 })
    if (polled.kind === 'record' ? waitsOnce : records.length > 0) waitMs = 1
  }
  return [null, records, ends]
}

const WARNINGS: readonly number[] = [ERR.UNKNOWN_TOPIC_OR_PART, ERR.TOPIC_AUTHORIZATION_FAILED]

/** Has a thread of its own, which does not wait for JavaScript to handle a record. */
export class ConsumeLoop {
  private readonly connection: Connection
  private readonly callback: Callback
  private readonly release: () => void
  private isStopped = false
  private hasEnded = false
  private error: KafkaError | undefined = undefined

  constructor(connection: Connection, timeoutMs: number, restMs: number, callback: Callback) {
    const { host, threads } = connection.library
    const context = host.context()
    this.connection = connection
    this.callback = (...given) => context(() => callback(...given))
    this.release = host.hold()
    threads.spawn(connection.id, this.run(timeoutMs, restMs))
  }

  /**
   * Records that JavaScript has not got yet are dropped. An error that has ended the loop is reported only now. Both
   * are as in the add-ons.
   */
  stop(): void {
    this.isStopped = true
    this.release()
    if (this.error !== undefined) this.callback(new Error(this.error.message))
  }

  *join(): Work {
    while (!this.hasEnded) yield* waitFor(this)
  }

  private *run(timeoutMs: number, restMs: number): Work {
    while (!this.isStopped && this.connection.isConnected && this.error === undefined) {
      const polled = yield* poll(this.connection, timeoutMs)
      // Without any rest, a timeout of 0 would let no time pass.
      if (polled.kind === 'timeout') yield* sleep(msToUs(Math.max(restMs, timeoutMs === 0 ? 1 : 0)))
      else if (polled.kind === 'record') this.deliver(polled.value, null, null)
      else if (polled.kind !== 'error') this.deliver(null, polled.value, null)
      else if (WARNINGS.includes(polled.error.code)) this.deliver(null, null, polled.error.code)
      else this.error = polled.error
    }
    this.hasEnded = true
    this.connection.library.threads.wake(this)
  }

  private deliver(record: object | null, end: object | null, warning: number | null): void {
    this.connection.library.host.timer(0, () => {
      if (!this.isStopped) this.callback(null, record, end, warning)
    })
  }
}
