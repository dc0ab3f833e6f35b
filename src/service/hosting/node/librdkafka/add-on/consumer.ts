/** Implements the class `KafkaConsumer` of the add-ons. */
import { call, type Work } from '../machine/threads.ts'
import type { CFunction } from '../module/functions.ts'
import { checkPartition, Client, connect, CONNECTION, disconnect, listQuery, orThrow, watermarksOf } from './client.ts'
import { Connection, type Outcome } from './connection.ts'
import { consume, ConsumeLoop, NOT_CONNECTED } from './consuming.ts'
import { check, checkCallback, ERR, errorOf, errorText, integerOr, isObject, takeError, textOf } from './errors.ts'
import type { Callback } from './events.ts'
import type { Library } from './library.ts'
import {
  NO_PARTITION,
  OFFSET_INVALID,
  type Partition,
  partitionOf,
  positionOf,
  positionsOf,
  readList,
  resultsOf,
  withList,
} from './partitions.ts'
import type { Settings } from './settings.ts'

const DISCONNECTED = 'KafkaConsumer is disconnected'
const SHORTEST_SEEK_MS = 10

export class KafkaConsumer extends Client {
  readonly #connection: Connection
  readonly #library: Library
  readonly #groupId: string
  #isSubscribed = false
  #loop: ConsumeLoop | undefined = undefined

