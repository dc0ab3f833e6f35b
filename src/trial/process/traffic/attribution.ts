/**
 * Follows the requests and responses of real processes, and gives `originOf` its evidence: the ids in a message, the
 * records that its process is working on, and the messages that the service also sends while it is idle. Each message is
 * then tracked for the records to which it belongs.
 */
import { withoutEntityNumbers } from '../../../service/hosting/injection/input-records.ts'
import { groupBy } from '../../../base/group-by.ts'
import { type Micros, type Millis, US_PER_MS } from '../../../base/time.ts'
import { inProgram } from '../../../config/injection-point.ts'
import { originOf, provenTimers } from '../../../history/write-origin.ts'
import { endpointsOf, withEndpoint } from '../../../service/hosting/injection/call-names.ts'
import type { ServiceMessage } from '../../../service/hosting/injection/service-message.ts'
import type { RecordTracker } from './record-tracker.ts'
import { countStepPoints, resolveEntityNumbers, type StepPointCounts } from './entity-steps.ts'

/**
 * This suffix marks the name of a message without an id. Such messages are counted separately, because `#2` in a
 * released replay token means the second message with an id.
 */
const NO_ID = ' (no id)'
/** More messages of one name per record are a loop or periodic work, so they do not count as progress. */
const MAX_PER_RECORD = 4

/** What the baseline has shown about messages without an id. The later runs of a sweep reuse it. */
export interface AttributionRules {
  /** The shapes (names, or normalized statements) of the messages that the service sends while it is idle. */
  readonly periodic: ReadonlySet<string>
  /** The patterns of the HTTP calls, in which `*` stands for a path segment that varies from call to call. */
  readonly endpoints: readonly string[]
  /** How often each injection point without an id occurs per record. */
  readonly occurrences: ReadonlyMap<string, number>
  /** How often each kind of record reaches each injection point. It helps to tell the steps of an entity apart. */
  readonly stepPointCounts?: StepPointCounts
}

interface TableUse {
  readonly table: string
  readonly program: string | undefined
}

/** A message without an id, with the records to which it was attributed. */
interface MessageWithoutId {
  readonly point: string
  readonly shape: string
  readonly ids: readonly number[]
  readonly batch: number
  readonly time: Micros
}

export class Attribution {
  private readonly tracker: RecordTracker
  private readonly now: () => Micros
  private rules: AttributionRules | undefined
  private endpoints: readonly string[]
  private periodic: Set<string>
  /** The messages without an id that the baseline has seen. They are collected until the rules are known. */
  private baselineMessages: MessageWithoutId[] = []
  /** The names of the baseline's HTTP calls, from which the endpoints are derived. */
  private readonly httpCalls: string[] = []
  /** The tables that statements without an id have used, each with its program. */
  private readonly queriedTables = new Map<string, TableUse>()
  /** The tables to which statements with an id have written. */
  private readonly writtenTables = new Set<string>()
  /** The records of the current batch, each with the machines that have fetched it. */
  private readonly fetchedBy = new Map<number, Set<string>>()
  /** How often each injection point without an id has occurred in the current batch. */
  private readonly countsInBatch = new Map<string, number>()
  private batchCount = 0
  private isIdle = false

  constructor(tracker: RecordTracker, now: () => Micros, rules?: AttributionRules) {
    this.tracker = tracker
    this.now = now
    this.rules = rules
    this.endpoints = rules?.endpoints ?? []
    this.periodic = new Set(rules?.periodic)
  }

  beginBatch(): void {
    this.batchCount++
    this.fetchedBy.clear()
    this.countsInBatch.clear()
  }

  /**
   * Adds a request (`before`) or response (`after`) to the tracked messages of the records that it concerns.
   * @returns the message with its final name, or undefined if it concerns no record
   */
  attribute(phase: 'before' | 'after', message: ServiceMessage, host: string): ServiceMessage | undefined {
    const { tracker, fetchedBy } = this
    const { kind, protocol, acks, sink, scope, program, isInternal, inTransaction, tables = [] } = message
    const plainName = tracker.hasEntityNumbers ? withoutEntityNumbers(message.name) : message.name
    if (protocol === 'http' && phase === 'before' && this.rules === undefined) this.httpCalls.push(plainName)
    const name = withEndpoint(plainName, this.endpoints)
    // A send with acks=0 gets no response, so it is complete with its request.
    const completionPoint = `${acks === 0 ? 'before' : 'after'} ${inProgram(name, program)}`
    const named = resolveEntityNumbers(tracker, message.ids, completionPoint, this.rules?.stepPointCounts)
    const shape = inProgram(message.shape ?? name, program)
    if (this.isIdle && named.length === 0) this.periodic.add(shape)
    const inProgress = named.length > 0 ? [] : this.recordsInProgressOn(host)
    const { by, inputs: ids } = originOf(
      { signature: shape, named: named.length > 0 ? named : undefined, inProgress },
      provenTimers(this.periodic),
    )
    if (by !== 'id') return this.trackWithoutId(phase, { ...message, name, ids }, shape, host)
    const attributed = { ...message, ids, name: inProgram(name, program) }
    const point = `${phase} ${attributed.name}`
    const { endsTransaction, isUnchanged } = message
    const tracked = { point, kind, protocol, acks, sink, scope, program, isInternal, inTransaction, host }
    for (const id of ids) {
      tracker.addMessage(id, { ...tracked, endsTransaction, isUnchanged })
      if (kind === 'fetch') fetchedBy.set(id, (fetchedBy.get(id) ?? new Set<string>()).add(host))
    }
    if (kind === 'write') for (const table of tables) this.writtenTables.add(table)
    return attributed
  }

