/**
 * Follows the recorded effects backward from a finding: from a wrong result to the responses that gave it, to the
 * requests that wrote their records or rows, and to the operations or inputs that made those requests.
 */
import type { Json } from '../../src/history/operation.ts'
import { commitAfter } from '../story/service/service-commits.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { type EventOfProcess, isSameProcess } from '../story/observed-events.ts'
import { type Effect, effectsOf, isAcknowledged, isOfSession, isRequest, isWrite, mayHaveWritten } from './effects.ts'
import { appendedBy, isMistakenForDuplicate } from './sends.ts'
import { isDirect, type Origin, type TrailLink, type Trail } from './trails.ts'

/** What a finding is about. */
export interface FindingQuestion {
  /** The trails of all operations or inputs of the run. */
  readonly trails: readonly Trail[]
  /** Those that the finding names. */
  readonly named: readonly Trail[]
  /** The operations whose results are wrong, or that do not succeed. The finding reports the last one. */
  readonly readers: readonly Trail[]
  /** The other origins whose data these results have, or should have. The most likely ones come last. */
  readonly writers: readonly Trail[]
  /** The element, message or id that the finding names. */
  readonly value?: Json
  /** Whether the finding is that an operation never ends or keeps failing. */
  readonly isStall: boolean
  /** For the inputs of a service, whether this part of a trail leads to the finding. */
  isRelevant?(link: TrailLink, trail: Trail): boolean
  /** Further effects that the finding leads to, such as the writes of other inputs to a wrong row. */
  readonly others?: readonly Effect[]
}

/** A link of the chain. `trail` is undefined for a request that no operation or input has made. */
interface ChosenLink extends TrailLink {
  readonly trail: Trail | undefined
}

export interface EffectChain extends FindingQuestion {
  /** The origins that the story shows. */
  readonly shown: readonly Trail[]
  /** In chronological order. An effect has one link for each trail that it is part of. */
  readonly links: readonly ChosenLink[]
}

/** A shrunk plan seldom has more operations. In a longer history, only a cause can tell which of them matter. */
const MAX_OPERATIONS = 4

/** @param writers the origins to follow, if a cause has shown which of them matter */
export function chainOf(
  question: FindingQuestion,
  run: ServiceRun,
  writers: readonly Trail[] = question.writers.slice(
    (question.readers.length > 0 || question.isRelevant ? 1 : 0) - MAX_OPERATIONS,
  ),
): EffectChain {
  const shown = [...new Set([...writers, ...question.named, ...question.readers])]
  const own = shown.flatMap(trail => linksOf(trail, question, shown, run).map(link => ({ ...link, trail })))
  const earlier = [
    ...(question.others ?? []),
    ...earlierBatches(own, run),
    ...cachedReads(own, question, run),
    ...lastErrors(own, question, run),
  ]
  const added = [...new Set(earlier)].filter(effect => own.every(link => link.effect !== effect))
  const links = [...own, ...added.map(effect => ({ effect, trail: makerOf(effect, question) }))]
  return { ...question, shown, links: links.sort((a, b) => a.effect.index - b.effect.index) }
}

const makerOf = (effect: Effect, { trails }: FindingQuestion): Trail | undefined =>
  trails.find(({ links }) => links.some(link => link.effect === effect && isDirect(link)))

export const isInProcessOf = ({ origin: { operation } }: Trail, observed: EventOfProcess): boolean =>
  operation !== undefined && isSameProcess(operation.begin, observed)

const overlap = (one: Origin, other: Origin): boolean =>
  one.since < (other.operation?.until ?? -1) && other.since < (one.operation?.until ?? -1)

