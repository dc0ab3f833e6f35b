/**
 * The finished trials of a campaign as fields of a hash in Redis, for `--resume` on any machine. The latest trials are
 * kept whole, in segments. Older segments are folded into sums, except for examples of each kind of trial that reports
 * list. The starter has all fields in memory, so it can write them again when Redis has lost some.
 */
import * as z from 'zod/mini'
import { type Schema, text } from '../../base/schema.ts'
import { without } from '../../base/without.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { shapeOf } from '../../base/text/text-shape.ts'
import { hasFailedAsExpected } from '../../trial/expected/expected-marks.ts'
import { addSums, emptySums, type FoldedTrials, foldTrial, type Sums } from '../folded-trials.ts'
import { BLOCK_TRIALS, type Search, trialsOfShard } from '../subjects/simulation/search/blocks.ts'
import type { CampaignShard } from '../subjects/core/shards.ts'
import type { Recipe } from '../subjects/simulation/search/knowledge.ts'
import { firstDistinct } from '../subjects/simulation/search/learning-search.ts'
import type { TrialRecord } from '../trial-record.ts'
import { DESCENT } from './messages.ts'
import { pack, unpack } from './packing.ts'
import { countsSchema, recordSchema, totalsSchema } from './result-schemas.ts'

/** A segment is a block of the search that learns, which needs all records of a block to go on with it. */
const SEGMENT_TRIALS = BLOCK_TRIALS
const WHOLE_SEGMENTS = 4
export const MAX_EXAMPLES_OF_KIND = 100
/** Beyond this number only failures with a report are kept, and trials that decide the exit code. */
const MAX_EXAMPLES = 2_000

export const recipesSchema = z.array(z.object({ workload: text, ...DESCENT }))
const foldedSchema = z.object({
  count: z.int('a number of whole segments').check(z.gte(0), z.multipleOf(SEGMENT_TRIALS)),
  best: recipesSchema,
  totals: z.record(z.string(), totalsSchema),
  failures: countsSchema,
  known: countsSchema,
})

interface Segment {
  count: number
  /** Records that are not in `packed` yet. Most segments of a fast campaign are folded before they are ever packed. */
  fresh: TrialRecord[]
  packed: Buffer
  readonly sums: Sums
  readonly examples: TrialRecord[]
  best: readonly Recipe[]
}

export interface JournalContent {
  readonly folded: FoldedTrials
  /** The examples of the folded trials, then all later trials. */
  readonly trials: readonly TrialRecord[]
}

/** @throws Error with the first problem */
export function readJournal(fields: Readonly<Record<string, Buffer>>): JournalContent {
  const read = <T>(name: string, expected: Schema): T[] => unpack<T>(fields[name] ?? pack([]), expected)
  const [folded] = read<FoldedTrials>('folded', foldedSchema)
  if (folded === undefined) throw new Error('its totals are missing')
  const segments = Object.keys(fields)
    .flatMap(name => /^trials:(\d+)$/.exec(name)?.[1] ?? [])
    .map(Number)
    .filter(number => number >= folded.count / SEGMENT_TRIALS)
    .sort((a, b) => a - b)
  const trials = ['examples', ...segments.map(fieldOf)].flatMap(name => read<TrialRecord>(name, recordSchema))
  if (new Set(trials.map(({ index }) => index)).size < trials.length) throw new Error('it has a trial twice')
  return { folded, trials }
}

const fieldOf = (segment: number): string => `trials:${segment}`

export class Journal {
  private readonly segmentOf: (index: number) => number
  private readonly segments = new Map<number, Segment>()
  private readonly examples: TrialRecord[] = []
  /** Number of examples by kind. */
  private readonly kinds = new Map<string, number>()
  private exampleCount = 0
  private folded: FoldedTrials
  /** Fields that have changed since `changes`. */
  private readonly changed = new Set(['folded', 'examples'])

  constructor(search: Search, shard: CampaignShard, earlier?: JournalContent) {
    this.segmentOf = index => Math.floor(trialsOfShard(index, search, shard) / SEGMENT_TRIALS)
    this.folded = structuredClone(earlier?.folded) ?? { ...emptySums(), count: 0, best: [] }
    for (const trial of earlier?.trials ?? []) {
      if (this.segmentOf(trial.index) >= this.first) this.add(trial)
      else {
        this.isExample(trial)
        this.examples.push(trial)
      }
    }
  }

