/**
 * Finds the subject of a finding: the record, and the row of the user's database, that it is about. A built-in check
 * reports the record's id. A user's own check may give only a title, such as "Order 17 was never billed.", so its words
 * are matched against the rows and records of the run.
 */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { reportedIds, userText } from './finding-fields.ts'
import type { TracedEvent, RowWrite } from './observed-events.ts'
import { RECORD_ID } from '../../src/base/names/record-ids.ts'

export interface PartitionOffset {
  readonly partition: string
  readonly offset: number
}

/** Returns whether a poll or a fetch returned the record. */
export const containsRecord = (
  { data }: Pick<TracedEvent<'client-polled'>, 'data'>,
  { partition, offset }: PartitionOffset,
): boolean =>
  data.partitions.some(
    entry =>
      partitionName(entry.topic, entry.partition) === partition &&
      entry.firstOffset <= offset &&
      entry.lastOffset >= offset,
  )

/** The record that a story is about. */
export interface SubjectRecord {
  /** The text that identifies the record in rows, statements and log lines, such as `17`. */
  readonly id: string
  /** The name for use in sentences, such as `record 17` or `the record at offset 4`. */
  readonly name: string
  /** Whether `name` already includes the partition and the offset, as in `record 4 of alerts-0`. */
  readonly isNamedByOffset?: boolean
  /** The key of the row, or null if the finding's title names none. */
  readonly row: string | null
  readonly record: PartitionOffset | null
}

/** Returns undefined if the finding is not about any row or record of the run. */
export function findSubject(
  finding: Finding,
  writes: readonly RowWrite[],
  timeline: Timeline,
): SubjectRecord | undefined {
  const [id] = reportedIds(finding)
  const [listed] = (finding.records ?? []).map(({ key, offset }) => ({ partition: key, offset }))
  if (id !== undefined) {
    const record = listed ?? findRecord(id, '', timeline)
    return record === null ? undefined : { id, name: `record ${id}`, row: null, record }
  }
  const named = subjectInText(userText(finding), finding, writes, timeline)
  // The step that sends a record names it by its id, so the other steps must not name it by its offset.
  const evidenceId = evidenceOf(finding).id
  if (listed && named?.isNamedByOffset && typeof evidenceId === 'string')
    return { id: named.id, name: `record ${evidenceId}`, row: named.row, record: listed }
  if (named !== undefined && !isFieldName(named, timeline)) return { ...named, record: named.record ?? listed ?? null }
  const record = listed ?? named?.record
  return record ? subjectOfRecord(record, timeline) : undefined
}

const textAt = ({ partition, offset }: PartitionOffset, { partitions }: Timeline): string =>
  partitions[partition]?.records[offset] ?? ''

/** In "The bank moved 100 cents", the word `cents` may match a field name in a record, but does not identify it. */
const isFieldName = ({ id, row, record }: SubjectRecord, timeline: Timeline): boolean =>
  row === null && record !== null && !/\d/.test(id) && textAt(record, timeline).includes(`"${id}":`)

/** Returns undefined if the record has no id by which its side effects could be found. */
function subjectOfRecord(record: PartitionOffset, timeline: Timeline): SubjectRecord | undefined {
  const id = RECORD_ID.exec(textAt(record, timeline))?.[0]
  return id === undefined ? undefined : { id, name: `record ${id}`, row: null, record }
}

