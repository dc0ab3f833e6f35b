/**
 * Keeps the reference runs of real processes, so that a later trial with the same input can reuse them. A reference run
 * has a trial's input and no faults, and shows which state the trial must reach.
 */
import type { ReferenceStep } from '../../service/verdict/baseline/reference-runs.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import { allInputOf } from './input-batches.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'
import type { ReferenceInput, ReferenceRun } from './run-reference.ts'

/** The cache is limited, because shrinking tries many inputs, and each run keeps all its rows. */
const MAX_KEPT_RUNS = 20
/** No two trials last equally long. Durations within this factor count as the same timing. */
const DURATION_FACTOR = 1.5

interface Entry {
  readonly key: string
  readonly input: ReferenceInput
  readonly run: ReferenceRun
}

const orderOf = ({ steps }: ReferenceInput): string => steps.map(({ id }) => id).join()

export class ReferenceCache {
  private entries: readonly Entry[] = []
  private readonly hasSeeds: boolean

  /** @param hasSeeds whether the database is seeded with rows for all records, so that unsent records affect a run */
  constructor(hasSeeds: boolean) {
    this.hasSeeds = hasSeeds
  }

  add(batches: readonly InputBatch[], input: ReferenceInput, run: ReferenceRun): void {
    this.entries = [...this.entries, { key: this.keyOf(batches, input), input, run }].slice(-MAX_KEPT_RUNS)
  }

  get(batches: readonly InputBatch[], input: ReferenceInput): ReferenceRun | undefined {
    return this.matchesInAnyOrder(batches, input).find(one => orderOf(one.input) === orderOf(input))?.run
  }

  /** Returns the steps of a cached run that differs from the wanted one at most in the order of its steps. */
  knownOrder(batches: readonly InputBatch[], input: ReferenceInput): readonly ReferenceStep[] | undefined {
    return this.matchesInAnyOrder(batches, input)[0]?.input.steps
  }

  private matchesInAnyOrder(batches: readonly InputBatch[], wanted: ReferenceInput): readonly Entry[] {
    const key = this.keyOf(batches, wanted)
    // A run without records is made to see a timer fire, so any run that has lasted long enough will do.
    const hasMatchingDuration = ({ input: { endsAt }, run }: Entry): boolean =>
      wanted.steps.length === 0
        ? run.observation.endedAt >= wanted.endsAt
        : Math.max(endsAt, wanted.endsAt) <= DURATION_FACTOR * Math.min(endsAt, wanted.endsAt)
    return this.entries.filter(one => one.key === key && hasMatchingDuration(one))
  }

  /** The key holds everything that affects the result, except for the order and the timing of the steps. */
  private keyOf(batches: readonly InputBatch[], input: ReferenceInput): string {
    const { steps, move, stepUs, skipsGeneratedKeys } = input
    const partitionsAndGaps = new Map(steps.map(({ id, partition, gap }) => [id - FIRST_ID, [partition ?? 'any', gap]]))
    const records = allInputOf(batches)
      .filter(({ id }) => this.hasSeeds || partitionsAndGaps.has(id))
      .map(send => [send, partitionsAndGaps.get(send.id)])
    return JSON.stringify([records, move, stepUs === undefined, skipsGeneratedKeys])
  }
}
