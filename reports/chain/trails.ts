/**
 * Links each effect to the operation or input that led to it. The effects of one origin form its trail: the requests
 * that it made itself, the fetches and responses that brought its data to a process, and what that process then wrote.
 *
 * The trace does not record which value a program computed from which. So a link rests on time and on content: a
 * request was made during the operation, or it carries a value that its process has got from the trail.
 */
import { isSameSink } from '../../src/base/names/sink-name.ts'
import { originOf, provenTimers, type TimerEvidence } from '../../src/history/write-origin.ts'
import type { InputDelivery } from '../story/service/deliveries.ts'
import { TIMER_US } from '../story/service/timers.ts'
import { processOf } from '../story/observed-events.ts'
import {
  type Effect,
  type Fetch,
  isAssignment,
  isRequest,
  isWrite,
  mayHaveWritten,
  type UserRequest,
} from './effects.ts'
import type { SuiteOperation } from './operations.ts'
import { appendedBy } from './sends.ts'
import { isIdentifier, rowsIn, valuesIn } from './values.ts'

/** An operation of a suite, or a record or HTTP request that the trial sent to a service. */
export interface Origin {
  /** A name such as `add 1` or `record 1000017`. */
  readonly name: string
  readonly values: readonly string[]
  /** The index of the first event that may be due to it. */
  readonly since: number
  readonly operation?: SuiteOperation
  /** For an input, each time that a process has received it. */
  readonly deliveries?: readonly InputDelivery[]
  /** For an input, whether this request was made for it. */
  owns?(request: UserRequest): boolean
}

export interface TrailLink {
  readonly effect: Effect
  /** The fetch or the response from which the process has the data. Absent if the origin made the request itself. */
  readonly after?: TrailLink
  /** For a fetch or a read, the write whose data it returned. */
  readonly write?: TrailLink
  /** For a fetch, the offsets of the trail's records in it. */
  readonly offsets?: readonly number[]
  /** The value by which the effect was recognized. */
  readonly value?: string
}

/** Whether the origin itself made the request, rather than a process that got its data from a server. */
export const isDirect = ({ effect, after, write }: TrailLink): boolean => isRequest(effect) && !after && !write

export interface Trail {
  readonly origin: Origin
  /** In chronological order. */
  readonly links: readonly TrailLink[]
}

class GrowingTrail implements Trail {
  readonly origin: Origin
  readonly links: TrailLink[] = []
  /** The process that performs its operation. */
  readonly process: string | undefined
  /** The values that no other origin has. */
  readonly marks: Set<string>
  /** By process, the last link that brought it the data, and the other values of that row, such as a serial id. */
  readonly received = new Map<string, { readonly link: TrailLink; readonly row: ReadonlySet<string> }>()

  constructor(origin: Origin, marks: readonly string[]) {
    this.origin = origin
    this.process = origin.operation && processOf(origin.operation.begin)
    this.marks = new Set(marks)
  }
}

export function trailsOf(origins: readonly Origin[], effects: readonly Effect[]): readonly Trail[] {
  const linker = new Linker(origins, effects)
  for (const effect of effects) linker.add(effect)
  return linker.trails
}

class Linker {
  readonly trails: readonly GrowingTrail[]
  private readonly timers: TimerEvidence<GrowingTrail>
  /** The index of the first request with each value, and with each pair of a shape and a value. */
  private readonly firstUse = new Map<string, number>()
  /** By process, the trails of the records in its last fetch. */
  private readonly lastFetch = new Map<string, { readonly index: number; readonly trails: GrowingTrail[] }>()

  constructor(origins: readonly Origin[], effects: readonly Effect[]) {
    const uses = new Map<string, number>()
    for (const value of origins.flatMap(({ values }) => [...new Set(values)]))
      uses.set(value, (uses.get(value) ?? 0) + 1)
    const marksOf = ({ values }: Origin): string[] => values.filter(value => uses.get(value) === 1)
    this.trails = origins.map(origin => new GrowingTrail(origin, marksOf(origin)))
    const operations = origins.flatMap(({ operation }) => operation ?? [])
    this.timers = provenTimers(shapesOfTimers(effects, operations))
  }

  add(effect: Effect): void {
    const begun = this.trails.filter(({ origin }) => origin.since <= effect.index)
    if (effect.kind === 'fetch') this.addFetch(effect, begun)
    else this.addRequest(effect, begun)
  }