  /** The first segment that is not folded. */
  private get first(): number {
    return this.folded.count / SEGMENT_TRIALS
  }

  add(trial: TrialRecord): void {
    const segment = this.segmentAt(trial.index)
    segment.count++
    segment.fresh.push(trial)
    if (this.isExample(trial)) segment.examples.push(without(trial, ['reached']))
    else foldTrial(segment.sums, trial)
  }

  /** The block with this trial is over, and these are its best plans. */
  addBest(index: number, best: readonly Recipe[]): void {
    this.segmentAt(index).best = best
  }

  /** The fields that have changed since the last call, or all; and the first segment that Redis has to keep. */
  changes(wantsAll: boolean): { readonly fields: readonly (string | Buffer)[]; readonly first: number } {
    this.fold()
    const fields: (string | Buffer)[] = []
    if (wantsAll || this.changed.has('folded')) fields.push('folded', pack([this.folded]))
    if (wantsAll || this.changed.has('examples')) fields.push('examples', pack(this.examples))
    this.changed.clear()
    for (const [number, segment] of this.segments) {
      const isChanged = segment.fresh.length > 0
      if (isChanged) segment.packed = Buffer.concat([segment.packed, pack(segment.fresh.splice(0))])
      if (isChanged || (wantsAll && segment.count > 0)) fields.push(fieldOf(number), segment.packed)
    }
    return { fields, first: this.first }
  }

  private segmentAt(index: number): Segment {
    const number = this.segmentOf(index)
    if (!this.segments.has(number)) {
      this.fold()
      this.segments.set(number, { count: 0, fresh: [], packed: pack([]), sums: emptySums(), examples: [], best: [] })
    }
    return this.segments.get(number)!
  }

  /** A segment waits for its failures that are being shrunk, and later segments wait for it. */
  private fold(): void {
    while (this.segments.size > WHOLE_SEGMENTS) {
      const segment = this.segments.get(this.first)
      if (segment?.count !== SEGMENT_TRIALS) return
      this.segments.delete(this.first)
      const { count, best } = this.folded
      addSums(this.folded, segment.sums)
      this.folded = { ...this.folded, count: count + SEGMENT_TRIALS, best: firstDistinct([...best, ...segment.best]) }
      this.changed.add('folded')
      this.examples.push(...segment.examples)
      if (segment.examples.length > 0) this.changed.add('examples')
    }
  }

  /** Counts the trial if it is one. */
  private isExample(trial: TrialRecord): boolean {
    const found = trial.failure ?? trial.clusterBug
    const isPlain = (found ?? trial.nondeterminism) === undefined && trial.known.length === 0
    // The table of a sweep needs one trial for each outcome of each experiment.
    const { experiment, workload, verdict } = trial
    const cell =
      experiment &&
      `experiment ${workload} ${experimentText(experiment.faults)} ${verdict} ` +
        `${experiment.isInjected} ${experiment.isWeak} ${hasFailedAsExpected(trial.marks)}`
    if (cell !== undefined && !this.kinds.has(cell)) {
      this.kinds.set(cell, 1)
      return true
    }
    if (isPlain && trial.verdict === 'valid') return false
    const kinds = [
      ...(found === undefined ? [] : [`failure ${found.reason}`]),
      ...(trial.verdict === 'unknown' ? [`unknown ${shapeOf(trial.reason ?? '')}`] : []),
      ...(trial.nondeterminism === undefined ? [] : ['nondeterminism']),
      ...trial.known.map(({ fix }) => `known ${fix}`),
    ]
    const seen = (kind: string): number => this.kinds.get(kind) ?? 0
    const isFirstOfItsKind = kinds.some(kind => seen(kind) === 0)
    const isNeeded = found?.isRepeated === false || (isFirstOfItsKind && (trial.crash ?? trial.mistake) !== undefined)
    const hasRoom = this.exampleCount < MAX_EXAMPLES && kinds.some(kind => seen(kind) < MAX_EXAMPLES_OF_KIND)
    if (!isNeeded && !hasRoom && !trial.known.some(({ fix }) => seen(`known ${fix}`) === 0)) return false
    this.exampleCount++
    for (const kind of new Set(kinds)) this.kinds.set(kind, seen(kind) + 1)
    return true
  }
}