/** Finds the first word of a user's text that identifies a row or a record. */
function subjectInText(
  text: string,
  { key, offset, records = [] }: Finding,
  writes: readonly RowWrite[],
  timeline: Timeline,
): SubjectRecord | undefined {
  const title = withOffsetNames(text, timeline)
  const rows = [...new Set(writes.map(write => write.key))]
  const findingRecord = key === undefined || offset === undefined ? null : { partition: key, offset }
  const namedRow = rows.filter(row => hasName(title, row)).sort((a, b) => b.length - a.length)[0]
  // The 4 in the row `jobs-0/4` is an offset, so the row does not belong to the record with the id 4.
  const belongsToOtherRecord = (row: string): boolean => {
    const named = records.length === 0 ? null : parsePartitionOffset(row, timeline)
    return named !== null && !records.some(record => record.key === named.partition && record.offset === named.offset)
  }
  const words = wordsOf(title)
  const names = candidateNames(words, title)
  if (namedRow !== undefined) names.unshift(lastPart(namedRow))
  for (const name of names) {
    if (name === '') continue
    const row = namedRow ?? rows.find(rowKey => isRowOf(rowKey, name) && !belongsToOtherRecord(rowKey)) ?? null
    const record =
      findingRecord ??
      parsePartitionOffset(name, timeline) ??
      (/^\d+$/.test(name) && isOffsetOrPartition(name, title)
        ? null
        : findRecord(name, nounBefore(name, words), timeline))
    if (row === null && record === null) continue
    if (findingRecord !== null && !/\d/.test(name))
      return { id: name, name: `the record at offset ${offset}`, row, record }
    const id = spellingIn(text, name)
    return { id, name: `record ${id}`, row, record, ...(id !== name && { isNamedByOffset: true }) }
  }
  return undefined
}

const wordsOf = (title: string): string[] =>
  title
    .replace(COUNT, '')
    .split(SEPARATORS)
    .map(word => word.replace(/^\W+|\W+$/g, ''))

function candidateNames(words: readonly string[], title: string): string[] {
  const ids = [...title.matchAll(ID_IN_JSON)].map(([, id]) => id!)
  // Words with digits come before the others, because most ids contain digits.
  return [...ids, ...words.filter(word => /\d/.test(word)), ...words.filter(word => !/\d/.test(word))]
}

/** Returns the words of a user's text that may identify a record, with the likeliest first. */
export function namesInText(text: string, timeline: Timeline): string[] {
  const title = withOffsetNames(text, timeline)
  return candidateNames(wordsOf(title), title).filter(name => !(/^\d+$/.test(name) && isOffsetOrPartition(name, title)))
}

/** Undoes `withOffsetNames`, so that the story says `4 of alerts-0` as the title does, and not `alerts-0/4`. */
function spellingIn(title: string, name: string): string {
  const end = name.lastIndexOf('/')
  const words = `${name.slice(end + 1)} of ${name.slice(0, end)}`
  return title.includes(words) ? words : name
}

/** Returns whether a row's key ends in the name. The rows `handled/17` and `handled:17` both belong to the id `17`. */
export const isRowOf = (key: string, name: string): boolean =>
  key === name || key.endsWith(`/${name}`) || key.endsWith(`:${name}`)

/** These separate the words of a title, which may show a whole record as JSON: `{"id":17,"key":"k9"}`. */
const SEPARATORS = /[\s{}[\]",]+/
/** Captures the value of a JSON field whose name ends in `id`. */
const ID_IN_JSON = /"\w*id":\s*"?([^\s",}\]]+)/gi

/** Matches counts such as "2 times" and "3 commits were refused", whose numbers are not ids. */
const COUNT = /\b\d+ (?:times|records|rows)\b|\b\d+ \w+s (?=were\b|are\b|have\b)/g

/**
 * Rewrites "Alert 4 of alerts-0" as "Alert alerts-0/4". The number is an offset, since an id would need no partition.
 */
const withOffsetNames = (title: string, { partitions }: Timeline): string =>
  title.replace(/\b(\d+) of ([\w.-]*\w)/g, (words, offset: string, partition: string) =>
    partitions[partition]?.records[Number(offset)] === undefined ? words : `${partition}/${offset}`,
  )

/**
 * Returns whether a number in the title is an offset or a partition, rather than an id. In a title that mentions
 * offsets or partitions, only a number after a noun is an id. In "order 17, at offset 3", 17 is an id and 3 is not.
 */
function isOffsetOrPartition(number: string, title: string): boolean {
  if (!/\b(?:partition|offset)s?\b/i.test(title)) return false
  const [, before, after] = new RegExp(`(\\w+) ${number}\\b(?: (\\w+))?`).exec(title) ?? []
  return before === undefined || WORD_BEFORE_OFFSET.test(before) || /^(?:of|in|to)$/.test(after ?? '')
}

const WORD_BEFORE_OFFSET = /^(?:partitions?|offsets?|from|to|at|of|in|and|or|until|after|before|between|is|was)$/i