  private addFetch(effect: Fetch, trails: readonly GrowingTrail[]): void {
    const process = processOf(effect)
    if (this.lastFetch.get(process)?.index !== effect.index)
      this.lastFetch.set(process, { index: effect.index, trails: [] })
    for (const trail of trails) {
      const isHeld = ({ effect: one }: TrailLink): boolean =>
        one.kind === 'send' && appendedBy(one).some(record => effect.hasBrought(record))
      const held = trail.links.filter(isHeld).flatMap(write =>
        recordsOf(write, trail)
          .filter(record => effect.hasBrought(record))
          .map(({ offset }) => ({ write, offset })),
      )
      const delivered = (trail.origin.deliveries ?? []).flatMap(({ start, record }) =>
        start.index === effect.index && record?.partition === effect.partition ? record.offset : [],
      )
      const offsets = [...new Set([...held.map(({ offset }) => offset), ...delivered])]
      if (offsets.length === 0) continue
      const link = { effect, offsets, ...(held[0] && { write: held[0].write }) }
      trail.links.push(link)
      trail.received.set(process, { link, row: new Set() })
      this.lastFetch.get(process)!.trails.push(trail)
    }
  }

  private addRequest(request: UserRequest, trails: readonly GrowingTrail[]): void {
    const given = valuesIn(request.given)
    const rows = rowsIn(request.got).map(valuesIn)
    const links = new Map<GrowingTrail, TrailLink>()
    const process = processOf(request)
    const own = trails.filter(trail => trail.process === process)
    const running = own.filter(({ origin }) => request.index < origin.operation!.until)
    const carried = trails.map(trail => this.carriedBy(request, given, trail, running))
    // A command that stores a value responds with a count, which may equal another value by chance.
    const isCount = /^\d+$/.test(request.got) && carried.some(link => link !== undefined)
    for (const [nth, trail] of trails.entries()) {
      const link = carried[nth] ?? (isCount ? undefined : returnedBy(request, rows, trail))
      if (link !== undefined) links.set(trail, link)
    }
    for (const trail of trails.filter(({ origin }) => origin.owns?.(request) === true))
      links.set(trail, { effect: request, ...links.get(trail) })
    const [maker, link] = this.makerOf(request, given, own, running) ?? []
    // A consumer or a worker may handle the data of one operation while another is in progress in its process.
    const isOfHandler = ({ after }: TrailLink): boolean =>
      after !== undefined && !maker?.links.some(one => one !== after && one.effect === after.effect && isDirect(one))
    const isLate = request.index > (maker?.origin.operation!.until ?? Infinity)
    // A client library may also still be retrying the write of an operation that has given up.
    const isOfEarlier = ([trail, one]: [GrowingTrail, TrailLink]): boolean =>
      trail !== maker && isDirect(one) && trail.links.some(({ effect }) => isSameWrite(effect, request))
    const isOfOther = isLate ? links.size > 0 : [...links].some(one => isOfHandler(one[1]) || isOfEarlier(one))
    if (maker !== undefined && !isOfOther)
      links.set(maker, { ...link!, ...(links.get(maker)?.value && { value: links.get(maker)!.value! }) })

    const returned = rows.flatMap(row => [...row])
    const issued = [...given, ...returned].filter(value => isIdentifier(value) && !this.firstUse.has(value))
    const writers = [...links].filter(([, one]) => one.write === undefined)
    for (const [trail, one] of links) trail.links.push(one)
    if (writers.length === 1 && writers[0]![0].origin.operation !== undefined)
      for (const value of issued) writers[0]![0].marks.add(value)
    for (const key of [...issued, ...[...given].map(value => `${request.shape} ${value}`)])
      if (!this.firstUse.has(key)) this.firstUse.set(key, request.index)
  }

  /** Links a write that carries a value of the trail, if its process has had that value. */
  private carriedBy(
    request: UserRequest,
    given: ReadonlySet<string>,
    trail: GrowingTrail,
    running: readonly GrowingTrail[],
  ): TrailLink | undefined {
    if (!isWrite(request)) return undefined
    const { origin, marks } = trail
    const process = processOf(request)
    const { link: after, row = [] } = trail.received.get(process) ?? {}
    if (after === undefined && trail.process !== process) return undefined
    // Each operation that reads a list and writes it back carries all earlier elements along.
    const isSameCode = (link: TrailLink): boolean =>
      isDirect(link) && (link.effect as UserRequest).shape === request.shape
    if (after !== undefined && isAssignment(request) && trail.links.some(isSameCode)) return undefined
    const read = after?.effect
    const isOfRow = read !== undefined && read.kind !== 'fetch' && request.writes.some(sink => read.reads(sink))
    const isJustFetched = read?.kind === 'fetch' && this.lastFetch.get(process)!.index === read.index
    const value = [...marks, ...(isOfRow ? row : []), ...(isJustFetched ? origin.values : [])].find(
      // A value that this statement had before the origin began is a constant, such as that of a `LIMIT`.
      one => given.has(one) && (this.firstUse.get(`${request.shape} ${one}`) ?? Infinity) > origin.since,
    )
    if (value === undefined) return undefined
    // Another operation with an equal argument makes an equal request.
    const hasTwin = running.some(one => one !== trail && one.origin.values.includes(value))
    if (hasTwin && trail.links.some(isSameCode)) return undefined
    // A retry follows from the operation, even if the process has meanwhile read the first attempt.
    const isRetry = trail.links.some(({ effect, after: none }) => none === undefined && isSameWrite(effect, request))
    return { effect: request, value, ...(after && !isRetry && { after }) }
  }

