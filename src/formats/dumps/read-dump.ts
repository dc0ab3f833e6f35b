/** Reads a whole dump, and keeps the id and the place of each record. Every line is used, counted or refused. */
import { createHash, type Hash } from 'node:crypto'
import { LimitError } from '../../base/files/input-limits.ts'
import { ZERO_BYTES } from '../../base/files/file-text.ts'
import { TrialError } from '../../base/trial-error.ts'
import { count, listed } from '../../base/text/words.ts'
import { dumpEntries, type OtherLines } from './dump-entries.ts'
import { dumpLines } from './dump-lines.ts'
import { type DumpRecord, recordsOf, USE_KCAT_JSON } from './dump-record.ts'
import { IdField, type DumpFile } from './record-id.ts'

interface DumpPartition {
  readonly topic: string | undefined
  /** Undefined: the dump does not tell, so the records may be of several partitions. */
  readonly partition: number | undefined
  /** By offset, or else by line. */
  records: KeptRecord[]
}

export interface KeptRecord {
  /** The number that `IdTable` has given to its id. */
  readonly id: number
  /** See `IdField.contentOf`. It may be absent unless the input repeats the id. */
  content: number | undefined
  /** Its place among all records of the file, from 1. */
  readonly place: number
  readonly of: DumpPartition
  readonly offset: number | undefined
  readonly line: number
}

export interface Dump extends DumpFile {
  readonly partitions: readonly DumpPartition[]
  readonly topics: readonly string[]
  /** The number of records in `partitions`. */
  readonly records: number
  readonly tombstones: number
  /** The first `guess` among its records. */
  readonly guess: string | undefined
  readonly digest: string
  readonly notes: readonly string[]
}

/** The most entries that a `Map` can have. */
const MAX_IDS = 2 ** 24
const RECORDS_BETWEEN_REPORTS = 1 << 16
const ONE_FORMAT = `a dump has only records of one tool; remove other lines, or ${USE_KCAT_JSON}`

/** Numbers the ids of both dumps from 0. */
export class IdTable {
  readonly ids: string[] = []
  private readonly numbers = new Map<string, number>()

  /** @throws TrialError('input') */
  numberOf(id: string): number {
    const known = this.numbers.get(id)
    if (known !== undefined) return known
    if (this.ids.length === MAX_IDS)
      throw new TrialError('input', `the dumps have more than ${MAX_IDS} different ids`, 'check fewer records at once')
    // V8 keeps the whole text from which a string was sliced. Slicing a concatenation copies only the id.
    const copy = ` ${id}`.slice(1)
    this.numbers.set(copy, this.ids.length)
    return this.ids.push(copy) - 1
  }
}

export interface DumpOptions {
  readonly table: IdTable
  /** Whether a tombstone with an id is compared like any other record. */
  readonly keepsTombstones: boolean
  /** Hashing takes long, and only tells apart records with the same id. */
  readonly needsContent: (id: number) => boolean
  readonly report: (records: number) => void
}

/** @throws TrialError('input') */
export function readDump(file: DumpFile, options: DumpOptions): Dump {
  const hash = createHash('sha1')
  let hasZeroBytes: boolean | undefined
  function* lines(): Generator<string> {
    for (const line of dumpLines(file.path, hash)) {
      hasZeroBytes ??= line.includes('\0')
      yield line
    }
  }
  try {
    return dumpOf(file, lines(), hash, options)
  } catch (error) {
    // Keys and values may be binary, so zero bytes alone are no reason to refuse a dump.
    if (hasZeroBytes !== true || !(error instanceof TrialError) || error instanceof LimitError) throw error
    const hint = ['if it is UTF-16, save it as UTF-8', error.hint ?? []].flat().join('; otherwise: ')
    throw new TrialError(error.code, `${error.message}; the file ${ZERO_BYTES}`, hint)
  }
}

