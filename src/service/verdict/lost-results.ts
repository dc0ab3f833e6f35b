/**
 * Finds records that lack one of their side effects, by comparing a trial with control runs. One baseline without
 * faults serves all trials of a definition. Only a trial in which a record misses a place needs more runs.
 */
import type { ControlRuns, FinishedRun } from '../../../workloads/contract.ts'
import { processedRecords } from './default-check.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { leftTraces } from './left-traces.ts'
import { missedPlaces, type ProcessedRecord, type RequiredPlace, requiredPlaces } from './required-places.ts'
import { TRAFFIC, WAITS_LONG } from '../traffic/service-traffic.ts'
import { OutsideKey } from '../../../workloads/outside.ts'
import type { Note } from '../../../checkers/contract.ts'
import { BASELINE_NOTES, baselineNotes } from './notes.ts'
import { usesDefaultCheck } from '../definition/checks.ts'

const MIN_BASELINE_RECORDS = 60
const BASELINE_RECORDS_PER_FEED = 10

export interface Comparison {
  readonly required: readonly RequiredPlace[]
  /** By the id of a record, the required places that it has not reached. */
  readonly missed: ReadonlyMap<number, readonly string[]>
  /** Ids of records without any side effect that get one if the trial waits longer. */
  readonly late?: ReadonlySet<number>
  /** What the services do without faults. Absent: the trial has no faults, or did not need to know. */
  readonly withoutFaults?: 'get no record' | 'have no side effect' | 'work'
}

export const COMPARISON = new OutsideKey<Comparison>('service-comparison', () => ({ required: [], missed: new Map() }))

interface Baseline {
  readonly records: readonly ProcessedRecord[]
  readonly reads: number
  readonly notes: readonly Note[]
}

export class LostResults {
  private readonly definition: ServiceDefinition
  private baseline: Baseline | undefined = undefined

  constructor(definition: ServiceDefinition) {
    this.definition = definition
  }

  /** Leaves the result in `COMPARISON` of the trial. */
  async compare(trial: FinishedRun, runs: ControlRuns): Promise<void> {
    const traffic = TRAFFIC.in(trial.outside)
    if (!trial.isDrained || traffic === undefined) return
    if (!usesDefaultCheck(this.definition) && traffic.reads > 0) return
    const { records: baseline, reads, notes } = (this.baseline ??= await this.runBaseline(runs))
    BASELINE_NOTES.set(trial.outside, notes)
    const calmly = reads === 0 ? 'get no record' : baseline.length === 0 ? 'have no side effect' : 'work'
    const owed = this.owedBy(trial)
    const records = owed.filter(hasSideEffect)
    let calm: readonly ProcessedRecord[] | undefined
    const withoutFaults = async () => (calm ??= this.recordsOf(await runs.withoutFaults()))
    // The baseline may have shown nothing of a feed, for example of one that has few records.
    const isUnseen = ({ topic }: ProcessedRecord): boolean => !baseline.some(record => record.topic === topic)
    const required = requiredPlaces([
      ...baseline,
      ...(records.some(isUnseen) ? await withoutFaults() : []).filter(isUnseen),
    ])

    const missedBy = (run: readonly ProcessedRecord[]): ReadonlyMap<number, readonly string[]> =>
      new Map(run.map(record => [record.id, missedPlaces(required, record)]))
    let missed = narrowed(missedBy(records), () => true)
    if (missed.size > 0) {
      // A filter that no record of the baseline met drops the record without faults, too.
      const filtered = missedBy(await withoutFaults())
      missed = narrowed(missed, (id, place) => filtered.get(id)?.includes(place) !== true)
    }
    let late = new Set<number>()
    const { lateWork } = traffic
    if (
      lateWork === undefined ? missed.size > 0 : lateWork.wasShort && (missed.size > 0 || records.length < owed.length)
    ) {
      // The relay of an outbox, or a worker that waits for a lease to expire, may only be late.
      const later = missedBy(this.recordsOf(await runs.again(WAITS_LONG.given(true))))
      missed = narrowed(missed, (id, place) => later.get(id)?.includes(place) !== false)
      late = new Set(owed.flatMap(({ id, places }) => (places.size === 0 && later.get(id)?.length === 0 ? [id] : [])))
    }
    COMPARISON.set(trial.outside, { required, missed, late, withoutFaults: calmly })
  }

  private async runBaseline(runs: ControlRuns): Promise<Baseline> {
    const run = await runs.baseline(this.baselineRecords)
    return { records: this.recordsOf(run), reads: TRAFFIC.in(run.outside)?.reads ?? 0, notes: baselineNotes(run) }
  }

  private get baselineRecords(): number {
    const { records, feeds } = this.definition
    return records?.[1] ?? Math.max(MIN_BASELINE_RECORDS, BASELINE_RECORDS_PER_FEED * feeds.length)
  }

  /** Without records that have no side effect at all: that is a finding of its own. */
  private recordsOf(run: FinishedRun): readonly ProcessedRecord[] {
    return this.owedBy(run).filter(hasSideEffect)
  }

  private owedBy(run: FinishedRun): readonly ProcessedRecord[] {
    const traffic = TRAFFIC.in(run.outside)
    if (!run.isDrained || traffic === undefined) return []
    // Each program may begin at the end of a topic, and then owes its places nothing for earlier records.
    const left = {
      ...leftTraces(this.definition, run.history, run.outside, traffic),
      beginnings: traffic.latestBeginnings,
    }
    return processedRecords(left)
  }
}

const hasSideEffect = ({ places }: ProcessedRecord): boolean => places.size > 0

function narrowed(missed: Comparison['missed'], stays: (id: number, place: string) => boolean): Comparison['missed'] {
  const kept = [...missed].map(([id, places]) => [id, places.filter(place => stays(id, place))] as const)
  return new Map(kept.filter(([, places]) => places.length > 0))
}
