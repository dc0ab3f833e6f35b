/**
 * Measures the guarantees, row by row. The trials of a row run one after another, so its result depends only on the
 * stored plans and the seed. Time only adds trials to the rows that hold.
 */
import type { MetadataMode } from '../config/cluster.ts'
import { ThreadBudget } from './subjects/simulation/executors/thread-budget.ts'
import { WorkerPool } from './subjects/simulation/executors/worker-pool.ts'
import { parallelSubject } from './subjects/core/parallel-cases.ts'
import { runSubjects } from './subjects/core/run-subjects.ts'
import type { Scheduler } from './subjects/core/scheduler.ts'
import { type GuaranteeRow, inTableOrder } from './guarantee-row.ts'
import { GUARANTEE_ROWS } from './guarantee-rows.ts'
import type { Lane } from './guarantee-trials.ts'
import { RowMeasurement, type RowOptions, type RowOutcome, SHRINK_BUDGET } from './measure-row.ts'
import { SafeRowWorkers } from './safe-row-workers.ts'
import { ZOOKEEPER_ROWS } from './zookeeper-rows.ts'

/** Trials that a row gets at a time while `timeMs` lasts. */
const MORE_TRIALS = 4

export interface GuaranteesOptions extends RowOptions {
  readonly baseSeed: string
  /** With `withoutMechanism` only rows that hold. */
  readonly rows: readonly GuaranteeRow[]
  readonly jobs: number
  /** True: `jobs` is only the most, and `ThreadBudget` decides. */
  readonly hasBudget?: boolean
  /** The rows that hold get more trials until this much wall time has passed since the start; 0: none. */
  readonly timeMs: number
  readonly signal?: AbortSignal
  readonly onRun: Lane['onRun']
  /** Called when a row has its verdict, which more time may still change. Its worker waits meanwhile. */
  readonly onRow: (outcome: RowOutcome) => void | Promise<void>
  /** Called after `onRow`, in the order of the table. */
  readonly onNextRow?: (outcome: RowOutcome) => void
}

export const ROWS_BY_MODE: Readonly<Record<MetadataMode, readonly GuaranteeRow[]>> = {
  kraft: GUARANTEE_ROWS,
  zookeeper: ZOOKEEPER_ROWS,
}

export function rowsToRun(
  ids: readonly string[],
  withoutMechanism: boolean,
  mode: MetadataMode = 'kraft',
): readonly GuaranteeRow[] {
  return ROWS_BY_MODE[mode].filter(
    ({ id, without }) => (ids.length === 0 || ids.includes(id)) && (!withoutMechanism || without !== undefined),
  )
}

function startSafeRows(asked: GuaranteesOptions, threads: number): SafeRowWorkers {
  const { rows, baseSeed, plans, isFresh, withoutMechanism, maxSearchTrials, signal } = asked
  const options = { plans, isFresh, withoutMechanism, ...(maxSearchTrials !== undefined && { maxSearchTrials }) }
  const workers = new SafeRowWorkers({ rows: inTableOrder(rows), baseSeed, options }, threads, asked.onRun)
  signal?.addEventListener('abort', () => void workers.close(), { once: true })
  return workers
}

/** @returns the outcomes in the order of the rows; after an interrupt only of the rows that have begun */
export async function measureGuarantees(options: GuaranteesOptions): Promise<RowOutcome[]> {
  const { baseSeed, rows, signal, onRun } = options
  const end = Date.now() + options.timeMs
  const threadsOfSafeRows = options.timeMs === 0 && !options.isFresh && rows.length > 1 ? options.jobs - 1 : 0
  const safeRows = startSafeRows(options, threadsOfSafeRows)
  const jobs = options.jobs - safeRows.threads
  // Each thread compiles the cluster for itself, and this one must do so for the reports. So in a short run it takes
  // the place of a worker. In a long one the other workers would wait for it too often.
  const isShort = options.timeMs === 0 && !(options.withoutMechanism && options.isFresh)
  const poolAt = (place: number): WorkerPool | undefined => (isShort && place === 0 ? undefined : new WorkerPool())
  const lanes = Array.from({ length: jobs }, (_, place): Lane => ({ pool: poolAt(place), baseSeed, signal, onRun }))
  const remaining = () => ({ trials: Infinity, ms: outcomes.size < rows.length ? Infinity : end - Date.now() })
  const budget = options.hasBudget === true ? new ThreadBudget(jobs, 0, remaining) : undefined
  const outcomes = new Map<GuaranteeRow, RowOutcome>()
  const holding: RowMeasurement[] = []

  const measureOn = (lane: Lane, place: number) => async (row: GuaranteeRow) => {
    const measurement = new RowMeasurement(row, lane, options)
    const outcome = (await safeRows.outcomeOf(row)) ?? (await measurement.measure())
    if (row.without !== undefined && row.lacks === undefined && !options.withoutMechanism) holding.push(measurement)
    outcomes.set(row, outcome)
    budget?.onResult(place)
    await options.onRow(outcome)
    return outcome
  }
  const addTrialsOn = (lane: Lane, place: number) => async (batch: number, scheduler: Scheduler<number>) => {
    const unbroken = holding.filter(({ trials }) => trials.failures.length === 0)
    const measurement = unbroken[batch % unbroken.length]
    if (measurement === undefined) return scheduler.giveUp()
    const { trials } = measurement
    const enough = (): boolean => scheduler.limit !== undefined
    await trials.run(lane, { name: String(batch + 1), maxTrials: MORE_TRIALS, enough, shrinkBudget: SHRINK_BUDGET })
    outcomes.set(trials.row, measurement.safeOutcome())
    budget?.onResult(place)
  }

  try {
    const table = { name: 'the rows', cases: inTableOrder(rows), workers: lanes.map(measureOn), budget }
    await runSubjects([parallelSubject(table, options.onNextRow)], { signal })
    const more = {
      name: 'the rows that hold',
      cases: (batch: number) => batch,
      workers: lanes.map(addTrialsOn),
      budget,
    }
    const timeMs = end - Date.now()
    if (options.timeMs > 0 && timeMs > 0) await runSubjects([parallelSubject(more)], { signal, timeMs })
  } finally {
    budget?.end()
    await Promise.all([safeRows.close(), ...lanes.map(({ pool }) => pool?.close())])
  }
  return rows.flatMap(row => outcomes.get(row) ?? [])
}
