/** Implements the class `AdminClient` of the add-ons. node-rdkafka calls only the first three requests. */
import { call, SCRATCH_BYTES, type Work } from '../machine/threads.ts'
import type { CFunction } from '../module/functions.ts'
import {
  type AdminRequest,
  listOption,
  type Option,
  request,
  sendingArray,
  timeoutOption,
  valueOption,
} from './admin-requests.ts'
import * as results from './admin-results.ts'
import { Client, CONNECTION } from './client.ts'
import { Connection, type Outcome } from './connection.ts'
import { check, checkCallback, ERR, errorText, integerOr, isObject, textOf } from './errors.ts'
import type { Library } from './library.ts'
import { OFFSET_INVALID, type Partition, partitionOf, withList } from './partitions.ts'
import { ReadWriteLock } from './thread-pool.ts'

type Fields = Readonly<Record<string, unknown>>

const TIMEOUT_MS = 5_000
const DELETION_TIMEOUT_MS = 60_000
const MATCHES = { matchConsumerGroupStates: 'states', matchConsumerGroupTypes: 'types' } as const

export class AdminClient extends Client {
  readonly #library: Library
  /** It shares the connection of a producer or a consumer. */
  readonly #isDependent: boolean
  /** The add-ons make the requests of one admin client one after the other. */
  readonly #lock: ReadWriteLock

  constructor(library: Library, settings: unknown, existing: unknown) {
    super(existing instanceof Client ? existing[CONNECTION] : new Connection(library, 'admin', settings))
    this.#library = library
    this.#isDependent = existing instanceof Client
    this.#lock = this.#isDependent ? new ReadWriteLock(library.threads) : this[CONNECTION].lock
  }

  override configureCallbacks(adds: unknown, groups: unknown): boolean {
    return this.#isDependent || super.configureCallbacks(adds, groups)
  }