  constructor(library: Library, settings: unknown, topicSettings: unknown) {
    super(new Connection(library, 'consumer', settings, topicSettings))
    this.#connection = this[CONNECTION]
    this.#library = library
    this.#groupId = textOf((settings as Settings)['group.id'])
    library.host.observer?.createsConsumer(this.#groupId)
  }

  connect(done: unknown): null {
    return connect(this.#connection, done, ({ message }) => new Error(message))
  }

  disconnect(done: unknown): null {
    checkCallback(done)
    const connection = this.#connection
    const loop = this.#loop
    this.#loop = undefined
    loop?.stop()
    // The add-ons block JavaScript until the loop has ended, so none of it runs while the consumer is still connected.
    if (loop !== undefined) connection.isClosing = true
    function* leave(): Work<number> {
      const { handle, library } = connection
      const code = handle === 0 ? 0 : yield* call(library.rd.consumer_close, handle)
      yield* connection.destroy()
      return code
    }
    function* close(): Work<number> {
      connection.isClosing = true
      if (loop !== undefined) yield* loop.join()
      const code = yield* connection.lock.writing(leave())
      connection.isClosing = false
      return code
    }
    return disconnect(connection, done, close())
  }

  subscribe(topics: unknown): number {
    check(Array.isArray(topics), 'First parameter must be an array')
    const names = topics.map(topic => (topic instanceof RegExp ? topic.source : String(topic)))
    const partitions = names.map(topic => ({ topic, partition: NO_PARTITION, offset: OFFSET_INVALID }))
    const code = this.#withList('subscribe', this.#library.rd.subscribe, partitions)
    this.#isSubscribed ||= code === 0
    return code
  }

  unsubscribe(): number {
    if (!this.#connection.isConnected || !this.#isSubscribed) return 0
    this.#connection.codeOf('unsubscribe', handle => call(this.#library.rd.unsubscribe, handle))
    this.#isSubscribed = false
    return 0
  }

  subscription(): unknown {
    const library = this.#library
    return this.#queried('subscription', library.rd.subscription, list => readList(library, list).map(one => one.topic))
  }

  assignments(): unknown {
    return this.#queried('assignments', this.#library.rd.assignment, list => resultsOf(this.#library, list))
  }

  assignmentLost(): boolean {
    const { handle } = this.#connection
    return handle !== 0 && this.#connection.now('assignmentLost', call(this.#library.rd.assignment_lost, handle)) !== 0
  }

  rebalanceProtocol(): string {
    const { rd, memory } = this.#library
    const { isConnected, handle } = this.#connection
    if (!isConnected) return 'NONE'
    return memory.text(this.#connection.now('rebalanceProtocol', call(rd.rebalance_protocol, handle)))
  }

  assign(partitions: unknown): boolean {
    const code = this.#withList('assign', this.#library.rd.assign, assignedOf(partitions))
    check(code === 0, errorText(this.#library, code))
    return true
  }

  unassign(): boolean {
    const { handle } = this.#connection
    check(handle !== 0, DISCONNECTED)
    const code = this.#connection.now('unassign', call(this.#library.rd.assign, handle, 0))
    check(code === 0, errorText(this.#library, code))
    return true
  }

  incrementalAssign(partitions: unknown): boolean {
    const assigned = assignedOf(partitions)
    if (!this.#connection.isConnected) throw errorOf(this.#library, ERR.STATE, DISCONNECTED)
    return this.#changeAssignment('incrementalAssign', this.#library.rd.incremental_assign, assigned)
  }

  incrementalUnassign(partitions: unknown): boolean {
    return this.#changeAssignment('incrementalUnassign', this.#library.rd.incremental_unassign, assignedOf(partitions))
  }

  /** Only Confluent's client gives `waitsOnce`, and only since its version 1.1. */
  consume(timeoutMs: unknown, count: unknown, ...rest: readonly unknown[]): null {
    const done = rest.at(-1)
    check(typeof count === 'number', 'Need to specify a callback')
    checkCallback(done)
    const waitsOnce = rest[0] === true
    return this.#connection.onPool(done, consume(this.#connection, count >>> 0, Number(timeoutMs) | 0, waitsOnce))
  }

  consumeLoop(timeoutMs: unknown, restMs: unknown, callback: unknown): null {
    check(typeof timeoutMs === 'number', 'Need to specify a timeout')
    check(typeof restMs === 'number', 'Need to specify a sleep delay')
    checkCallback(callback)
    check(this.#loop === undefined, 'Consume was already called')
    check(this.#connection.isConnected, 'Connect must be called before consume')
    this.#loop = new ConsumeLoop(this.#connection, timeoutMs | 0, restMs | 0, callback)
    return null
  }

  commit(offsets: unknown): number {
    return this.#withList('commit', this.#library.rd.commit, this.#toCommit(offsets), 1)
  }

  commitSync(offsets: unknown): number {
    return this.#withList('commitSync', this.#library.rd.commit, this.#toCommit(offsets), 0)
  }

  /** As in the add-on, this commit is asynchronous, so the callback does not wait for the broker. */
  commitCb(offsets: unknown, done: unknown): null {
    const connection = this.#connection
    const library = this.#library
    check(connection.isConnected, DISCONNECTED)
    const problem = 'First argument should be an array or null and second one a callback'
    check(offsets === null || Array.isArray(offsets), problem)
    checkCallback(done, problem)
    const positions = this.#toCommit(offsets)
    function* commit(handle: number): Work<Outcome> {
      return connection.outcome(yield* withList(library, positions, list => call(library.rd.commit, handle, list, 1)))
    }
    return connection.onPool(done, connection.connected(commit, positions ? undefined : NOT_CONNECTED))
  }

  committed(partitions: unknown, timeoutMs: unknown, done: Callback): null {
    const connection = this.#connection
    const query = listQuery(connection, this.#library.rd.committed, positionsOf(this.#library, partitions), timeoutMs)
    return connection.onPool(done, connection.connected(query, NOT_CONNECTED))
  }

  position(partitions: unknown): unknown {
    const library = this.#library
    const positions = positionsOf(library, partitions)
    const { isConnected, handle } = this.#connection
    function* query(list: number): Work<unknown> {
      return (yield* call(library.rd.position, handle, list)) || resultsOf(library, list)
    }
    return isConnected ? this.#connection.now('position', withList(library, positions, query)) : ERR.STATE
  }

  seek(given: unknown, timeout: unknown, done: unknown): null {
    check(isObject(given), 'Topic partition must be an object')
    check(typeof timeout === 'number' || timeout === null, 'Timeout must be a number.')
    checkCallback(done, 'Callback must be a function')
    const connection = this.#connection
    const { rd, memory } = this.#library
    const { topic, partition, offset } = positionOf(this.#library, given)
    const timeoutMs = Math.max(SHORTEST_SEEK_MS, Number(timeout) | 0)
    this.#library.host.observer?.controlsFetch({
      call: 'seek',
      groupId: this.#groupId,
      topic,
      partitions: [partition],
      offset,
    })
    function* seek(handle: number): Work<Outcome> {
      const ofTopic = yield* call(rd.topic_new, handle, memory.string(topic), 0)
      if (ofTopic === 0) return connection.outcome(rd.last_error())
      const code = yield* call(rd.seek, ofTopic, partition, BigInt(offset), timeoutMs)
      yield* call(rd.topic_destroy, ofTopic)
      return connection.outcome(code)
    }
    return connection.onPool(done, connection.connected(seek, NOT_CONNECTED))
  }

  offsetsStore(offsets: unknown): number {
    return this.#store(this.#positionsIn(offsets))
  }

  offsetsStoreSingle(topic: unknown, ...numbers: readonly unknown[]): number {
    check(numbers.length >= 3, 'Must provide topic, partition, offset and leaderEpoch')
    const [partition, offset, leaderEpoch] = numbers.map(one => integerOr(Number(one), 0)) as [number, number, number]
    return this.#store([{ topic: String(topic), partition, offset, leaderEpoch }])
  }

  pause(partitions: unknown): number {
    return this.#control('pause', this.#positionsIn(partitions))
  }

  resume(partitions: unknown): number {
    return this.#control('resume', this.#positionsIn(partitions))
  }

  getWatermarkOffsets(topic: unknown, partition: unknown): unknown {
    checkPartition(topic, partition)
    const connection = this.#connection
    const { rd, memory, threads } = this.#library
    const query = function* (): Work<unknown> {
      const given = [memory.string(topic), partition as number, threads.scratch, threads.scratch + 8]
      return (yield* call(rd.get_watermark_offsets, connection.handle, ...given)) || watermarksOf(connection)
    }
    return connection.isConnected ? connection.now('getWatermarkOffsets', query()) : ERR.STATE
  }

  #control(method: 'pause' | 'resume', partitions: readonly Partition[]): number {
    const { rd, host } = this.#library
    const code = this.#withList(method, rd[`${method}_partitions`], partitions)
    for (const { topic, partition } of code === 0 ? partitions : [])
      host.observer?.controlsFetch({ call: method, groupId: this.#groupId, topic, partitions: [partition] })
    return code
  }

  #positionsIn(given: unknown): Partition[] {
    check(Array.isArray(given), 'Topic partition must be an array of objects')
    return positionsOf(this.#library, given)
  }

  /** Returns undefined for the stored offsets. */
  #toCommit(offsets: unknown): readonly Partition[] | undefined {
    check(this.#connection.isConnected, DISCONNECTED)
    this.#connection.events.causes.noteCommit(this.#library.host.context(), isObject(offsets))
    this.#library.host.observer?.commits(this.#groupId)
    if (offsets === null || offsets === undefined) return void this.#library.host.tracer?.commitsStored(this.#groupId)
    check(isObject(offsets), 'First parameter must be an object or an array')
    return positionsOf(this.#library, [offsets].flat())
  }

  #store(positions: readonly Partition[]): number {
    if (!this.#isSubscribed) return ERR.STATE
    const library = this.#library
    const groupId = this.#groupId
    function* store(handle: number, list: number): Work<number> {
      const code = yield* call(library.rd.offsets_store, handle, list)
      // The call succeeds if it could store any of the offsets.
      for (const { topic, partition, offset, code: ofPartition } of code === 0 ? readList(library, list) : [])
        if (ofPartition === 0) library.host.tracer?.stores({ groupId, topic, partition, offset, by: 'call' })
      return code
    }
    return this.#connection.codeOf('offsetsStore', handle => withList(library, positions, list => store(handle, list)))
  }

  /** Returns the error code of a function that takes the handle and a list. */
  #withList(method: string, code: CFunction, partitions: readonly Partition[] | undefined, ...more: number[]): number {
    return this.#connection.codeOf(method, handle =>
      withList(this.#library, partitions, list => call(code, handle, list, ...more)),
    )
  }

  /** Returns an error code, or what `read` makes of the list that the function returns. */
  #queried(method: string, query: CFunction, read: (list: number) => unknown): unknown {
    const { rd, memory, threads } = this.#library
    const { isConnected, handle } = this.#connection
    function* work(): Work<unknown> {
      const code = yield* call(query, handle, threads.scratch)
      if (code !== 0) return code
      const list = memory.int(threads.scratch)
      const result = read(list)
      yield* call(rd.topic_partition_list_destroy, list)
      return result
    }
    return isConnected ? this.#connection.now(method, work()) : ERR.STATE
  }

  #changeAssignment(method: string, change: CFunction, partitions: readonly Partition[]): boolean {
    const library = this.#library
    function* work(handle: number) {
      return takeError(library, yield* withList(library, partitions, list => call(change, handle, list)))
    }
    orThrow(this.#connection, method, work, this.#connection.handle !== 0)
    return true
  }
}

function assignedOf(given: unknown): Partition[] {
  check(Array.isArray(given), 'Need to specify an array of partitions')
  check(given.every(isObject), 'Must pass topic-partition objects')
  return given
    .map(one => partitionOf(one, OFFSET_INVALID))
    .filter(({ topic }) => topic !== '')
    .map(one => ({ ...one, partition: Math.max(NO_PARTITION, one.partition) }))
}