/** Leaves out the parts of a trail that lead nowhere, such as a fetch after which nothing happens. */
function linksOf(
  trail: Trail,
  { readers, writers, isStall, isRelevant }: FindingQuestion,
  shown: readonly Trail[],
  run: ServiceRun,
): readonly TrailLink[] {
  const { links, origin } = trail
  const isReader = readers.includes(trail) && !isStall
  // A read may send a marker, to learn when it has caught up. The marker is no part of its result.
  const isMarker = ({ effect }: TrailLink): boolean =>
    isReader && origin.values.length === 0 && writers.length > 0 && effect.kind === 'send'
  const isRead = ({ effect }: TrailLink): boolean =>
    readers.some(reader => isInProcessOf(reader, effect) && effect.index < reader.origin.operation!.until)
  const isCommitted = ({ effect, offsets = [] }: TrailLink): boolean =>
    effect.kind === 'fetch' &&
    offsets.some(offset => commitAfter(effect, { partition: effect.partition, offset }, run.timeline, run.trace))
  const resultAt = readers.at(-1)?.origin.operation?.until ?? Infinity
  // The beginning and the end of a transaction decide what a concurrent operation sees.
  const isConcurrent = shown.some(({ origin: other }) => other !== origin && overlap(other, origin))
  const followed = new Set(links.map(({ after }) => after))
  const leadsOn = (link: TrailLink): boolean => followed.has(link)
  const used = new Set(links.filter(one => isStall && (isRead(one) || leadsOn(one))).map(({ write }) => write))
  return links.filter(link => {
    const { effect, write } = link
    if (isMarker(link) || (write !== undefined && isMarker(write))) return false
    if (isRequest(effect) && isOfSession(effect)) return !isAcknowledged(effect) || (isConcurrent && isDirect(link))
    if (isRelevant !== undefined) return isRelevant(link, trail)
    // What follows the wrong result matters only if it is a write that came too late.
    if (isRequest(effect) && effect.index > resultAt && !isDirect(link) && !mayHaveWritten(effect)) return false
    if (write === undefined) return true
    // A request that leads nowhere is shown with whoever read it.
    if (isStall && !used.has(write)) return true
    // Of the statements that have returned the data to a reader's process, only the reader's own gave it its result.
    const isSource = effect.kind === 'fetch' ? isRead(link) : isWrite(effect)
    return isSource || leadsOn(link) || (!isStall && isCommitted(link))
  })
}

/** A batch that was taken for a duplicate leads to the batch with its sequence number, and to the last error. */
function earlierBatches(links: readonly ChosenLink[], run: ServiceRun): Effect[] {
  const requests = effectsOf(run).filter(isRequest)
  return links.flatMap(({ effect }) => {
    if (!isRequest(effect) || !isMistakenForDuplicate(effect)) return []
    const { batch } = effect.send!.action!.records[0]!
    const earlier = requests.filter(one => one.index < effect.index && one.send?.target === effect.send!.target)
    const first = earlier.find(one => appendedBy(one)[0]?.batch === batch)
    const failed = earlier.findLast(one => isSameProcess(one, effect) && (one.error ?? !one.ended))
    return [first, failed].filter(one => one !== undefined)
  })
}

/** A reader that asks no server has its result from memory, and so from the last read of its process. */
function cachedReads(links: readonly ChosenLink[], { readers }: FindingQuestion, run: ServiceRun): Effect[] {
  const sinks = links.flatMap(({ effect }) => (mayHaveWritten(effect) ? effect.writes : []))
  return readers.flatMap(reader => {
    if (reader.links.some(isDirect)) return []
    const isSource = (one: Effect): boolean =>
      isRequest(one) && isInProcessOf(reader, one) && one.index < reader.origin.since && sinks.some(one.reads)
    return effectsOf(run).findLast(isSource) ?? []
  })
}

/** An operation that fails or waits without a request leads to the last request of its process that did not succeed. */
function lastErrors(links: readonly ChosenLink[], { readers, isStall }: FindingQuestion, run: ServiceRun): Effect[] {
  const last = readers.at(-1)
  if (!isStall || last === undefined || links.some(link => link.trail === last)) return []
  const hasFailed = (one: Effect): boolean =>
    isRequest(one) && isInProcessOf(last, one) && (one.error !== undefined || one.ended === undefined)
  return [effectsOf(run).findLast(one => hasFailed(one) && one.index < last.origin.operation!.until) ?? []].flat()
}