/** Parses `orders-0/12` as a partition and an offset. `0/12` is accepted too, if only one topic has such a record. */
export function parsePartitionOffset(name: string, { partitions }: Timeline): PartitionOffset | null {
  const [, prefix, offset] = /^(?:(.+)[/@:])(\d+)$/.exec(name) ?? []
  if (prefix === undefined) return null
  const found = Object.entries(partitions).filter(
    ([partition, { records }]) =>
      !partition.startsWith('__') &&
      (partition === prefix || partition.endsWith(`-${prefix}`)) &&
      records[Number(offset)] !== undefined,
  )
  return found.length === 1 ? { partition: found[0]![0], offset: Number(offset) } : null
}

/** Extracts `17` from `handled/17`, `order:17` or `17`. */
const lastPart = (key: string): string => key.slice(Math.max(key.lastIndexOf('/'), key.lastIndexOf(':')) + 1)

/** Returns the word before the name, such as `order` in "No mail was sent for order 17", or an empty string. */
const nounBefore = (name: string, words: readonly string[]): string =>
  words[words.indexOf(name) - 1]?.toLowerCase() ?? ''

/**
 * Returns the record with the best `matchScore`, or null if none matches. In a tie, the earliest record wins if the
 * name is their id or whole value, as after a repeated send. Any other tie is ambiguous, and gives null. Records of a
 * topic that the title names, such as `orders` for an order, take precedence.
 */
function findRecord(name: string, noun: string, { partitions }: Timeline): PartitionOffset | null {
  let best: PartitionOffset | null = null
  let bestScore = 0
  let isUnique = true
  for (const [partition, { records }] of Object.entries(partitions)) {
    if (partition.startsWith('__')) continue
    const bonus = noun.length > 2 && partition.startsWith(noun) ? TOPIC_BONUS : 0
    // Offsets ascend, so only the first match in this partition can be earlier than the best record so far.
    let hasMatched = false
    for (const [offset, text] of Object.entries(records)) {
      const match = matchScore(text, name)
      const score = match + bonus
      if (match === 0 || score < bestScore) continue
      isUnique = score > bestScore
      const record = { partition, offset: Number(offset) }
      if (best === null || score > bestScore) best = record
      else if (!hasMatched && firstAppendTime(record, partitions) < firstAppendTime(best, partitions)) best = record
      hasMatched = true
      bestScore = score
    }
  }
  const scoreWithoutBonus = bestScore % TOPIC_BONUS
  return isUnique || scoreWithoutBonus >= ID_MATCH ? best : null
}

/** Returns when a broker first stored the record. */
function firstAppendTime({ partition, offset }: PartitionOffset, partitions: Timeline['partitions']): number {
  const batches = Object.values(partitions[partition]!.replicas).flatMap(replica => replica.batches)
  const withRecord = batches.filter(({ firstOffset, lastOffset }) => firstOffset <= offset && lastOffset >= offset)
  return Math.min(...withRecord.map(({ from }) => from))
}

/** The highest result of `matchScore`. */
export const ID_MATCH = 3
/** A long number counts as an id wherever it occurs in the record. */
const LONG_ID = /^\d{7,}$/
/** The bonus for records of a topic that the title names. It exceeds every result of `matchScore`. */
const TOPIC_BONUS = 10

/**
 * Scores how well a name matches a record: 3 for the whole value or an id in it, 2 for the key, 1 for another part of
 * the text, and 0 for no match.
 */
export function matchScore(text: string, name: string): number {
  if (!hasName(text, name)) return 0
  if (LONG_ID.test(name)) return ID_MATCH
  const split = text.indexOf(': ')
  const [key, value] = split < 0 ? ['', text] : [text.slice(0, split), text.slice(split + 2)]
  if (value === name) return ID_MATCH
  const escaped = name.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
  if (new RegExp(`"\\w*id":\\s*"?${escaped}"?\\s*[,}]`, 'i').test(value)) return ID_MATCH
  if (key === name) return 2
  // A short number elsewhere in the record could mean anything.
  return /^\d+$/.test(name) ? 0 : 1
}