  /** Finds the one operation that has made the request. */
  private makerOf(
    request: UserRequest,
    given: ReadonlySet<string>,
    own: readonly GrowingTrail[],
    running: readonly GrowingTrail[],
  ) {
    const process = processOf(request)
    // An argument such as 1 is no id, so it only tells the running operations apart.
    const carrying = running.filter(({ origin }) => origin.values.some(value => given.has(value)))
    const fetched = running.length > 0 ? undefined : this.fetchedAfter(own.at(-1), process)
    const inProgress = [carrying, running].find(({ length }) => length > 0) ?? fetched ?? own.slice(-1)
    const [maker, other] = originOf({ signature: request.shape, named: undefined, inProgress }, this.timers).inputs
    if (maker?.origin.operation === undefined || other !== undefined) return undefined
    return [maker, { effect: request, ...(fetched && { after: maker.received.get(process)!.link }) }] as const
  }

  /** The trails in the last fetch of the process, unless its last operation has ended later. */
  private fetchedAfter(last: GrowingTrail | undefined, process: string): readonly GrowingTrail[] | undefined {
    const fetch = this.lastFetch.get(process)
    return fetch === undefined || fetch.index < (last?.origin.operation!.until ?? -1) ? undefined : fetch.trails
  }
}

/** Links a response that has a value of the trail, from a sink to which the trail has written. */
function returnedBy(
  request: UserRequest,
  rows: readonly ReadonlySet<string>[],
  trail: GrowingTrail,
): TrailLink | undefined {
  const value = [...trail.marks].find(mark => rows.some(row => row.has(mark)))
  if (value === undefined) return undefined
  const write = trail.links.findLast(({ effect }) => mayHaveWritten(effect) && effect.writes.some(request.reads))
  if (write === undefined) return undefined
  const link = { effect: request, write, value }
  const row = [...rows.find(one => one.has(value))!].filter(one => /^\d+$/.test(one) || isIdentifier(one))
  trail.received.set(processOf(request), { link, row: new Set(row) })
  return link
}

/** Whether one of the readers has asked for the state of a sink that this write changes. */
export const isReadBy = (readers: readonly Trail[], { writes }: UserRequest): boolean =>
  readers.some(({ links }) => links.some(({ effect }) => isRequest(effect) && writes.some(effect.reads)))

/** Whether the data of these links has reached a sink that a reader reads. Its result then depends on no consumer. */
export const isStoredFor = (readers: readonly Trail[], links: readonly TrailLink[]): boolean =>
  links.some(({ effect }) => isWrite(effect) && effect.outcome === 'done' && isReadBy(readers, effect))

export const isSameWrite = (one: Effect, other: UserRequest): boolean =>
  isWrite(one) && one.given === other.given && isSameSink(one.writes[0]!, other.writes[0] ?? '')

/** The records of the trail that this link has appended. A batch may also have those of other trails. */
export function recordsOf({ effect }: TrailLink, { origin }: Trail) {
  const all = effect.kind === 'send' ? appendedBy(effect) : []
  const own = all.filter(({ text }) => origin.values.some(value => valuesIn(text).has(value)))
  return own.length > 0 ? own : all
}

/** Finds the requests that a process repeats while it has no operation, and gets neither an operation nor records. */
function shapesOfTimers(effects: readonly Effect[], operations: readonly SuiteOperation[]): ReadonlySet<string> {
  const timers = new Set<string>()
  const fetchedAt = new Map<string, number>()
  const previous = new Map<string, UserRequest>()
  for (const effect of effects) {
    const process = processOf(effect)
    if (effect.kind === 'fetch') {
      fetchedAt.set(process, effect.index)
      continue
    }
    const before = previous.get(`${process} ${effect.shape}`)
    previous.set(`${process} ${effect.shape}`, effect)
    // A retry after an error is no timer.
    if (before?.ended === undefined || before.error !== undefined || timers.has(effect.shape)) continue
    if (effect.event.time - before.event.time < TIMER_US || (fetchedAt.get(process) ?? -1) > before.index) continue
    const isBusy = ({ begin, until }: SuiteOperation): boolean =>
      begin.index < effect.index && until > before.index && processOf(begin) === process
    if (!operations.some(isBusy)) timers.add(effect.shape)
  }
  return timers
}
