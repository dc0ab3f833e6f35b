/**
 * Measures the guarantees, row by row. A row that holds runs plans of every size. It must show no violation, and must
 * have reached its marks: rare events, such as a retry, without which it proves nothing. A witnessed row runs small
 * plans until one has its anomaly, which is then shrunk.
 *
 * Each row runs in one thread, so its result depends only on the seed. Time only adds trials to the rows that hold.
 */
import { count } from '../base/words.ts'
import type { MetadataMode } from '../config/cluster.ts'
import { losesData } from '../nemesis/fault.ts'
import type { Plan } from '../plan/plan.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import type { CampaignTotals } from '../subjects/totals.ts'
import { parallelSubject } from './core/parallel-cases.ts'
import { runSubjects } from './core/run-subjects.ts'
import type { Scheduler } from './core/scheduler.ts'
import { WorkerPool } from '../subjects/simulation/executors/worker-pool.ts'
import { type GuaranteeRow, inTableOrder } from './guarantee-row.ts'
import { GUARANTEE_ROWS } from './guarantee-rows.ts'
import { type KnownIssueOfRow, type Lane, RowTrials } from './guarantee-trials.ts'
import { ZOOKEEPER_ROWS } from './zookeeper-rows.ts'

/** Smallest number of trials after which a row holds. */
const LEAST_TRIALS = 20
/** A row that has not reached its marks runs up to this many times its least number of trials. */
const PATIENCE = 6
/** Limit of trials in the search for a witness. */
const MAX_SEARCH_TRIALS = 2_000
/** Executions for shrinking a witness. Small plans need a fraction of them. */
const WITNESS_SHRINK_BUDGET = 200
/** Executions for shrinking a plan of any size, which may be slow; `trial shrink` goes on from there. */
const SHRINK_BUDGET = 30
/** Trials that a row gets at a time while `timeMs` lasts. */
const MORE_TRIALS = 4
/** Without its mechanism a row must break for clients, not only for invariants inside the cluster. */
export const BREAKING_CHECKERS: readonly string[] = ['black-box']

type RowVerdict =
  /** As expected. Known issues of Kafka may have broken a row that holds: see `knownIssues`. */
  | 'holds'
  | 'witnessed'
  /** A guarantee was broken. */
  | 'broken'
  /** No witness was found. */
  | 'missing'
  /** No guarantee was broken, but too little happened to prove anything. */
  | 'unproven'
  /** The metadata mode cannot have the configuration. */
  | 'unavailable'

export interface RowOutcome {
  readonly row: GuaranteeRow
  readonly verdict: RowVerdict
  readonly totals: CampaignTotals
  /** The witness, or the failure that breaks the row. */
  readonly witness: ShrunkFailure | undefined
  readonly knownIssues: readonly KnownIssueOfRow[]
  /** Required marks that were not reached. */
  readonly missedMarks: readonly string[]
  /** Other measurements, in sentences. */
  readonly notes: readonly string[]
}