  /** Whether the service searches a table in which it has stored records, as the relay of an outbox does. */
  get pollsOwnWrites(): boolean {
    return this.pollingPrograms.length > 0
  }

  /** The programs that poll such a table. */
  get pollingPrograms(): readonly (string | undefined)[] {
    return [...this.queriedTables.values()]
      .filter(({ table }) => this.writtenTables.has(table))
      .map(({ program }) => program)
  }

  /**
   * The longest time between two messages of one shape without an id. If such a message is periodic, it recurs within
   * this time. It is undefined if all messages had ids.
   */
  get longestPeriodMs(): Millis | undefined {
    const gaps = [...groupBy(this.baselineMessages, ({ shape }) => shape).values()].flatMap(group =>
      group.map(({ time }, at) => time - (group[at - 1]?.time ?? time)),
    )
    return gaps.length === 0 ? undefined : gaps.reduce((a, b) => Math.max(a, b)) / US_PER_MS
  }

  /**
   * Marks all messages without an id that pass during `wait` as periodic work, and detaches them from records.
   * @param wait resolves after a time in which the service has no record to work on
   */
  async observeIdle(wait: () => Promise<unknown>): Promise<void> {
    this.isIdle = true
    await wait()
    this.isIdle = false
    this.baselineMessages = this.baselineMessages.filter(({ shape }) => !this.periodic.has(shape))
    const kept = groupBy(this.baselineMessages, ({ point }) => point)
    this.tracker.reviseMessages((earlier, id) =>
      earlier.isAttributedByTime !== true || kept.get(earlier.point)?.some(({ ids }) => ids.includes(id))
        ? [earlier]
        : [],
    )
  }

  /** Derives the HTTP endpoints from the calls so far, and renames those calls after their endpoints. */
  learnEndpoints(): void {
    this.endpoints = endpointsOf(this.httpCalls)
    const renamed = (name: string): string => withEndpoint(name, this.endpoints)
    this.periodic = new Set([...this.periodic].map(renamed))
    this.baselineMessages = this.baselineMessages.map(one => ({
      ...one,
      point: renamed(one.point),
      shape: renamed(one.shape),
    }))
    this.tracker.reviseMessages(earlier => [{ ...earlier, point: renamed(earlier.point) }])
  }

  /**
   * Derives the rules that later runs use. A message that is missing from some batch of the baseline is dropped,
   * because it probably opens a connection, fills a cache, or belongs to a rare job.
   */
  endBaseline(): AttributionRules {
    const occurrences = new Map<string, number>()
    for (const [point, group] of groupBy(this.baselineMessages, one => one.point)) {
      const records = new Set(group.flatMap(({ ids }) => ids)).size
      if (new Set(group.map(({ batch }) => batch)).size === this.batchCount)
        occurrences.set(point, Math.max(1, Math.round(group.length / records)))
    }
    this.tracker.reviseMessages(earlier =>
      earlier.isAttributedByTime !== true || occurrences.has(earlier.point) ? [earlier] : [],
    )
    const stepPointCounts = countStepPoints(this.tracker)
    return (this.rules = { periodic: this.periodic, endpoints: this.endpoints, occurrences, stepPointCounts })
  }

  /** @param message its `ids` are those of the records to which it belongs */
  private trackWithoutId(
    phase: 'before' | 'after',
    message: ServiceMessage,
    shape: string,
    host: string,
  ): ServiceMessage | undefined {
    const { tracker, rules } = this
    const { kind, protocol, acks, sink, scope, program, isInternal, ids, tables = [] } = message
    for (const table of tables) this.queriedTables.set(inProgram(table, program), { table, program })
    if (ids.length === 0) return undefined
    const name = inProgram(message.name + NO_ID, program)
    const point = `${phase} ${name}`
    if (rules === undefined) this.baselineMessages.push({ point, shape, ids, batch: this.batchCount, time: this.now() })
    // After the baseline, only the points that the rules know are tracked.
    if (rules?.occurrences.has(point) !== false) {
      const count = (this.countsInBatch.get(point) ?? 0) + 1
      this.countsInBatch.set(point, count)
      if (count <= MAX_PER_RECORD * this.fetchedBy.size) tracker.lastProgressAt = this.now()
      // The records of one fetch share these messages, so a second message does not mean a record was handled twice.
      for (const id of ids)
        if (!tracker.messagesOf(id).some(earlier => earlier.point === point))
          tracker.addMessage(id, {
            point,
            kind,
            protocol,
            acks,
            sink,
            scope,
            program,
            isInternal,
            host,
            isAttributedByTime: true,
          })
    }
    return { ...message, name }
  }

  /**
   * Returns the records that the process on this host is probably working on: its uncommitted records, or else all that
   * it has fetched (a timer may write after the commit), or else the whole batch (it may work for other processes).
   */
  private recordsInProgressOn(host: string): readonly number[] {
    const all = [...this.fetchedBy.keys()]
    const fetchedHere = all.filter(id => this.fetchedBy.get(id)!.has(host))
    return [fetchedHere.filter(id => !this.tracker.isCommitted(id)), fetchedHere].find(ids => ids.length > 0) ?? all
  }
}
