/**
 * Manages the MongoDB collections of one trial for the harness: it takes and restores snapshots, runs migrations and
 * seeds, expires documents in virtual time, and reads documents for the checks.
 */
import { EPOCH_MS, type Millis } from '../../../base/time.ts'
import { textOfBytes } from '../../definition/feeds/encoded-ids.ts'
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import type { SeedStep } from '../../definition/feeds/seeds.ts'
import { idsIn, type SideEffect, sideEffectOfRow } from '../../side-effects.ts'
import { StatementRefused } from '../stores/engine.ts'
import { kindOf } from './commands.ts'
import { bson, type Document, fromUser, isDocument, mapFields, objectIdOf, plain } from './documents.ts'
import { errorOf, nameOf } from './messages.ts'
import { ALL, AT_ONCE, isSystemDatabase, type Mongod } from './mongod.ts'
import { makeRepeatable, type Pins } from './repeatable-commands.ts'
import { askWithUpsertIds } from './replacing-upserts.ts'

/** The database for migrations and seeds that name none. If they fill it, it serves as the service's first database. */
const DEFAULT_DATABASE = 'app'
/** An ObjectId counts as generated during the trial if its timestamp is this close to the trial's start. */
const CLOCK_RANGE_MS = 5 * 365 * 86_400_000
const MAX_BATCH = 1_000

interface Collection {
  readonly database: string
  readonly name: string
  readonly isView: boolean
  readonly options: Document
}

export interface Snapshot {
  readonly collections: readonly (Collection & { readonly indexes: Document[]; readonly documents: Document[] })[]
  /** How many ObjectIds were generated for the migrations. */
  readonly ids: number
}

export class Collections {
  private readonly mongod: Mongod
  /** The time that migrations and seeds see. */
  private readonly startMs: Millis
  /** Maps the database names that clients use to the names in the server. */
  private readonly databases = new Map<string, string>()
  /** Caches the TTL indexes. It is undefined after a change of the schema. */
  private expiring: readonly (Collection & { readonly index: Document })[] | undefined = []
  /** Expired documents still count as side effects. They are keyed by `identityOf`, so a renewed one counts once. */
  private readonly expired = new Map<string, readonly [Collection, Document]>()
  private isDefaultFree = false
  private ids = 0
  private timestamp = { t: 0, i: 0 }

  constructor(mongod: Mongod, startMs = EPOCH_MS) {
    this.startMs = startMs
    this.mongod = mongod
  }

  /** The times and ids for a command that runs at `ms`. */
  pinsAt(ms: number, refuse: Pins['refuse']): Pins {
    return {
      now: new Date(ms),
      newId: () => objectIdOf(ms, ++this.ids),
      newTimestamp: () => this.newTimestamp(ms),
      refuse,
    }
  }

  /** As on a real server, each timestamp is greater than the one before, also within a second. */
  private newTimestamp(ms: number): unknown {
    const { t, i } = this.timestamp
    const second = Math.floor(ms / 1_000)
    this.timestamp = second > t ? { t: second, i: 1 } : { t, i: i + 1 }
    return new (bson().Timestamp)(this.timestamp)
  }

  skipIds(count: number): void {
    this.ids += count
  }

  /** The server's name of a database that a client uses. */
  databaseFor(given: string): string {
    // Connection strings often end in `/admin`, whose data must not stay for the next trial.
    const name = isSystemDatabase(given) ? `own_${given}` : given
    const isFirst = this.isDefaultFree && (name === DEFAULT_DATABASE || !this.databases.has(name))
    if (isFirst) this.isDefaultFree = false
    if (!this.databases.has(name)) this.databases.set(name, isFirst ? DEFAULT_DATABASE : name)
    return this.databases.get(name)!
  }

  schemaChanged(): void {
    this.expiring = undefined
  }

  dropAll(): void {
    const { databases } = this.mongod.call('admin', { listDatabases: 1, nameOnly: true })
    // Drop the collections one by one, because `dropDatabase` waits for a majority commit.
    for (const { database, name } of this.list(databases.map((one: Document) => one['name'])))
      this.mongod.call(database, { drop: name, writeConcern: AT_ONCE })
  }

