/**
 * The trial recognizes the work for a record by the record's id. This file attributes statements, sends and calls that
 * carry no id, such as a child row or a total, to the records that their process is working on. A message that the
 * service also sends while it is idle is periodic work, and belongs to no record.
 */
import { withoutEntityNumbers } from '../../../service/injection/input-records.ts'
import { groupBy } from '../../../base/group-by.ts'
import { type Micros, type Millis, US_PER_MS } from '../../../base/time.ts'
import { inProgram } from '../../../config/injection-point.ts'
import { endpointsOf, withEndpoint } from '../../../service/injection/call-names.ts'
import type { ServiceMessage } from '../../../service/injection/service-message.ts'
import type { RecordTracker } from './record-tracker.ts'
import { type StepPointCounts, countStepPoints, resolveEntityNumbers } from './entity-steps.ts'

/** This suffix names messages without an id, so that `#2` in a token keeps counting only the messages with an id. */
const NO_ID = ' (no id)'
/** Beyond this many per record, messages of one name are a loop or periodic work, and must not prolong a wait. */
const MAX_PER_RECORD = 4

/** What the baseline has shown about messages without an id. The later runs of a sweep reuse it. */
export interface AttributionRules {
  /** The shapes (names, or normalized statements) of the messages that the service sends while it is idle. */
  readonly periodic: ReadonlySet<string>
  readonly endpoints: readonly string[]
  /** How often each injection point without an id occurs per record. */
  readonly occurrences: ReadonlyMap<string, number>
  readonly passes?: StepPointCounts
}

interface TableUse {
  readonly table: string
  readonly program: string | undefined
}

interface Attributed {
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
  /**
   * The messages without an id that the baseline has seen. They and `calls` are collected until the rules are known.
   */
  private baseline: Attributed[] = []
  private readonly calls: string[] = []
  /** The tables that statements without an id have used, each with its program. */
  private readonly polled = new Map<string, TableUse>()
  private readonly written = new Set<string>()
  /** The records of the current batch, each with the machines that have fetched it. */
  private readonly fetchedBy = new Map<number, Set<string>>()
  private readonly counts = new Map<string, number>()
  private batches = 0
  private isIdle = false

  constructor(tracker: RecordTracker, now: () => Micros, rules?: AttributionRules) {
    this.tracker = tracker
    this.now = now
    this.rules = rules
    this.endpoints = rules?.endpoints ?? []
    this.periodic = new Set(rules?.periodic)
  }

  beginBatch(): void {
    this.batches++
    this.fetchedBy.clear()
    this.counts.clear()
  }

  /**
   * Adds a request or response to the history of the records that it concerns.
   * @returns the message with its final name, or undefined if it concerns no record
   */
  attribute(phase: 'before' | 'after', message: ServiceMessage, host: string): ServiceMessage | undefined {
    const { tracker, fetchedBy } = this
    const { kind, protocol, acks, sink, scope, program, isInternal, inTransaction, tables = [] } = message
    const general = tracker.hasEntityNumbers ? withoutEntityNumbers(message.name) : message.name
    if (protocol === 'http' && phase === 'before' && this.rules === undefined) this.calls.push(general)
    const name = withEndpoint(general, this.endpoints)
    const done = `${acks === 0 ? 'before' : 'after'} ${inProgram(name, program)}`
    const ids = resolveEntityNumbers(tracker, message.ids, done, this.rules?.passes)
    if (ids.length === 0) return this.attributeWithoutId(phase, { ...message, name }, host)
    const step = { ...message, ids, name: inProgram(name, program) }
    const point = `${phase} ${step.name}`
    const effect = { endsTransaction: message.endsTransaction, isUnchanged: message.isUnchanged }
    for (const id of ids) {
      tracker.addMessage(id, {
        point,
        kind,
        protocol,
        acks,
        sink,
        scope,
        program,
        isInternal,
        inTransaction,
        host,
        ...effect,
      })
      if (kind === 'fetch') fetchedBy.set(id, (fetchedBy.get(id) ?? new Set<string>()).add(host))
    }
    if (kind === 'write') for (const table of tables) this.written.add(table)
    return step
  }