  connect(): number {
    const connection = this[CONNECTION]
    if (this.#isDependent) return connection.isConnected ? 0 : ERR.STATE
    const error = connection.now('connect', connection.open())
    if (error !== undefined || !this.#library.isConfluent) return error?.code ?? 0
    connection.events.activate()
    connection.now('connect', connection.pollInBackground(true))
    return 0
  }

  /** The add-ons block JavaScript until the pending requests have ended. Here a thread waits for them. */
  disconnect(): number {
    const connection = this[CONNECTION]
    if (this.#isDependent) return 0
    connection.events.deactivate()
    this.#library.threads.spawn(connection.id, this.#lock.writing(connection.detach()))
    return 0
  }

  createTopic(topic: Fields, timeoutMs: unknown, done: unknown): null {
    checkCallback(done)
    check(typeof timeoutMs === 'number', "Must provide 'timeout'")
    const library = this.#library
    const { rd, memory } = library
    const sizes = [integerOr(topic['num_partitions'], 0), integerOr(topic['replication_factor'], 0)]
    const created = this.#created(rd.NewTopic_new, textOf(topic['topic']), ...sizes)
    for (const [key, value] of Object.entries(topic['config'] ?? {})) {
      check(typeof value === 'string', 'Config values must all be provided as strings.')
      const code = rd.NewTopic_set_config(created, memory.string(key), memory.string(value))
      check(code === 0, errorText(library, code))
    }
    return this.#request(done, {
      timeoutMs,
      send: sendingArray(library, rd.CreateTopics, [created], rd.NewTopic_destroy),
      read: result => [results.topicErrorOf(library, rd.CreateTopics_result_topics, result, true)],
    })
  }

  deleteTopic(topic: unknown, timeoutMs: unknown, done: unknown): null {
    checkCallback(done)
    check(typeof timeoutMs === 'number' && typeof topic === 'string', "Must provide 'timeout', and 'topicName'")
    const library = this.#library
    const { rd, memory } = library
    return this.#request(done, {
      timeoutMs,
      send: sendingArray(library, rd.DeleteTopics, [rd.DeleteTopic_new(memory.string(topic))], rd.DeleteTopic_destroy),
      read: result => [results.topicErrorOf(library, rd.DeleteTopics_result_topics, result, false)],
    })
  }

  createPartitions(topic: unknown, total: unknown, timeoutMs: unknown, done: unknown): null {
    checkCallback(done)
    const isValid = typeof timeoutMs === 'number' && typeof total === 'number' && typeof topic === 'string'
    check(isValid, "Must provide 'totalPartitions', 'timeout', and 'topicName'")
    const library = this.#library
    const { rd } = library
    const created = this.#created(rd.NewPartitions_new, topic, total)
    return this.#request(done, {
      timeoutMs,
      send: sendingArray(library, rd.CreatePartitions, [created], rd.NewPartitions_destroy),
      read: result => [results.topicErrorOf(library, rd.CreatePartitions_result_topics, result, true)],
    })
  }

  listGroups(given: unknown, done: unknown): null {
    const library = this.#library
    const { rd } = library
    const fields = fieldsOf(given)
    const options = Object.entries(MATCHES).flatMap(([field, kind]) => {
      const values = Array.isArray(fields[field]) ? fields[field].map(Number) : []
      return field in fields ? [listOption(library, rd[`AdminOptions_set_match_consumer_group_${kind}`], values)] : []
    })
    const send: AdminRequest['send'] = (...all) => call(rd.ListConsumerGroups, ...all)
    return this.#query(done, fields, options, send, results.listedGroups)
  }

  describeGroups(groups: unknown, given: unknown, done: unknown): null {
    const { rd } = this.#library
    const send = sendingArray(this.#library, rd.DescribeConsumerGroups, this.#groupsOf(groups))
    return this.#query(done, fieldsOf(given), this.#operationsOption(given), send, results.describedGroups)
  }

  deleteGroups(groups: unknown, given: unknown, done: unknown): null {
    const { rd } = this.#library
    const elements = this.#groupsOf(groups).map(name => rd.DeleteGroup_new(name))
    const send = sendingArray(this.#library, rd.DeleteGroups, elements, rd.DeleteGroup_destroy)
    return this.#query(done, fieldsOf(given), [], send, results.deletedGroups)
  }

  listConsumerGroupOffsets(groups: unknown, given: unknown, done: unknown): null {
    check(Array.isArray(groups), "Must provide an array of 'listGroupOffsets'")
    check(groups.length > 0, "'listGroupOffsets' cannot be empty")
    check(groups.every(isObject), 'Each entry must be an object')
    const library = this.#library
    const { rd, memory } = library
    const elements = groups.map(({ groupId, partitions }) => {
      const listed = Array.isArray(partitions) ? partitionsOf(partitions, () => OFFSET_INVALID) : []
      const create = (list: number) => call(rd.ListConsumerGroupOffsets_new, memory.string(String(groupId)), list)
      const work = withList(library, listed.length > 0 ? listed : undefined, create)
      return this[CONNECTION].now('listConsumerGroupOffsets', work)
    })
    const fields = fieldsOf(given)
    const stable = valueOption(
      library,
      rd.AdminOptions_set_require_stable_offsets,
      fields['requireStableOffsets'] === true,
    )
    const send = sendingArray(library, rd.ListConsumerGroupOffsets, elements, rd.ListConsumerGroupOffsets_destroy)
    return this.#query(done, fields, [stable], send, results.groupOffsets)
  }

  deleteRecords(offsets: unknown, given: unknown, done: unknown): null {
    check(Array.isArray(offsets) && offsets.length > 0, 'Must provide at least one TopicPartitionOffset')
    const library = this.#library
    const { rd } = library
    const partitions = partitionsOf(offsets, offset => integerOr(offset, 0))
    const work = withList(library, partitions, list => call(rd.DeleteRecords_new, list))
    const deletion = this[CONNECTION].now('deleteRecords', work)
    const fields = fieldsOf(given)
    const timeoutMs = integerOr(fields['operation_timeout'], DELETION_TIMEOUT_MS)
    const options = [timeoutOption(library, rd.AdminOptions_set_operation_timeout, timeoutMs)]
    const send = sendingArray(library, rd.DeleteRecords, [deletion], rd.DeleteRecords_destroy)
    return this.#query(done, fields, options, send, results.deletedRecords)
  }

  describeTopics(topics: unknown, given: unknown, done: unknown): null {
    check(Array.isArray(topics), "Must provide an array of 'topicNames'")
    check(topics.length > 0, "'topicNames' cannot be empty")
    const { rd, memory } = this.#library
    const names = topics.map(topic => memory.string(String(topic)))
    function* send(handle: number, options: number, queue: number): Work {
      const array = memory.putInts(names)
      const collection = rd.TopicCollection_of_topic_names(array, names.length)
      yield* call(rd.DescribeTopics, handle, collection, options, queue)
      rd.TopicCollection_destroy(collection)
      memory.free(array)
    }
    return this.#query(done, fieldsOf(given), this.#operationsOption(given), send, results.describedTopics)
  }

  listOffsets(specs: unknown, given: unknown, done: unknown): null {
    check(Array.isArray(specs), "Must provide an array of 'TopicPartitionOffsets'")
    const library = this.#library
    const { rd } = library
    const partitions = partitionsOf(specs, spec => (isObject(spec) ? integerOr(spec['timestamp'], 0) : 0))
    const fields = fieldsOf(given)
    const level = valueOption(library, rd.AdminOptions_set_isolation_level, integerOr(fields['isolationLevel'], 0))
    const send: AdminRequest['send'] = (handle, options, queue) =>
      withList(library, partitions, list => call(rd.ListOffsets, handle, list, options, queue))
    return this.#query(done, fields, [level], send, results.listedOffsets)
  }

  /** Calls a constructor of librdkafka that explains a refusal in a text. */
  #created(create: CFunction, topic: string, ...numbers: readonly number[]): number {
    const { memory, threads } = this.#library
    function* work(): Work<number | string> {
      const at = yield* call(create, memory.string(topic), ...numbers, threads.scratch, SCRATCH_BYTES)
      return at || memory.text(threads.scratch)
    }
    const created = this[CONNECTION].now('new', work())
    if (typeof created === 'string') throw new Error(created)
    return created
  }

  #groupsOf(groups: unknown): number[] {
    check(Array.isArray(groups), 'Must provide group name array')
    check(groups.length > 0, 'Must provide at least one group name')
    return groups.map(group => this.#library.memory.string(String(group)))
  }

  #operationsOption(given: unknown): Option[] {
    const set = this.#library.rd.AdminOptions_set_include_authorized_operations
    return [valueOption(this.#library, set, fieldsOf(given)['includeAuthorizedOperations'] === true)]
  }

  #query(
    done: unknown,
    fields: Fields,
    options: readonly Option[],
    send: AdminRequest['send'],
    read: (library: Library, result: number) => object,
  ): null {
    const library = this.#library
    const timeoutMs = integerOr(fields['timeout'], TIMEOUT_MS)
    return this.#request(done, {
      timeoutMs,
      options: [timeoutOption(library, library.rd.AdminOptions_set_request_timeout, timeoutMs), ...options],
      send,
      read: result => [null, read(library, result)],
    })
  }

  #request(done: unknown, given: AdminRequest): null {
    checkCallback(done)
    const connection = this[CONNECTION]
    const work: Work<Outcome> = connection.connected(handle => request(this.#library, handle, given))
    return connection.onPool(done, this.#lock.writing(work))
  }
}

function fieldsOf(options: unknown): Fields {
  check(isObject(options), 'Must provide options object')
  return options
}

function partitionsOf(given: readonly unknown[], offsetOf: (offset: unknown) => number): Partition[] {
  check(given.every(isObject), 'Failed to convert partitions to list, provide proper object in partitions')
  return (given as readonly Fields[]).map(one => ({ ...partitionOf(one, 0), offset: offsetOf(one['offset']) }))
}
