/** Measures the trials until a defect is found, with one search for each base seed. Saved searches do not run again. */
import { dirname, join } from 'node:path'
import { toJson } from '../../src/replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../src/base/files/write-file.ts'
import type { Defect, DefectId } from '../../src/catalogue/defects.ts'
import type { FaultRate } from '../../src/plan/generate-options.ts'
import type { Means } from '../../src/plan/leave-out.ts'
import { PLAN_FORMAT } from '../../src/plan/plan.ts'
import { buildId } from '../../src/stored/build-id.ts'
import { detect } from '../../src/campaign/subjects/simulation/detect.ts'
import type { WorkerPool } from '../../src/campaign/subjects/simulation/executors/worker-pool.ts'
import type { Search } from '../../src/campaign/subjects/simulation/search/blocks.ts'
import type { ShrunkFailure } from '../../src/trial/shrink-failure.ts'
import { processorSeconds, sumOf } from './processor-time.ts'
import type { SavedResults } from './saved-results.ts'

const ORACLES = { 'black-box': ['black-box'], 'white-box': ['invariants'], campaign: ['all'] } as const
export type Oracle = keyof typeof ORACLES

export const DEFAULT_BASE_SEED = 'detect'

/** How searches run. The limits count for each base seed. */
export interface Effort {
  readonly seeds: number
  /** The base seeds are this name with a number. Absent: `DEFAULT_BASE_SEED`. */
  readonly baseSeed?: string
  /** 0: no limit. */
  readonly timeMs: number
  readonly trials: number
  readonly jobs: number
  readonly search: Search
  readonly without?: Means
  readonly faultRate: FaultRate
}

export interface SearchResult {
  /** Trials until detection; null: not found within the limits. */
  readonly trials: number | null
  readonly tried: number
  readonly anomaly: string | null
  /** Wall time of the whole search, times the number of workers. */
  readonly workerMs: number
  /** Wall time of the trials themselves, summed over workers. */
  readonly busyMs: number
  readonly processorSeconds: number
}

/** Two searches for one defect from one base seed: the learning search with all techniques, and another. */
export interface Pair {
  readonly usual: SearchResult
  readonly changed: SearchResult
}

export interface Row {
  readonly defect: string
  readonly depth: number
  readonly oracle: Oracle
  /** Trials until detection, for each base seed; null: not found within the limits. */
  readonly trials: readonly (number | null)[]
  /** Infinity (null in JSON) if most base seeds did not find the defect. */
  readonly median: number
  readonly tried: number
  readonly anomalies: readonly string[]
  readonly busySeconds: number
  readonly processorSeconds: number
}

export function median(values: readonly (number | null)[]): number {
  const sorted = values.map(value => value ?? Number.POSITIVE_INFINITY).sort((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? Number.POSITIVE_INFINITY
}

/** True if a search with this effort would bring nothing beyond the saved result. */
export function isSettled(saved: SearchResult, { trials, timeMs, jobs }: Effort): boolean {
  if (saved.trials !== null) return saved.trials <= trials
  return saved.tried >= trials || (timeMs > 0 && saved.workerMs >= timeMs * jobs)
}

/** Writes the plan to a file, because the seed of a varied plan does not draw it again. */
function keepUnrelated({ plan, finding }: ShrunkFailure, folder: string): void {
  const path = join(folder, `unrelated-${plan.seed}.trial.json`)
  writeWhole(path, toJson({ format: PLAN_FORMAT, build: buildId(), plan: { ...plan, defects: [] } }))
  console.error(
    `not counted: ${path} shows ${finding.anomaly} without the defect as well, ` +
      'so the faithful build is wrong, or a checker',
  )
}

export class Searches {
  readonly effort: Effort
  private readonly saved: SavedResults
  private readonly pool: WorkerPool

  constructor(effort: Effort, saved: SavedResults, pool: WorkerPool) {
    this.effort = effort
    this.saved = saved
    this.pool = pool
  }

  /** The results of those base seeds that have one. */
  savedFor(defect: Defect, oracle: Oracle): SearchResult[] {
    return this.baseSeeds().flatMap(seed => this.saved.get<SearchResult>(this.keyOf(defect, oracle, seed)) ?? [])
  }

  /** The saved results beside those of the usual search. None if this is the usual search. */
  pairsFor(defect: Defect, oracle: Oracle): Pair[] {
    const { without, ...effort } = this.effort
    if (without === undefined && effort.search === 'learning') return []
    return this.baseSeeds().flatMap(seed => {
      const usual = this.saved.get<SearchResult>(this.keyOf(defect, oracle, seed, { ...effort, search: 'learning' }))
      const changed = this.saved.get<SearchResult>(this.keyOf(defect, oracle, seed))
      return usual === undefined || changed === undefined ? [] : [{ usual, changed }]
    })
  }

  async measure(defect: Defect, oracle: Oracle): Promise<Row> {
    const found: SearchResult[] = []
    for (const seed of this.baseSeeds()) {
      const key = this.keyOf(defect, oracle, seed)
      const saved = this.saved.get<SearchResult>(key)
      if (saved !== undefined && isSettled(saved, this.effort)) found.push(saved)
      else {
        const result = await this.search(defect, oracle, seed)
        // A search with few trials must not replace a detection that took more.
        found.push(result.trials === null && typeof saved?.trials === 'number' ? result : this.saved.save(key, result))
      }
    }
    return {
      defect: defect.id,
      depth: defect.depth,
      oracle,
      trials: found.map(({ trials }) => trials),
      median: median(found.map(({ trials }) => trials)),
      tried: sumOf(found.map(({ tried }) => tried)),
      anomalies: [...new Set(found.flatMap(({ anomaly }) => anomaly ?? []))],
      busySeconds: Math.round(sumOf(found.map(({ busyMs }) => busyMs)) / 1000),
      processorSeconds: Math.round(sumOf(found.map(result => result.processorSeconds))),
    }
  }

  private baseSeeds(): string[] {
    const { seeds, baseSeed = DEFAULT_BASE_SEED } = this.effort
    return Array.from({ length: seeds }, (_, index) => `${baseSeed}-${index + 1}`)
  }

  private keyOf({ id }: Defect, oracle: Oracle, baseSeed: string, effort = this.effort): string[] {
    const { search, faultRate, without } = effort
    return ['search', id, oracle, baseSeed, search, faultRate, without ?? '']
  }

  private async search(defect: Defect, oracle: Oracle, baseSeed: string): Promise<SearchResult> {
    const { seeds: _, ...options } = this.effort
    const began = Date.now()
    const used = processorSeconds()
    const { trials, tried, anomaly, busyMs, unrelated } = await detect(defect.id as DefectId, {
      ...options,
      baseSeed,
      checkers: ORACLES[oracle],
      pool: this.pool,
    })
    for (const failure of unrelated) keepUnrelated(failure, dirname(this.saved.path))
    return {
      trials: trials ?? null,
      tried,
      anomaly: anomaly ?? null,
      workerMs: (Date.now() - began) * options.jobs,
      busyMs,
      processorSeconds: processorSeconds() - used,
    }
  }
}