export interface GuaranteesOptions {
  readonly baseSeed: string
  /** With `withoutMechanism` only rows that hold. */
  readonly rows: readonly GuaranteeRow[]
  readonly jobs: number
  /** The rows that hold get more trials until this much wall time has passed since the start; 0: none. */
  readonly timeMs: number
  /** Run every row with its mechanism switched off, and expect a failure. */
  readonly withoutMechanism: boolean
  /** Absent: `MAX_SEARCH_TRIALS`. */
  readonly maxSearchTrials?: number
  readonly signal?: AbortSignal
  readonly onTrial: (row: GuaranteeRow) => void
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

/** @returns the outcomes in the order of the rows; after an interrupt only of the rows that have begun */
export async function measureGuarantees(options: GuaranteesOptions): Promise<RowOutcome[]> {
  const { baseSeed, rows, jobs, signal, onTrial, maxSearchTrials = MAX_SEARCH_TRIALS } = options
  const end = Date.now() + options.timeMs
  // Each thread compiles the cluster for itself, and this one must do so for the reports. So in a short run it takes
  // the place of a worker. In a long one the other workers would wait for it too often.
  const isShort = options.timeMs === 0 && !options.withoutMechanism
  const poolAt = (place: number): WorkerPool | undefined => (isShort && place === 0 ? undefined : new WorkerPool())
  const lanes = Array.from({ length: jobs }, (_, place): Lane => ({ pool: poolAt(place), baseSeed, signal, onTrial }))
  const outcomes = new Map<GuaranteeRow, RowOutcome>()
  const holding: RowTrials[] = []

  const measure = async (row: GuaranteeRow, lane: Lane): Promise<RowOutcome> => {
    const trials = new RowTrials(row)
    if (row.lacks !== undefined) return { ...holdingOutcome(trials), missedMarks: [], verdict: 'unavailable' }
    if (options.withoutMechanism) return breakRow(trials, lane, maxSearchTrials)
    if (row.witnesses.length > 0) return witnessRow(trials, lane, maxSearchTrials)
    const enough = (totals: CampaignTotals): boolean => isProven(row, totals)
    await trials.run(lane, { maxTrials: PATIENCE * leastTrialsOf(row), enough, shrinkBudget: SHRINK_BUDGET })
    holding.push(trials)
    return holdingOutcome(trials)
  }
  const measureOn = (lane: Lane) => async (row: GuaranteeRow) => {
    const outcome = await measure(row, lane)
    outcomes.set(row, outcome)
    await options.onRow(outcome)
    return outcome
  }
  const addTrialsOn = (lane: Lane) => async (batch: number, scheduler: Scheduler<number>) => {
    const unbroken = holding.filter(({ failures }) => failures.length === 0)
    const trials = unbroken[batch % unbroken.length]
    if (trials === undefined) return scheduler.giveUp()
    const enough = (): boolean => scheduler.limit !== undefined
    await trials.run(lane, { name: String(batch + 1), maxTrials: MORE_TRIALS, enough, shrinkBudget: SHRINK_BUDGET })
    outcomes.set(trials.row, holdingOutcome(trials))
  }

  try {
    const table = { name: 'the rows', cases: inTableOrder(rows), workers: lanes.map(measureOn) }
    await runSubjects([parallelSubject(table, options.onNextRow)], { signal })
    const more = { name: 'the rows that hold', cases: (batch: number) => batch, workers: lanes.map(addTrialsOn) }
    const timeMs = end - Date.now()
    if (timeMs > 0) await runSubjects([parallelSubject(more)], { signal, timeMs })
  } finally {
    await Promise.all(lanes.map(({ pool }) => pool?.close()))
  }
  return rows.flatMap(row => outcomes.get(row) ?? [])
}

const leastTrialsOf = (row: GuaranteeRow): number => row.leastTrials ?? LEAST_TRIALS

const missedMarksOf = (row: GuaranteeRow, { marks }: CampaignTotals): string[] =>
  row.marks.filter(mark => (marks[mark] ?? 0) === 0)

const isProven = (row: GuaranteeRow, totals: CampaignTotals): boolean =>
  totals.trials >= leastTrialsOf(row) && missedMarksOf(row, totals).length === 0

function holdingOutcome({ row, totals, failures, knownIssues }: RowTrials): RowOutcome {
  return {
    row,
    totals,
    knownIssues,
    witness: failures[0],
    missedMarks: missedMarksOf(row, totals),
    notes: notesOf(row, totals),
    verdict: totals.invalid > 0 ? 'broken' : isProven(row, totals) && totals.unknown === 0 ? 'holds' : 'unproven',
  }
}

/** Searches for the anomaly of a witnessed row. */
async function witnessRow(trials: RowTrials, lane: Lane, maxTrials: number): Promise<RowOutcome> {
  const { row, totals, failures } = trials
  const { knownIssue, search = {} } = row
  const witnesses = knownIssue === undefined ? row.witnesses : [...row.witnesses, knownIssue]
  await trials.run(lane, { maxTrials, witnesses, generate: search, shrinkBudget: WITNESS_SHRINK_BUDGET })
  // With `mayBreak`, the witness itself is a broken guarantee: the workload needs more than the row guarantees.
  const breaksGuarantee = ({ finding, plan }: ShrunkFailure): boolean =>
    (finding.status === 'bad' && !(row.mayBreak === true && witnesses.includes(finding.anomaly))) ||
    (row.onlyByLossyCrash === true && !hasLossyCrash(plan))
  let violation = failures.find(breaksGuarantee)
  let isComplete = true
  const notes: string[] = []
  const [witness] = failures
  if (row.onlyByLossyCrash === true && witness !== undefined && violation === undefined) {
    // The row also claims that nothing is lost without a lossy crash. Plans within the budget have none.
    const before = totals.trials
    const generate = { beyondBudget: false }
    await trials.run(lane, { maxTrials: leastTrialsOf(row), witnesses, generate, shrinkBudget: SHRINK_BUDGET })
    violation = failures[1]
    isComplete = totals.trials - before === leastTrialsOf(row)
    const seen = violation === undefined ? 'nothing lost' : 'records were lost, too'
    notes.push(`${count(totals.trials - before, 'trial')} of these without a lossy crash: ${seen}`)
  }
  const missedMarks = missedMarksOf(row, totals)
  const found = witness === undefined ? 'missing' : missedMarks.length === 0 && isComplete ? 'witnessed' : 'unproven'
  return {
    row,
    totals,
    knownIssues: trials.knownIssues,
    witness: violation ?? witness,
    missedMarks,
    notes,
    verdict: violation === undefined ? found : 'broken',
  }
}

/** Switches the mechanism of a row off, in the plans in which the row holds: an anomaly must appear. */
async function breakRow(trials: RowTrials, lane: Lane, maxTrials: number): Promise<RowOutcome> {
  const { row, totals, failures } = trials
  const { what, witnesses, ...generate } = row.without!
  await trials.run(lane, { maxTrials, witnesses, generate, checkers: BREAKING_CHECKERS, shrinkBudget: SHRINK_BUDGET })
  const [witness] = failures
  const verdict = witness === undefined ? 'missing' : 'witnessed'
  return { row, totals, knownIssues: trials.knownIssues, witness, missedMarks: [], notes: [what], verdict }
}

function hasLossyCrash(plan: Plan): boolean {
  return plan.faults.some(({ action }) => losesData(action))
}

function notesOf(row: GuaranteeRow, { marks }: CampaignTotals): string[] {
  if (row.id === 'clock-skew')
    return [
      `${count(marks['timestamp-minutes-off'] ?? 0, 'batch', 'batches')} had timestamps minutes off; ` +
        `a clock minutes off expired ${count(marks['retention-at-skewed-clock'] ?? 0, 'segment')}`,
    ]
  if (row.id === 'follower-reads')
    return [`consumers were sent to a follower ${count(marks['consumer-sent-to-follower'] ?? 0, 'time')}`]
  return []
}