function dumpOf(file: DumpFile, lines: Iterable<string>, hash: Hash, options: DumpOptions): Dump {
  const { table, keepsTombstones, needsContent, report } = options
  const { path } = file
  const field = new IdField(file)
  const other: OtherLines = { empty: 0, total: undefined }
  const byName = new Map<string, DumpPartition>()
  let seen = 0
  let tombstones = 0
  let leftOut = 0
  let joined = 0
  let first: DumpRecord | undefined
  let guess: string | undefined
  for (const entry of dumpEntries(lines, path, other))
    for (const record of recordsOf(entry, field.reading)) {
      const { line, format, value } = record
      if (format !== (first ??= record).format) {
        const problem = `line ${line} of '${path}' has another format than line ${first.line}`
        throw new TrialError('input', problem, ONE_FORMAT)
      }
      if (++seen % RECORDS_BETWEEN_REPORTS === 0) report(seen)
      if (value === null) tombstones++
      if (typeof value === 'string' && format === 'columns' && value.includes('\n')) joined++
      const id = value === null && !keepsTombstones ? undefined : field.idOf(record)
      if (id === undefined && value !== null) throw field.missingIn(record)
      if (id === undefined) leftOut++
      else {
        guess ??= record.guess
        const of = partitionOf(record, byName, path)
        const offset = wholeNumberOf(record, 'offset', path)
        const number = table.numberOf(id)
        const content = needsContent(number) ? field.contentOf(record) : undefined
        of.records.push({ id: number, content, place: seen, of, offset, line })
      }
    }
  if (other.total !== undefined && other.total !== seen) {
    const problem = `'${path}' has ${count(seen, 'record')}, but the console consumer has counted ${other.total}`
    throw new TrialError('input', problem, 'dump the topic again; if you have removed records, remove that count too')
  }
  const partitions = [...byName.values()].sort(
    (a, b) => (a.topic ?? '').localeCompare(b.topic ?? '', 'en') || (a.partition ?? 0) - (b.partition ?? 0),
  )
  const repeated = partitions.reduce((sum, partition) => sum + orderByOffset(partition, path), 0)
  const topics = [...new Set(partitions.flatMap(({ topic }) => topic ?? []))]
  const notes = [
    leftOut > 0 && `${count(leftOut, 'tombstone')} without an id to compare`,
    repeated > 0 && `${count(repeated, 'record')} printed again with the same offset, and counted once`,
    joined > 0 && `${count(joined, 'value')} of several lines, and not in JSON`,
    other.empty > 0 && first?.format === 'values' && `${count(other.empty, 'empty line')}, as kcat prints tombstones`,
    topics.length > 1 && `the topics ${listed(topics)}, which count together`,
  ].flatMap(what => (what === false ? [] : `'${path}' has ${what}.`))
  const records = seen - leftOut - repeated
  return { ...file, partitions, topics, records, tombstones, guess, digest: hash.digest('hex'), notes }
}

/** Reads the file again if it has such records, and adds their `content`. @throws TrialError('input') */
export function addContents(dump: Dump, needsContent: DumpOptions['needsContent']): void {
  const { path, partitions, digest } = dump
  const wanted = partitions.flatMap(({ records }) => records.filter(({ id }) => needsContent(id)))
  if (wanted.length === 0) return
  wanted.sort((a, b) => b.place - a.place)
  const field = new IdField(dump)
  const hash = createHash('sha1')
  let seen = 0
  for (const entry of dumpEntries(dumpLines(path, hash), path, { empty: 0, total: undefined }))
    for (const record of recordsOf(entry, field.reading))
      if (++seen === wanted.at(-1)?.place) wanted.pop()!.content = field.contentOf(record)
  if (hash.digest('hex') !== digest)
    throw new TrialError('input', `the dump '${path}' has changed while it was read`, 'wait until the dump is complete')
}

function partitionOf(record: DumpRecord, byName: Map<string, DumpPartition>, path: string): DumpPartition {
  const topic = typeof record.topic === 'string' && record.topic !== '' ? record.topic : undefined
  const partition = wholeNumberOf(record, 'partition', path)
  const name = `${partition} ${topic ?? ''}`
  return byName.get(name) ?? byName.set(name, { topic, partition, records: [] }).get(name)!
}

function wholeNumberOf(record: DumpRecord, name: 'partition' | 'offset', path: string): number | undefined {
  const given = record[name]
  if (given === undefined || given === null) return undefined
  const number = typeof given === 'string' && /^\d+$/.test(given) ? Number(given) : given
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number
  throw new TrialError('input', `the ${name} in line ${record.line} of '${path}' is no whole number`, ONE_FORMAT)
}

/** A consumer that starts again prints records twice, which is no fault of the pipeline. @returns their number */
function orderByOffset(of: DumpPartition, path: string): number {
  const { records, topic, partition } = of
  if (partition === undefined || records.some(({ offset }) => offset === undefined)) return 0
  of.records = records
    .sort((a, b) => a.offset! - b.offset!)
    .filter(({ id, offset, line }, at) => {
      const before = at === 0 ? undefined : records[at - 1]!
      if (before === undefined || before.offset !== offset) return true
      // Without the name of the topic, they may be the records of two topics.
      if (before.id === id && topic !== undefined) return false
      throw new TrialError(
        'input',
        `lines ${before.line} and ${line} of '${path}' both have offset ${offset} of partition ${partition}`,
        'dump the topic again into an empty file; for several topics use `kcat -C -J -e`, which names them',
      )
    })
  return records.length - of.records.length
}
