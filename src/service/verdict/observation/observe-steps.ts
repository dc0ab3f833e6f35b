/**
 * Lists the inputs (steps) of a finished run for the checks. For each record it finds the offset in Kafka and the times
 * of delivery, and for each HTTP request the response. It also marks the inputs that a service need not process.
 */
import type { FinishedTrial } from '../../../../workloads/user/scripts/finished-trial.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { selectionOf } from '../../definition/feeds/filtered.ts'
import { isAccepted, routeNames } from '../../hosting/requests/http-messages.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { shownBytes } from '../../definition/feeds/encoded-ids.ts'
import { FIRST_ID, idsIn, idsOfLogged } from '../../side-effects.ts'
import { earlyRequests } from './early-requests.ts'
import type { ObservedStep } from './observation.ts'
import { FIRST_FINAL_ID } from '../../hosting/api/service-api.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import type { FedTopicDefinition } from '../../definition/feeds/definition.ts'
import type { ServiceRecord } from '../../record/service-record.ts'
import { commitTime, deliveryTimes } from '../../record/offsets.ts'

/** Offsets by `topic-partition`. */
type Offsets = ReadonlyMap<string, number>
type Log = FinishedTrial['log']

/** Where the services began to read, and where they stopped. */
export interface ReadPositions {
  /** The first offsets that any program asked for. */
  readonly beginnings: Offsets
  /** The first offsets of the program that began furthest into each partition. */
  readonly latestBeginnings: Offsets
  /** Where groups without a committed offset began. */
  readonly resets: Offsets
  /** The committed offsets of services that are stuck. */
  readonly stuckAt: Offsets | undefined
}

export function observeSteps(
  definition: ResolvedService & SeededDefinition,
  run: ServiceRecord,
  positions: ReadPositions,
): readonly ObservedStep[] {
  const { log, input } = run
  const unchecked = new Set([...input.broken, ...input.unchecked])
  const before = (offsets: Offsets) => idsBefore(offsets, log, id => input.origins.get(id)?.follows !== undefined)
  const byAll = before(positions.beginnings)
  const bySome = before(positions.latestBeginnings)
  const steps = [...recordSteps(definition, run, positions), ...requestSteps(definition, run, before(positions.resets))]
  const all = steps.map((step): ObservedStep => ({
    ...step,
    ...(input.origins.get(step.id) ?? definition.originOf?.(step.source, step.id)),
    kind: step.request === undefined ? input.kinds.get(step.id) : undefined,
    checks: unchecked.has(step.id) ? 'none' : step.checks,
    ...(input.large.has(step.id) && { isLarge: true }),
    repeatedBy: repeaterOf(step, run),
    missedBy: byAll.has(step.id) ? 'all' : bySome.has(step.id) ? 'some' : undefined,
  }))
  const feeds = new Map(definition.feeds.map(feed => [feed.name, feed]))
  return all.map(step => ({
    ...step,
    ...(step.isUnnamed && { missedBy: missedByOffset(step, positions) }),
    ...selectionOf(feeds.get(step.source), step),
  }))
}

function missedByOffset({ record }: ObservedStep, positions: ReadPositions): ObservedStep['missedBy'] {
  const isBefore = (offsets: Offsets): boolean =>
    record !== undefined && record.offset < (offsets.get(partitionName(record.topic, record.partition)) ?? 0)
  return isBefore(positions.beginnings) ? 'all' : isBefore(positions.latestBeginnings) ? 'some' : undefined
}

function repeaterOf(
  { id, record, deliveries }: ObservedStep,
  { input, offsets }: ServiceRecord,
): ObservedStep['repeatedBy'] {
  if (record === undefined) return input.repeatedRequests.has(id) ? 'caller' : undefined
  if (input.repeatedRecords.has(id)) return 'upstream'
  const rewoundAt = offsets.rewoundAt.get(partitionName(record.topic, record.partition)) ?? Infinity
  return deliveries.some(time => time > rewoundAt) ? 'operator' : undefined
}

