/**
 * Holds one `rd_kafka_t` for a producer, consumer or admin client, and makes its calls as the add-ons do: at once on the
 * thread of JavaScript, or on the thread pool with a callback.
 */
import { call, SCRATCH_BYTES, type Work } from '../machine/threads.ts'
import { check, ERR, errorOf, isObject, type KafkaError, takeError, withoutFlags } from './errors.ts'
import { type Callback, Events } from './events.ts'
import type { Library } from './library.ts'
import { entriesOf, newConf, settingOf } from './settings.ts'
import { ReadWriteLock } from './thread-pool.ts'

export type Role = 'producer' | 'consumer' | 'admin'
/** The arguments of a callback. */
export type Outcome = readonly unknown[]

const PRODUCER = 0
const CONSUMER = 1
const NO_CONSUMER_CLOSE = 8
/** node-rdkafka gives this expiry to every token. */
const DISTANT_MS = 92_233_720_368_547

export class Connection {
  readonly library: Library
  readonly events: Events
  readonly id: number
  /** Calls that wait hold it for reading, so a disconnect comes after them. */
  readonly lock: ReadWriteLock
  /** Is 0 without a connection. */
  handle = 0
  /** A consumer counts as disconnected while it leaves its group, but may still give up its partitions. */
  isClosing = false
  /** A token that node-rdkafka has got before the connection. */
  firstToken: string | undefined = undefined
  /** The consumer's group, if each poll stores the offset of its record. */
  groupOfPolls: string | undefined = undefined
  private readonly role: Role
  private readonly conf: number
  private pollsInBackground = false

  constructor(library: Library, role: Role, settings: unknown, topicSettings?: unknown) {
    check(isObject(settings), 'Global configuration data must be specified')
    this.library = library
    this.role = role
    this.events = new Events(library.host)
    this.id = library.clients.push(this.events)
    this.lock = new ReadWriteLock(library.threads)
    const ofTopics = isObject(topicSettings) ? entriesOf(topicSettings) : undefined
    const conf = this.now('new', newConf(library, entriesOf(settings), ofTopics))
    if (typeof conf === 'string') throw new Error(conf)
    this.conf = conf
    if (role !== 'admin') library.host.tracer?.createsClient()
  }

  get isConnected(): boolean {
    return this.handle !== 0 && !this.isClosing
  }

  now<T>(method: string, work: Work<T>): T {
    return this.library.threads.runNow(this.id, method, work)
  }

  /** Returns the error code of a call on the thread of JavaScript. */
  codeOf(method: string, work: (handle: number) => Work<number>): number {
    return this.isConnected ? this.now(method, work(this.handle)) : ERR.STATE
  }

  onPool(done: Callback, work: Work<Outcome>): null {
    this.library.pool.run(this.id, work, outcome => done(...outcome))
    return null
  }

  /** Does the work if the client is connected when a thread begins it. */
  *connected(work: (handle: number) => Work<Outcome>, message?: string): Work<Outcome> {
    return this.isConnected ? yield* work(this.handle) : [errorOf(this.library, ERR.STATE, message)]
  }

  /** As `connected`, and no disconnect can begin meanwhile. */
  locked(work: (handle: number) => Work<Outcome>): Work<Outcome> {
    return this.connected(() => this.lock.reading(this.connected(work)))
  }

  /** Returns the error, or else the result. */
  outcome(code: number, result?: () => unknown): Outcome {
    return code !== 0 ? [errorOf(this.library, code)] : result === undefined ? [null] : [null, result()]
  }

  /** The next request with this API key is shown as the work of the line that is running. */
  causes(apiKey: number): void {
    this.events.causes.note(apiKey, this.library.host.context())
  }

  *open(): Work<KafkaError | undefined> {
    if (this.isConnected) return undefined
    const { library, events, role } = this
    const { rd, glue, memory, threads, isConfluent } = library
    const groupId = yield* settingOf(library, this.conf, 'group.id')
    if (role === 'consumer' && groupId === '') return errorOf(library, ERR.STATE, '"group.id" must be configured')
    if ((yield* settingOf(library, this.conf, 'enable.auto.offset.store')) === 'true') this.groupOfPolls = groupId
    events.causes.commitsByItself = (yield* settingOf(library, this.conf, 'enable.auto.commit')) === 'true'
    const conf = yield* call(rd.conf_dup, this.conf)
    const callbacks = (['rebalance_cb', 'offset_commit_cb', 'oauthbearer_token_refresh_cb'] as const).map(name =>
      Number(events.has(name)),
    )
    glue.trial_set_callbacks(conf, this.id, Number(role === 'producer'), ...callbacks)
    const refreshesTokens = isConfluent && (yield* settingOf(library, conf, 'sasl.mechanisms')) === 'OAUTHBEARER'
    if (refreshesTokens) rd.conf_enable_sasl_queue(conf, 1)
    const handle = yield* call(rd.new, role === 'consumer' ? CONSUMER : PRODUCER, conf, threads.scratch, SCRATCH_BYTES)
    if (handle === 0) return errorOf(library, ERR.STATE, memory.text(threads.scratch))
    this.handle = handle
    events.name = memory.text(rd.name(handle))
    if (role === 'consumer') yield* call(rd.poll_set_consumer, handle)
    if (role === 'consumer' && isConfluent) yield* call(glue.trial_watch_queue, handle, this.id)
    const error = refreshesTokens && takeError(library, yield* call(rd.sasl_background_callbacks_enable, handle))
    if (error) return withoutFlags(error)
    const token = this.firstToken
    this.firstToken = undefined
    return token === undefined ? undefined : yield* this.setToken(token)
  }

  /** Disconnects the client at once, and returns the work that ends its threads. */
  detach(): Work<unknown> {
    const { handle, library, role } = this
    this.handle = 0
    this.pollsInBackground = false
    return (function* () {
      if (handle !== 0) yield* call(library.rd.destroy_flags, handle, role === 'consumer' ? NO_CONSUMER_CLOSE : 0)
    })()
  }

  *destroy(): Work {
    yield* this.detach()
  }

  *setToken(
    token: string,
    expiryMs = DISTANT_MS,
    principal = '',
    extensions: readonly string[] = [],
  ): Work<KafkaError | undefined> {
    const { rd, memory, threads } = this.library
    const texts = [token, principal, ...extensions].map(text => memory.put(Buffer.from(text)))
    const list = memory.putInts(texts.slice(2))
    const given = [texts[0]!, BigInt(expiryMs), texts[1]!, list, extensions.length]
    const code = yield* call(rd.oauthbearer_set_token, this.handle, ...given, threads.scratch, SCRATCH_BYTES)
    for (const at of [list, ...texts]) memory.free(at)
    return code === 0 ? undefined : errorOf(this.library, code, memory.text(threads.scratch))
  }

  /** Serves the callbacks that are due, unless a thread of librdkafka does that. */
  *poll(): Work {
    if (!this.pollsInBackground) yield* call(this.library.rd.poll, this.handle, 0)
  }

  *pollInBackground(isOn: boolean): Work {
    if (isOn === this.pollsInBackground) return
    this.pollsInBackground = isOn
    const { rd } = this.library
    const main = yield* call(rd.queue_get_main, this.handle)
    const background = isOn ? yield* call(rd.queue_get_background, this.handle) : 0
    yield* call(rd.queue_forward, main, background)
    for (const queue of [main, background]) if (queue !== 0) yield* call(rd.queue_destroy, queue)
  }
}