  /** Whether the service searches a table in which it has stored records, as the relay of an outbox does. */
  get pollsOwnWrites(): boolean {
    return this.pollingPrograms.length > 0
  }

  /** The programs that poll such a table. */
  get pollingPrograms(): readonly (string | undefined)[] {
    return [...this.polled.values()].filter(({ table }) => this.written.has(table)).map(({ program }) => program)
  }

  /** A periodic message of the baseline would recur within this time. It is undefined if all messages had ids. */
  get longestPeriodMs(): Millis | undefined {
    const gaps = [...groupBy(this.baseline, ({ shape }) => shape).values()].flatMap(same =>
      same.map(({ time }, at) => time - (same[at - 1]?.time ?? time)),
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
    this.baseline = this.baseline.filter(({ shape }) => !this.periodic.has(shape))
    const kept = groupBy(this.baseline, ({ point }) => point)
    this.tracker.reviseMessages((passed, id) =>
      passed.isAttributedByTime !== true || kept.get(passed.point)?.some(({ ids }) => ids.includes(id)) ? [passed] : [],
    )
  }

  /** Derives the HTTP endpoints from the calls so far, and renames those calls after their endpoints. */
  learnEndpoints(): void {
    this.endpoints = endpointsOf(this.calls)
    const renamed = (name: string): string => withEndpoint(name, this.endpoints)
    this.periodic = new Set([...this.periodic].map(renamed))
    this.baseline = this.baseline.map(one => ({ ...one, point: renamed(one.point), shape: renamed(one.shape) }))
    this.tracker.reviseMessages(passed => [{ ...passed, point: renamed(passed.point) }])
  }

  /**
   * Fixes the rules for later runs. A message that is missing from a batch of the baseline is dropped, because it
   * probably opens a connection, fills a cache, or belongs to a rare job.
   */
  endBaseline(): AttributionRules {
    const occurrences = new Map<string, number>()
    for (const [point, same] of groupBy(this.baseline, one => one.point)) {
      const records = new Set(same.flatMap(({ ids }) => ids)).size
      if (new Set(same.map(({ batch }) => batch)).size === this.batches)
        occurrences.set(point, Math.max(1, Math.round(same.length / records)))
    }
    this.tracker.reviseMessages(passed =>
      passed.isAttributedByTime !== true || occurrences.has(passed.point) ? [passed] : [],
    )
    const passes = countStepPoints(this.tracker)
    return (this.rules = { periodic: this.periodic, endpoints: this.endpoints, occurrences, passes })
  }

  private attributeWithoutId(
    phase: 'before' | 'after',
    step: ServiceMessage,
    host: string,
  ): ServiceMessage | undefined {
    const { tracker, rules } = this
    const { kind, protocol, acks, sink, scope, program, isInternal, tables = [] } = step
    const shape = inProgram(step.shape ?? step.name, program)
    for (const table of tables) this.polled.set(inProgram(table, program), { table, program })
    if (this.isIdle) this.periodic.add(shape)
    const ids = this.periodic.has(shape) ? [] : this.recordsAt(host)
    if (ids.length === 0) return undefined
    const name = inProgram(step.name + NO_ID, program)
    const point = `${phase} ${name}`
    if (rules === undefined) this.baseline.push({ point, shape, ids, batch: this.batches, time: this.now() })
    if (rules?.occurrences.has(point) !== false) {
      const count = (this.counts.get(point) ?? 0) + 1
      this.counts.set(point, count)
      if (count <= MAX_PER_RECORD * this.fetchedBy.size) tracker.lastProgressAt = this.now()
      // The records of one fetch share these messages, so a second message does not mean a record was handled twice.
      for (const id of ids)
        if (!tracker.messagesOf(id).some(passed => passed.point === point))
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
    return { ...step, name, ids }
  }

  /**
   * Returns the records that the process on this host is probably working on: its uncommitted records, or else all that
   * it has fetched (a timer may write after the commit), or else the whole batch (it may work for other processes).
   */
  private recordsAt(host: string): readonly number[] {
    const all = [...this.fetchedBy.keys()]
    const own = all.filter(id => this.fetchedBy.get(id)!.has(host))
    return [own.filter(id => !this.tracker.isCommitted(id)), own].find(ids => ids.length > 0) ?? all
  }
}