function recordSteps(
  { feeds }: ResolvedService,
  { history, facts, log, input, offsets }: ServiceRecord,
  { resets, stuckAt }: ReadPositions,
): readonly ObservedStep[] {
  const sent = new Map<number, string>()
  const acknowledged = new Set<number>()
  const aborted = new Set<unknown>()
  for (const { type, f, value, error } of history) {
    if (f !== 'send') continue
    for (const [, topic, id] of value as readonly (readonly [string, string, number | readonly [number, number]])[]) {
      if (error === 'TRANSACTION_ABORTED') aborted.add(id)
      if (typeof id === 'number') sent.set(FIRST_ID + id, topic)
      else if (type === 'ok') acknowledged.add(FIRST_ID + id[1])
    }
  }
  // A fault may abort an input transaction, but a service must skip aborted records only under `abortedRecords`.
  const mayReadAborted = facts.usesTransactions && facts.conditions.abortedRecords === undefined
  const logged = loggedInput(log, new Set(feeds.map(({ name }) => name)))
  return [...new Set([...logged.keys(), ...sent.keys()])].map((id): ObservedStep => {
    const { record, key, headers, timestamp } = logged.get(id) ?? {}
    const source = record?.topic ?? sent.get(id)!
    const feed: Partial<FedTopicDefinition> = feeds.find(({ name }) => name === source) ?? {}
    const { checked = true, times = {} } = feed
    const step = {
      id,
      source,
      isAcknowledged: acknowledged.has(id),
      ...(aborted.has(id - FIRST_ID) && { isAborted: true }),
      checks: checked ? 'all' : 'repeats',
      times,
      sample: loadedSamplesOf(feed)?.sampleOf(id).number,
    } as const
    if (record === undefined)
      return { ...step, deliveries: [], checks: mayReadAborted && !step.isAcknowledged ? 'none' : step.checks }
    const partition = partitionName(record.topic, record.partition)
    const deliveries = deliveryTimes(offsets, partition, record.offset)
    // A group whose offsets have expired begins after the records that it had handled, but has not skipped them.
    const isDone = deliveries.length > 0 && record.offset <= (input.expiredUpTo.get(partition) ?? -1)
    return {
      ...step,
      record,
      key,
      headers,
      timestamp,
      deliveries,
      committedAt: commitTime(offsets, partition, record.offset),
      resetTo: !isDone && record.offset < (resets.get(partition) ?? 0) ? resets.get(partition) : undefined,
      isWaiting: stuckAt !== undefined && record.offset >= (stuckAt.get(partition) ?? 0),
    }
  })
}

/** @param resets by id, the offset to which a group was reset past a record that one service wrote for another */
function requestSteps(
  { requests = [], api }: ResolvedService,
  { history, input }: ServiceRecord,
  resets: ReadonlyMap<number, number>,
): readonly ObservedStep[] {
  const routes = routeNames(requests)
  const invoked = history.filter(({ type, f }) => type === 'invoke' && f === 'request')
  const sentAt = new Map(invoked.map(({ value, time }) => [(value as readonly [string, number])[1], time]))
  const planned = input.requests.filter(({ id }) => id < FIRST_FINAL_ID)
  const early = earlyRequests(input)
  return planned.map(request => {
    const { id, route, key, response } = request
    const { checked = true, times = {} } = (key === undefined && requests[routes.indexOf(route)]) || {}
    return {
      id,
      source: route,
      request,
      isAcknowledged: isAccepted(response?.status),
      checks: checked && api?.operations[route] === undefined ? 'all' : 'none',
      times,
      deliveries: [sentAt.get(id) ?? 0],
      resetTo: resets.get(id),
      ...(early.has(id) && { isTooEarly: true }),
    }
  })
}

function loggedInput(log: Log, fed: ReadonlySet<string>) {
  const records = new Map<number, Pick<ObservedStep, 'record' | 'key' | 'headers' | 'timestamp'>>()
  for (const [name, content] of Object.entries(log)) {
    const dash = name.lastIndexOf('-')
    const topic = name.slice(0, dash)
    const partition = Number(name.slice(dash + 1))
    for (const { id, offset, key, value = null, headers, record } of fed.has(topic) ? content : [])
      if (typeof id === 'number' && !records.has(FIRST_ID + id))
        records.set(FIRST_ID + id, {
          record: { topic, partition, offset, value: distinctText(value, record?.value, FIRST_ID + id) },
          key,
          headers,
          timestamp: record?.timestamp,
        })
  }
  return records
}

/** UTF-8 gives one character for all invalid bytes, so two inputs that differ only in those would look equal. */
const distinctText = (text: string | null, bytes: Uint8Array | null | undefined, id: number): string | null =>
  bytes && text?.includes('\uFFFD') && text === decodeUtf8(bytes) && !idsIn(text).has(id)
    ? shownBytes(bytes, () => false)
    : text

/**
 * Maps each id in a record before these offsets to the offset. The record may be input, or written by a service.
 * @param isLaterStep tells the records that may also contain the id of an earlier step of their entity
 */
function idsBefore(offsets: Offsets, log: Log, isLaterStep: (id: number) => boolean): ReadonlyMap<number, number> {
  const ids = new Map<number, number>()
  for (const [partition, first] of offsets)
    for (const record of log[partition] ?? []) {
      const { id: sent, offset } = record
      const own = typeof sent === 'number' && isLaterStep(FIRST_ID + sent) ? [FIRST_ID + sent] : undefined
      if (offset < first) for (const id of own ?? idsOfLogged(record)) ids.set(id, first)
    }
  return ids
}
