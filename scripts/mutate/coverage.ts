/** The figures of branch coverage, and the lists of rare branches and of error branches that never ran. */
import { type Baseline, finished } from './baseline.ts'
import type { Branch } from './branches.ts'
import { partOf, PARTS } from './scope.ts'

/** The parts whose error branches are summed up: those that respond to requests, and those that send them. */
const OF_REQUESTS: readonly string[] = ['broker', 'controller', 'coordinator', 'client']

/** A branch is rare if it runs in less than this share of the trials. A bug there would hardly ever act. */
const RARE_SHARE = 10 / 2_000

interface Counts {
  readonly branches: number
  readonly branchesRun: number
  /** Includes the branches that never ran, unless they have a reason. */
  readonly rare: number
  readonly errorBranches: number
  readonly errorBranchesRun: number
  /** Error branches that never ran and have a reason. They are neither run nor `neverRun`. */
  readonly withReason: number
  readonly neverRun: number
}

export interface Coverage {
  readonly trials: number
  readonly invalid: readonly string[]
  readonly unknown: readonly string[]
  readonly parts: Readonly<Record<string, Counts>>
  /** Of broker, controller, coordinators and clients. */
  readonly requests: Counts
  readonly all: Counts
  /** A line for each rare branch, which begins with the number of trials that ran it. */
  readonly rare: readonly string[]
  /** Lines for each error branch that never ran. */
  readonly neverRun: readonly string[]
  readonly withReason: readonly string[]
  /** Reasons that this campaign has refuted. */
  readonly wrongReasons: readonly string[]
}

export function coverageOf(branches: readonly Branch[], baseline: Baseline): Coverage {
  const hasRun = (index: number): boolean => baseline.ran[index]! > 0
  // The reason of a branch that ran is wrong, and holds for nothing inside of it.
  const all = branches.map(({ reason, ...branch }, index): Branch & { hasRun: boolean; runs: number } => ({
    ...branch,
    hasRun: hasRun(index),
    runs: baseline.ran[index]!,
    ...(reason === undefined || hasRun(reason.ofBranch) ? {} : { reason }),
  }))
  const trials = finished(baseline)
  const rare = all.filter(({ runs, reason }) => runs < RARE_SHARE * trials.length && reason === undefined)
  const countsOf = (parts: readonly string[]): Counts => {
    const own = all.filter(({ path }) => parts.includes(partOf(path)))
    const errors = own.filter(({ isError }) => isError)
    const missing = errors.filter(({ hasRun }) => !hasRun)
    const neverRun = missing.filter(({ reason }) => reason === undefined).length
    return {
      branches: own.length,
      branchesRun: own.filter(({ hasRun }) => hasRun).length,
      rare: rare.filter(({ path }) => parts.includes(partOf(path))).length,
      errorBranches: errors.length,
      errorBranchesRun: errors.length - missing.length,
      withReason: missing.length - neverRun,
      neverRun,
    }
  }
  const decided = new Set(all.filter(({ hasRun }) => hasRun).map(({ decision }) => decision))
  const lineOf = ({ path, line, inFunction, text, decision }: Branch): string =>
    `${path}:${line} ${decided.has(decision) ? '[other side ran] ' : ''}${inFunction}: ${text}`
  const missing = all.filter(({ isError, hasRun }) => isError && !hasRun)
  const commentOf = ({ path, reason }: Branch): string => `${path}:${reason!.line} ${reason!.why}`
  const commentsOf = (some: readonly Branch[]) => new Set(some.filter(one => one.reason !== undefined).map(commentOf))
  const upheld = commentsOf(all)
  const failures = (isUnknown: boolean): string[] =>
    trials.flatMap(({ name, failed }) =>
      failed !== undefined && (failed.by === 'unknown') === isUnknown ? [`${name}: ${failed.what}`] : [],
    )
  return {
    trials: trials.length,
    invalid: failures(false),
    unknown: failures(true),
    parts: Object.fromEntries(PARTS.map(part => [part, countsOf([part])])),
    requests: countsOf(OF_REQUESTS),
    all: countsOf(PARTS),
    rare: rare.map(branch => `${branch.runs} ${lineOf(branch)}`),
    neverRun: missing.filter(({ reason }) => reason === undefined).map(lineOf),
    withReason: missing.flatMap(one => (one.reason === undefined ? [] : [`${lineOf(one)} // ${one.reason.why}`])),
    wrongReasons: [...commentsOf(branches)].filter(comment => !upheld.has(comment)),
  }
}

const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : ['', `${title}: ${lines.length}`, ...lines]

export function coverageSummary(coverage: Coverage): string[] {
  const { trials, invalid, unknown, parts, requests, all, wrongReasons } = coverage
  const row = (name: string, cells: readonly (string | number)[]): string =>
    name.padEnd(14) + cells.map(cell => String(cell).padStart(15)).join('')
  const rowOf = ([name, counts]: readonly [string, Counts]): string => {
    const { branches, branchesRun, rare, errorBranches, errorBranchesRun, withReason, neverRun } = counts
    const share = `${((100 * branchesRun) / Math.max(1, branches)).toFixed(1)} %`
    return row(name, [branches, share, rare, errorBranches, errorBranchesRun, withReason, neverRun])
  }
  const rows = Object.entries(parts)
  return [
    `${trials} default trials without mutants: ${invalid.length} invalid, ${unknown.length} unknown`,
    row('', ['branches', 'run', 'rare', 'error branches', 'run', 'with a reason', 'never run']),
    ...rows.filter(([name]) => OF_REQUESTS.includes(name)).map(rowOf),
    rowOf(['these four', requests]),
    ...rows.filter(([name]) => !OF_REQUESTS.includes(name)).map(rowOf),
    rowOf(['all', all]),
    ...section('Invalid trials', invalid),
    ...section('Unknown trials', unknown),
    ...section('Comments "Unreached" at branches that ran', wrongReasons),
  ]
}

export function coverageList(coverage: Coverage): string[] {
  return [
    ...coverageSummary(coverage),
    ...section('Error branches that never ran', coverage.neverRun),
    ...section('Error branches that never ran, with a reason', coverage.withReason),
    ...section('Rare branches, with the number of trials that ran each', coverage.rare),
  ]
}