  snapshot(): Snapshot {
    const collections = this.list().map(one => ({
      ...one,
      indexes: one.isView ? [] : this.indexesOf(one).filter(({ name }) => name !== '_id_'),
      documents: one.isView ? [] : this.find(one, {}),
    }))
    return { collections, ids: this.ids }
  }

  restore({ collections, ids }: Snapshot): void {
    this.ids = ids
    const call = (database: string, command: Document) =>
      this.mongod.call(this.own(database), { ...command, writeConcern: AT_ONCE })
    for (const { database, name, options, indexes, documents } of collections) {
      call(database, { create: name, ...options })
      if (indexes.length > 0) call(database, { createIndexes: name, indexes })
      for (let at = 0; at < documents.length; at += MAX_BATCH)
        call(database, { insert: name, documents: documents.slice(at, at + MAX_BATCH), bypassDocumentValidation: true })
    }
    this.schemaChanged()
  }

  /** Runs a command in Extended JSON, or a list of commands. */
  execute(text: string, step?: SeedStep): void {
    let commands: unknown[]
    try {
      commands = [fromUser(JSON.parse(text))].flat()
    } catch (error) {
      throw new StatementRefused(`text must be commands in Extended JSON (${(error as Error).message})`, step)
    }
    for (const command of commands) {
      if (!isDocument(command) || (kindOf(command) !== 'write' && kindOf(command) !== 'schema'))
        throw new StatementRefused(`${JSON.stringify(command)} is no command that writes or changes the schema`, step)
      const named: string | undefined = command['$db']
      this.write(named ? this.databaseFor(named) : this.homeOf(command[nameOf(command)]), command, step)
    }
  }

  seed(steps: readonly SeedStep[]): void {
    const batches: { readonly step: SeedStep; readonly documents: unknown[] }[] = []
    for (const step of steps) {
      const last = batches.at(-1)?.step
      const isSame = last?.source === step.source && 'table' in last && 'table' in step && last.table === step.table
      if (!isSame) batches.push({ step, documents: [] })
      if ('row' in step) batches.at(-1)!.documents.push(fromUser({ ...step.row }))
    }
    const homes = new Map<string, readonly [string, string]>()
    for (const { step, documents } of batches) {
      if ('sql' in step) this.execute(step.sql, step)
      else {
        if (!homes.has(step.table)) homes.set(step.table, this.locate(step.table))
        const [database, name] = homes.get(step.table)!
        this.write(database, { insert: name, documents }, step)
      }
    }
  }

  query(collection: unknown, filter: unknown = {}): unknown {
    if (typeof collection !== 'string' || !isDocument(filter))
      throw new TypeError('trial.mongodb takes the name of a collection, and a filter')
    const [database, name] = this.locate(collection)
    return plain(this.find({ database, name }, fromUser(filter) as Document))
  }

  effects(): readonly SideEffect[] {
    const all = this.list().filter(({ isView }) => !isView)
    const effectOf = ({ database, name }: Collection, document: Document): SideEffect => {
      const isUnique = all.every(other => other.name !== name || other.database === database)
      return effectOfDocument(isUnique ? name : `${database}.${name}`, document, this.startMs)
    }
    const live = all.flatMap(one => this.find(one, {}).map(document => effectOf(one, document)))
    const kept = new Set(this.expired.size === 0 ? [] : live.map(identityOf))
    return [
      ...live,
      ...[...this.expired.values()].map(one => effectOf(...one)).filter(one => !kept.has(identityOf(one))),
    ]
  }

  /** One pass of the TTL monitor. @returns whether it has deleted anything */
  expire(nowMs: number, isBusy: (namespace: string) => boolean): boolean {
    this.expiring ??= this.list().flatMap(one =>
      (one.isView ? [] : this.indexesOf(one)).flatMap(index =>
        'expireAfterSeconds' in index ? { ...one, index } : [],
      ),
    )
    let hasDeleted = false
    for (const one of this.expiring) {
      const { database, name, index } = one
      const before = new Date(nowMs - 1_000 * Number(index['expireAfterSeconds']))
      const q = { $and: [{ [nameOf(index['key'])]: { $lte: before } }, index['partialFilterExpression'] ?? {}] }
      const documents = isBusy(`${database}.${name}`) ? [] : this.find(one, q)
      if (documents.length === 0) continue
      for (const document of documents)
        this.expired.set(identityOf(effectOfDocument(`${database}.${name}`, document, this.startMs)), [one, document])
      this.mongod.call(database, { delete: name, deletes: [{ q, limit: 0 }], writeConcern: AT_ONCE })
      hasDeleted = true
    }
    return hasDeleted
  }

