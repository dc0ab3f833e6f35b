/**
 * Attributes statements, sends and calls that carry no id, such as a child row or a total, to the records that their
 * process is working on. What the service also does while it is idle is periodic work, and belongs to no record.
 */
import { groupBy } from '../../base/group-by.ts'
import { type Micros, type Millis, US_PER_MS } from '../../base/time.ts'
import { endpointsOf, withEndpoint } from './call-names.ts'
import type { Step, Ways } from './ways.ts'

/** These messages have names of their own, so that `#2` in a token keeps counting only the messages with an id. */
const NO_ID = ' (no id)'
/** More messages of one name for each record are a loop or periodic work, which must not prolong a wait. */
const MAX_PER_RECORD = 4

/** What the baseline has shown, for the later runs of a sweep. */
export interface AttributionRules {
  /** The shapes of the messages of the idle service. */
  readonly periodic: ReadonlySet<string>
  readonly endpoints: readonly string[]
  /** By injection point without an id, how often it comes for each record. */
  readonly occurrences: ReadonlyMap<string, number>
}

interface Attributed {
  readonly moment: string
  readonly shape: string
  readonly ids: readonly number[]
  readonly batch: number
  readonly time: Micros
}

export class Attribution {
  private readonly ways: Ways
  private readonly now: () => Micros
  private rules: AttributionRules | undefined
  private endpoints: readonly string[]
  private periodic: Set<string>
  /** The messages without an id, and all calls, until the rules are known. */
  private baseline: Attributed[] = []
  private readonly calls: string[] = []
  /** The tables that statements without an id have used. */
  private readonly polled = new Set<string>()
  private readonly written = new Set<string>()
  /** The records of the current batch, each with the machines that have fetched it. */
  private readonly fetchedBy = new Map<number, Set<string>>()
  private readonly counts = new Map<string, number>()
  private batches = 0
  private isIdle = false

  constructor(ways: Ways, now: () => Micros, rules?: AttributionRules) {
    this.ways = ways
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

  /** Adds a message to the ways of its records. @returns it with its final name; undefined: it concerns no record */
  pass(phase: 'before' | 'after', message: Step, host: string): Step | undefined {
    const { ways, fetchedBy } = this
    const { kind, acks, sink, ids, tables = [] } = message
    if (message.isCall === true && phase === 'before' && this.rules === undefined) this.calls.push(message.name)
    const step = { ...message, name: withEndpoint(message.name, this.endpoints) }
    if (ids.length === 0) return this.passWithoutId(phase, step, host)
    for (const id of ids) {
      ways.pass(id, { moment: `${phase} ${step.name}`, kind, acks, sink, host })
      if (kind === 'fetch') fetchedBy.set(id, (fetchedBy.get(id) ?? new Set<string>()).add(host))
    }
    if (kind === 'write') for (const table of tables) this.written.add(table)
    return step
  }

  /** Whether the service searches a table in which it has stored records, as the relay of an outbox does. */
  get pollsResults(): boolean {
    return [...this.written].some(table => this.polled.has(table))
  }

  /** If a message of the baseline is periodic, it comes again within this time. Undefined: all had ids. */
  get longestPeriodMs(): Millis | undefined {
    const gaps = [...groupBy(this.baseline, ({ shape }) => shape).values()].flatMap(same =>
      same.map(({ time }, at) => time - (same[at - 1]?.time ?? time)),
    )
    return gaps.length === 0 ? undefined : gaps.reduce((a, b) => Math.max(a, b)) / US_PER_MS
  }

  /** @param wait resolves after a time in which the service has no record to work on */
  async observeIdle(wait: () => Promise<unknown>): Promise<void> {
    this.isIdle = true
    await wait()
    this.isIdle = false
    this.baseline = this.baseline.filter(({ shape }) => !this.periodic.has(shape))
    const kept = groupBy(this.baseline, ({ moment }) => moment)
    this.ways.revise((passed, id) =>
      passed.isByTime !== true || kept.get(passed.moment)?.some(({ ids }) => ids.includes(id)) ? [passed] : [],
    )
  }

  /** Also renames the calls that have passed. */
  learnEndpoints(): void {
    this.endpoints = endpointsOf(this.calls)
    const renamed = (name: string): string => withEndpoint(name, this.endpoints)
    this.periodic = new Set([...this.periodic].map(renamed))
    this.baseline = this.baseline.map(one => ({ ...one, moment: renamed(one.moment), shape: renamed(one.shape) }))
    this.ways.revise(passed => [{ ...passed, moment: renamed(passed.moment) }])
  }

  /** A message that is missing in one batch of the baseline opens a connection, fills a cache, or is a rare job. */
  endBaseline(): AttributionRules {
    const occurrences = new Map<string, number>()
    for (const [moment, same] of groupBy(this.baseline, one => one.moment)) {
      const records = new Set(same.flatMap(({ ids }) => ids)).size
      if (new Set(same.map(({ batch }) => batch)).size === this.batches)
        occurrences.set(moment, Math.max(1, Math.round(same.length / records)))
    }
    this.ways.revise(passed => (passed.isByTime !== true || occurrences.has(passed.moment) ? [passed] : []))
    return (this.rules = { periodic: this.periodic, endpoints: this.endpoints, occurrences })
  }

  private passWithoutId(phase: 'before' | 'after', step: Step, host: string): Step | undefined {
    const { ways, rules } = this
    const { kind, acks, sink, shape = step.name, tables = [] } = step
    for (const table of tables) this.polled.add(table)
    if (this.isIdle) this.periodic.add(shape)
    const ids = this.periodic.has(shape) ? [] : this.recordsAt(host)
    if (ids.length === 0) return undefined
    const name = step.name + NO_ID
    const moment = `${phase} ${name}`
    if (rules === undefined) this.baseline.push({ moment, shape, ids, batch: this.batches, time: this.now() })
    if (rules?.occurrences.has(moment) !== false) {
      const count = (this.counts.get(moment) ?? 0) + 1
      this.counts.set(moment, count)
      if (count <= MAX_PER_RECORD * this.fetchedBy.size) ways.progressAt = this.now()
      // The records of one fetch share these messages, so a second one is no repetition.
      for (const id of ids)
        if (!ways.passed(id).some(passed => passed.moment === moment))
          ways.pass(id, { moment, kind, acks, sink, host, isByTime: true })
    }
    return { ...step, name, ids }
  }

  /** After its commits, a process may still write from a timer. One that has fetched nothing may work for others. */
  private recordsAt(host: string): readonly number[] {
    const all = [...this.fetchedBy.keys()]
    const own = all.filter(id => this.fetchedBy.get(id)!.has(host))
    return [own.filter(id => !this.ways.isCommitted(id)), own].find(ids => ids.length > 0) ?? all
  }
}
