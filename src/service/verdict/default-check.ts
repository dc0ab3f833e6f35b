/**
 * Judges services without a check of their own: each record that was fed must have left a row, a record or a call that
 * carries its id, once, and in each place that is required (required-places.ts).
 */
import type { History } from '../../history/operation.ts'
import type { FinishedTrial, NamedRecord, UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { withoutHarmlessRepeats } from './call-effects.ts'
import type { ProcessedRecord } from './required-places.ts'
import { type LeftRequest, processedRequests } from './check-requests.ts'
import { FIRST_ID, idsIn, type Trace } from '../traces.ts'

const OWN_CHECK = 'Only a service that drops records on purpose needs a `check` of its own.'
const MAX_NAMED = 4
export const NEW_GROUP = 'skipped-by-new-group'

/** A record of the reference producers, as the final drain found it. */
interface FedRecord {
  readonly topic: string
  readonly partition: string
  readonly offset: number
  /** Such as `orders-0 at offset 3`. */
  readonly name: string
  readonly value: string | null
}

export interface LeftTraces {
  readonly log: FinishedTrial['log']
  readonly history: History
  readonly traces: readonly Trace[]
  /** The HTTP requests that the trial has sent. */
  readonly requests?: readonly LeftRequest[]
  /** By the id of a step, its kind. */
  readonly kinds?: ReadonlyMap<number, string> | undefined
  /** Topics that the reference producers fill. */
  readonly fed: ReadonlySet<string>
  /** Those of them whose records need no side effect. */
  readonly unchecked?: ReadonlySet<string>
  /** Ids of broken records and unchecked steps: they need no side effect, and may have any. */
  readonly broken?: ReadonlySet<number>
  /** By fed topic and place: how many side effects a record has there, if not one. */
  readonly times?: ReadonlyMap<string, Readonly<Record<string, number>>>
  /** For each `topic-partition` the largest offset at which a group without a committed offset has begun to read. */
  readonly resets?: ReadonlyMap<string, number>
  /** Ids of records that have no side effect only because the trial has not waited for it. */
  readonly late?: ReadonlySet<number>
  /** No record of the fed topics expires. */
  readonly isKept: boolean
  /** For each `topic-partition` the first offset that a service has asked for; see `ServiceTraffic.beginnings`. */
  readonly beginnings: ReadonlyMap<string, number>
  /** Topics that the services have written, although `writes` does not name them, so the drain has not read them. */
  readonly undeclared: readonly string[]
  /**
   * Only of services that got stuck: for each `topic-partition` the offset that they have committed. Records from there
   * on still wait in the topic, and are not lost.
   */
  readonly stuckAt?: ReadonlyMap<string, number>
  /** By the id of a record that has left something, the required places that it has not reached. */
  readonly missed?: ReadonlyMap<number, readonly string[]>
}

/** The ids of all records that the reference producers have sent. Other numbers of seven digits are no ids. */
export function sentIds(history: History): ReadonlySet<number> {
  const ids = new Set<number>()
  for (const { type, f, value } of history) {
    if (type !== 'invoke' || f !== 'send') continue
    for (const [, , sent] of value as readonly (readonly [string, string, number])[]) ids.add(FIRST_ID + sent)
  }
  return ids
}

/** For each id its traces, by place. */
function tracesById(
  traces: readonly Trace[],
  sent: ReadonlySet<number>,
): ReadonlyMap<number, ReadonlyMap<string, readonly Trace[]>> {
  const byId = new Map<number, Map<string, Trace[]>>()
  for (const trace of traces) {
    for (const id of idsIn(trace.text)) {
      if (!sent.has(id)) continue
      let places = byId.get(id)
      if (places === undefined) byId.set(id, (places = new Map()))
      const known = places.get(trace.place)
      if (known === undefined) places.set(trace.place, [trace])
      else known.push(trace)
    }
  }
  return byId
}

/** The records that the services had to process: acknowledged, not before their beginning, and not still waiting. */
function owedRecords({
  log,
  history,
  fed,
  beginnings,
  stuckAt,
  unchecked,
  broken,
}: LeftTraces): readonly (readonly [number, FedRecord])[] {
  const acknowledged = acknowledgedIds(history)
  const skipped = idsBefore(beginnings, log)
  return [...fedRecords(log, fed)].filter(([id, { topic, partition, offset }]) => {
    const isWaiting = stuckAt !== undefined && offset >= (stuckAt.get(partition) ?? 0)
    return acknowledged.has(id) && !skipped.has(id) && !isWaiting && !unchecked?.has(topic) && !broken?.has(id)
  })
}

/** The records that the services had to process, with the places that have their ids. */
export function processedRecords(left: LeftTraces): readonly ProcessedRecord[] {
  const found = tracesById(left.traces, sentIds(left.history))
  const records = owedRecords(left).map(([id, { topic }]) => {
    const own = [...(found.get(id) ?? [])]
    const incomplete = own.flatMap(([place, { length }]) => (length < timesOf(left, topic, place) ? [place] : []))
    return { id, topic, kind: left.kinds?.get(id), places: new Set(own.map(([place]) => place)), incomplete }
  })
  return [...records, ...processedRequests(left)]
}

const timesOf = ({ times }: LeftTraces, topic: string | undefined, place: string): number =>
  times?.get(topic ?? '')?.[place] ?? 1

export function* findUnhandled(left: LeftTraces): Iterable<UserFinding> {
  const { log, history, traces, fed, isKept, undeclared, missed, resets, late } = left
  const records = fedRecords(log, fed)
  const acknowledged = acknowledgedIds(history)
  const sent = sentIds(history)
  const places = tracesById(traces, sent)
  const handled = [...records.keys()].filter(id => places.has(id)).length
  const where = [...new Set(traces.map(({ place }) => place))]
  const skipped: UserFinding[] = []
  for (const [id, record] of owedRecords(left)) {
    const { topic, name, value } = record
    const lacking = missed?.get(id)
    if (lacking === undefined && (places.has(id) || late?.has(id) === true)) continue
    const beganAt = resets?.get(record.partition) ?? 0
    if (record.offset < beganAt) skipped.push(skippedByNewGroup(id, record, beganAt))
    else if (lacking !== undefined) yield lostResult(id, record, places.get(id) ?? new Map(), lacking, left)
    else
      yield {
        anomaly: 'never-handled',
        title: `Record ${id} of topic ${topic} was never handled: no row, output record or HTTP call contains its id.`,
        because:
          `Kafka acknowledged it, in ${name}. ${handled} of ${records.size} records had a side effect` +
          `${where.length === 0 ? '' : ` (${listed(where)})`}, but this one had none. ` +
          `${undeclaredNote(undeclared)}${OWN_CHECK}`,
        evidence: { id, record: name, ...namedRecord(record), value },
        records: [namedRecord(record)],
      }
  }
  for (const [id, found] of places) {
    if (left.broken?.has(id) === true) continue
    const record = records.get(id)
    for (const [place, all] of found) {
      const same = withoutHarmlessRepeats(all, found.values())
      const expected = timesOf(left, record?.topic, place)
      if (same.length <= expected) continue
      yield {
        anomaly: 'handled-twice',
        title:
          `Record ${id} was handled ${times(Math.ceil(same.length / expected))}: ${place} has it ` +
          `${times(same.length)}.`,
        because:
          `${record === undefined ? 'It' : `It is the record in ${record.name}, and`} must be there only ` +
          `${times(expected)}.`,
        evidence: {
          id,
          record: record?.name ?? null,
          ...(record && namedRecord(record)),
          place,
          copies: same.map(({ name, text }) => name ?? text),
        },
        records: record === undefined ? [] : [namedRecord(record)],
      }
    }
    if (isKept && record === undefined && !acknowledged.has(id)) yield handledWithoutRecord(id, [...found.keys()])
  }
  // Last, because the first finding names the failure of the trial.
  yield* skipped
}

/** For a trial in which the services owe nothing, because their new groups have begun behind all records. */
export function* findSkipped({ log, history, fed, unchecked, broken, resets }: LeftTraces): Iterable<UserFinding> {
  const acknowledged = acknowledgedIds(history)
  for (const [id, record] of fedRecords(log, fed)) {
    const beganAt = resets?.get(record.partition) ?? 0
    if (acknowledged.has(id) && record.offset < beganAt && !unchecked?.has(record.topic) && !broken?.has(id))
      yield skippedByNewGroup(id, record, beganAt)
  }
}

function skippedByNewGroup(id: number, record: FedRecord, beganAt: number): UserFinding {
  const { topic, partition, name, value } = record
  return {
    anomaly: NEW_GROUP,
    title: `Record ${id} of topic ${topic} was skipped: the group had no committed offset and started after it.`,
    because:
      `It is ${name}. The group had no committed offset for ${partition}, so the service began at offset ` +
      `${beganAt}.`,
    evidence: { id, record: name, ...namedRecord(record), value, beganAt },
    records: [namedRecord(record)],
  }
}

function namedRecord({ topic, partition, offset }: FedRecord) {
  return { topic, partition: Number(partition.slice(topic.length + 1)), offset } satisfies NamedRecord
}

function lostResult(
  id: number,
  record: FedRecord,
  found: ReadonlyMap<string, readonly Trace[]>,
  missed: readonly string[],
  left: LeftTraces,
): UserFinding {
  const { topic, name, value } = record
  const reached = [...found.keys()]
  const short = missed.find(place => found.has(place))
  const lack =
    short === undefined
      ? `it is in ${listed(reached)}, but not in ${listed(missed, ' or ')}`
      : `${short} has it ${times(found.get(short)!.length)}, not ${times(timesOf(left, topic, short))}`
  return {
    anomaly: 'never-handled',
    title: `Record ${id} of topic ${topic} was handled only in part: ${lack}.`,
    because:
      `Kafka acknowledged it, in ${name}. In the baseline run, every ` +
      `${left.kinds?.has(id) ? 'such step' : `record of ${topic}`} reaches ` +
      `${missed.length === 1 ? missed[0] : 'these sinks, or one of them if they exclude each other'}. ${OWN_CHECK}`,
    evidence: { id, record: name, ...namedRecord(record), value, reached, missed },
    records: [namedRecord(record)],
  }
}

/** Kafka may lose records that it has not acknowledged, but no reader must have got them. */
function handledWithoutRecord(id: number, places: readonly string[]): UserFinding {
  return {
    anomaly: 'handled-uncommitted',
    title: `Record ${id} was handled, but it is in no topic.`,
    because:
      `${listed(places)} ${places.length === 1 ? 'has' : 'have'} its id, so the service got a record that was never ` +
      'committed.',
    evidence: { id, places },
  }
}

function fedRecords(log: FinishedTrial['log'], fed: ReadonlySet<string>): ReadonlyMap<number, FedRecord> {
  const records = new Map<number, FedRecord>()
  for (const [partition, content] of Object.entries(log)) {
    const topic = partition.slice(0, partition.lastIndexOf('-'))
    if (!fed.has(topic)) continue
    for (const { id, offset, value } of content)
      if (typeof id === 'number' && !records.has(FIRST_ID + id))
        records.set(FIRST_ID + id, {
          topic,
          partition,
          offset,
          name: `${partition} at offset ${offset}`,
          value: value ?? null,
        })
  }
  return records
}

function acknowledgedIds(history: History): ReadonlySet<number> {
  const ids = new Set<number>()
  for (const { type, f, value } of history) {
    if (type !== 'ok' || f !== 'send') continue
    for (const [, , written] of value as readonly (readonly [string, string, readonly [number, number]])[])
      ids.add(FIRST_ID + written[1])
  }
  return ids
}

/**
 * The ids in records that lie before the first one that any service has asked for. Such a record may also be one that a
 * service has written for another.
 */
function idsBefore(beginnings: ReadonlyMap<string, number>, log: FinishedTrial['log']): ReadonlySet<number> {
  const ids = new Set<number>()
  for (const [partition, beginning] of beginnings)
    for (const { offset, key, value, headers = {} } of log[partition] ?? [])
      if (offset < beginning) for (const id of idsIn([key, value, ...Object.values(headers)].join(' '))) ids.add(id)
  return ids
}

/** Names topics whose records would be traces; ends with a blank. */
export const undeclaredNote = (topics: readonly string[]): string =>
  topics.length === 0
    ? ''
    : `The services also wrote to ${listed(topics)}, which the trial does not check. A final result belongs in ` +
      '`writes`; a topic that a service should read does not, because that would hide its unread records. '

const times = (count: number): string => ['once', 'twice'][count - 1] ?? `${count} times`

function listed(names: readonly string[], between = ', '): string {
  const named = names.slice(0, MAX_NAMED).join(between)
  return names.length > MAX_NAMED ? `${named} and ${names.length - MAX_NAMED} more` : named
}