  /** Notes a database that the harness writes to. */
  private own(database: string): string {
    if (database === DEFAULT_DATABASE && !this.databases.has(database)) this.isDefaultFree = true
    if (!this.databases.has(database)) this.databases.set(database, database)
    return this.databases.get(database)!
  }

  private write(database: string, command: Document, step: SeedStep | undefined): void {
    const refuse = (what: string): never => {
      throw new StatementRefused(`a trial cannot repeat ${what}`, step)
    }
    const pins = this.pinsAt(this.startMs, refuse)
    makeRepeatable(command, pins)
    const whole = { ...command, writeConcern: AT_ONCE, $db: this.own(database) }
    const error = errorOf(askWithUpsertIds(this.mongod, whole, pins))
    if (error !== undefined) throw new StatementRefused(String(error['errmsg']), step)
    this.schemaChanged()
  }

  /** Resolves a collection name such as `orders` or `shop.orders`. */
  private locate(text: string): readonly [database: string, name: string] {
    const dot = text.indexOf('.')
    if (dot < 0 || this.list().some(({ name }) => name === text)) return [this.homeOf(text), text]
    return [this.databaseFor(text.slice(0, dot)), text.slice(dot + 1)]
  }

  private homeOf(collection: unknown): string {
    const all = this.list()
    return (all.find(({ name }) => name === collection) ?? all[0])?.database ?? DEFAULT_DATABASE
  }

  private list(databases: readonly string[] = [...this.databases.values()]): Collection[] {
    return [...new Set(databases)]
      .filter(database => !isSystemDatabase(database))
      .flatMap(database =>
        this.mongod
          .all(database, { listCollections: 1 })
          .map(({ name, type, options }) => ({ database, name, isView: type === 'view', options })),
      )
      .filter(({ name }) => !name.startsWith('system.'))
      .sort((a, b) => (`${a.database}.${a.name}` < `${b.database}.${b.name}` ? -1 : 1))
  }

  private indexesOf({ database, name }: Collection): Document[] {
    return this.mongod.all(database, { listIndexes: name })
  }

  private find({ database, name }: Pick<Collection, 'database' | 'name'>, filter: Document): Document[] {
    return this.mongod.all(database, { find: name, filter, batchSize: ALL })
  }
}

/** Identifies a document by the record ids that it contains, or else by its `_id`. */
const identityOf = ({ sink, text, name }: SideEffect): string => `${sink} ${[...idsIn(text)].join() || name}`

/** Masks generated ObjectIds, whose random digits could be mistaken for the id of a record. */
function withoutGeneratedIds(value: unknown, startMs: Millis): unknown {
  const within = (inner: unknown): unknown => withoutGeneratedIds(inner, startMs)
  if (Array.isArray(value)) return value.map(within)
  if (isDocument(value)) return mapFields(value, within)
  const isGenerated =
    value instanceof bson().ObjectId && Math.abs(value.getTimestamp().getTime() - startMs) < CLOCK_RANGE_MS
  return isGenerated ? 'ObjectId' : value
}

function effectOfDocument(collection: string, document: Document, startMs: Millis): SideEffect {
  const columnsOf = (one: unknown) =>
    mapFields(plain(one) as Document, value =>
      Array.isArray(value) || isDocument(value) ? toJson(value, textOfBytes) : value,
    )
  const place = `collection ${collection}`
  const effect = sideEffectOfRow(place, columnsOf(document))
  const { text } = sideEffectOfRow(place, columnsOf(withoutGeneratedIds(document, startMs)))
  return { ...effect, text, key: ['_id'], name: `document of ${collection} with _id ${effect.row!['_id']}` }
}
