/**
 * Tracks MongoDB's cursors and change streams. It replaces the server's cursor ids, resume tokens and event times,
 * which differ between runs, with deterministic values.
 */
import { batchOf } from './commands.ts'
import { bson, type Document, hex } from './documents.ts'
import { failure } from './messages.ts'
import type { Mongod } from './mongod.ts'
import type { Pins } from './repeatable-commands.ts'
import { askWithUpsertIds } from './replacing-upserts.ts'

interface Cursor {
  readonly real: unknown
  readonly ns: string
  readonly isStream: boolean
  /** Whether a `getMore` on this cursor waits for new data. */
  readonly awaits: boolean
  /** Caches an empty response, which stays valid as long as the count of writes is the same. */
  idle?: { readonly response: Document; readonly writes: number } | undefined
}

export class Cursors {
  private readonly mongod: Mongod
  private readonly open = new Map<number, Cursor>()
  /** Maps the resume tokens that clients get to those of the server. */
  private readonly tokens = new Map<string, Document>()
  /** Remembers the token and times of each event, so that they are the same when the event is read again. */
  private readonly events = new Map<string, Document>()
  private count = 0

  constructor(mongod: Mongod) {
    this.mongod = mongod
  }

  awaitsData(command: Document): boolean {
    return this.open.get(Number(command['getMore']))?.awaits === true
  }

  /** Runs a command that may open a cursor. */
  first(command: Document, pins: Pins): Document {
    const stream: Document | undefined = command['pipeline']?.[0]?.$changeStream
    if (stream !== undefined) {
      for (const option of ['startAtOperationTime', 'allChangesForCluster', 'showExpandedEvents'])
        if (stream[option]) pins.refuse(`a change stream with ${option}`, 'watch a collection, and resume by a token')
      for (const option of ['resumeAfter', 'startAfter'].filter(one => stream[one] !== undefined)) {
        stream[option] = this.tokens.get(stream[option]._data)
        if (stream[option] === undefined) return failure(286, 'ChangeStreamHistoryLost', 'resume token not found')
      }
      delete command['readConcern']
      this.mongod.waitForMajority()
    }
    const response = askWithUpsertIds(this.mongod, command, pins)
    const { cursor } = response
    if (cursor === undefined) return response
    const isStream = stream !== undefined
    const own = { real: cursor.id, ns: cursor.ns, isStream, awaits: isStream || command['awaitData'] === true }
    return this.numbered(response, cursor.id.isZero() ? 0 : ++this.count, own, pins)
  }

  /** Runs a `getMore` without waiting for data. `writes` is the number of writes so far. */
  more(command: Document, writes: number, pins: Pins): Document {
    const id = Number(command['getMore'])
    const own = this.open.get(id)
    if (own === undefined) return failure(43, 'CursorNotFound', `cursor id ${id} not found`)
    if (own.idle?.writes === writes) return own.idle.response
    if (own.isStream) this.mongod.waitForMajority()
    const response = this.mongod.ask({ ...command, getMore: own.real, ...(own.awaits && { maxTimeMS: 0 }) })
    this.open.delete(id)
    if (response['cursor'] === undefined) return response
    own.idle = own.awaits && batchOf(response)!.length === 0 ? { response, writes } : undefined
    return this.numbered(response, response['cursor'].id.isZero() ? 0 : id, own, pins)
  }

  /** Kills the given cursors, or by default all of them, as a crash does. */
  kill(ids: readonly unknown[] = [...this.open.keys()]): Document {
    for (const id of ids.map(Number)) {
      const own = this.open.get(id)
      if (own === undefined) continue
      this.open.delete(id)
      const dot = own.ns.indexOf('.')
      this.mongod.ask({ killCursors: own.ns.slice(dot + 1), cursors: [own.real], $db: own.ns.slice(0, dot) })
    }
    return { cursorsKilled: ids, cursorsNotFound: [], cursorsAlive: [], cursorsUnknown: [], ok: 1 }
  }

  private numbered(response: Document, id: number, own: Cursor, { now }: Pins): Document {
    const { cursor } = response
    if (id !== 0) this.open.set(id, own)
    cursor.id = bson().Long.fromNumber(id)
    if (!own.isStream) return response
    for (const event of batchOf(response)!) {
      const key: string = event['_id']._data
      const clusterTime = new (bson().Timestamp)({ t: Math.floor(now.getTime() / 1_000), i: this.events.size + 1 })
      if (!this.events.has(key)) this.events.set(key, { _id: this.token(event['_id']), clusterTime, wallTime: now })
      for (const [field, value] of Object.entries(this.events.get(key)!)) if (field in event) event[field] = value
      for (const field of ['lsid', 'collectionUUID', 'commitTimestamp']) delete event[field]
    }
    cursor.postBatchResumeToken = this.token(cursor.postBatchResumeToken)
    return response
  }

  private token(real: Document): Document {
    const _data = `82F${hex(this.tokens.size + 1, 13).toUpperCase()}`
    this.tokens.set(_data, real)
    return { _data }
  }
}
