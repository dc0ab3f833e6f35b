/**
 * Tests a pin whose plan has passed with changed code. That run alone proves little: a fault may wait for an event
 * that no longer happens, or fire where it does no harm. The search therefore runs the plan again with its faults at
 * other injection points. It is deterministic: the same code and pin give the same runs.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { inTurns } from '../../base/in-turns.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../../plan/plan.ts'
import { runAttributed } from '../attribution/attribute-findings.ts'
import { besideClusterBugs } from '../attribution/cluster-bugs.ts'
import { InjectionPoints } from './injection-points.ts'
import { chainTo, plansAtEveryPoint, plansWithKill, plansWithMoved, type RunWithPoints } from './move-fault.ts'
import { unfiredFaults } from './unfired-faults.ts'
import { type Assumption, assumptionsIn, mergeAssumptions } from '../../../checkers/assumptions.ts'

/** Runs of a pin that passes. A fixed service pays for them in each run of its tests. */
const RUNS = 6
/** Runs of a pin with a fault that does not fire as planned. */
const MAX_RUNS = 24

export interface PointSearch {
  /** Ids of the faults that must fire. */
  readonly required: readonly number[]
  /** True for the pinned anomaly; absent: the pin names none. */
  readonly isReported?: ((anomaly: string) => boolean) | undefined
  readonly checkers?: readonly string[] | undefined
  readonly signal?: AbortSignal | undefined
}

export interface SearchedPoints {
  readonly runs: number
  /** The run that failed; else the first valid run in which all faults fired; else the run in which the most fired. */
  readonly best: RunWithPoints
  readonly finding?: Finding
  /** What the runs have assumed, unless one has failed. */
  readonly assumptions?: readonly Assumption[]
}

export function missingFaults({ plan, result }: RunWithPoints, required: readonly number[]): Fault[] {
  const unfired = unfiredFaults(plan, result)
  return plan.faults.filter(({ id }) => required.includes(id) && unfired.includes(id))
}

export const passes = ({ result }: Pick<RunWithPoints, 'result'>): boolean =>
  (besideClusterBugs(result) ?? result).verdict === 'valid'

export async function searchPoints(first: RunWithPoints, search: PointSearch): Promise<SearchedPoints> {
  const { required, isReported, checkers } = search
  const { workload } = first
  const missing = (run: RunWithPoints): number => missingFaults(run, required).length
  const isTested = (run: RunWithPoints): boolean => missing(run) === 0 && passes(run)
  // The search goes on after a violation with another anomaly, because the pinned one says more about the fix.
  let other: Pick<SearchedPoints, 'best' | 'finding'> | undefined
  const missed = missingFaults(first, required)
  const tried = new Set<string>()
  let runs = 0
  let assumptions: readonly Assumption[] = []

  async function tryPlan(plan: Plan, endsAtAnyAnomaly: boolean) {
    search.signal?.throwIfAborted()
    tried.add(JSON.stringify(plan.faults))
    const points = new InjectionPoints(plan)
    const result = await runAttributed(plan, workload, { observers: [points], ...(checkers && { checkers }) })
    runs++
    if (result.verdict === 'valid') assumptions = mergeAssumptions(assumptions, assumptionsIn(result.results))
    const violations = result.findings.filter(({ status, isClusterBug }) => status === 'bad' && isClusterBug !== true)
    const run = { plan, workload, result, points }
    if (violations[0] !== undefined) other ??= { best: run, finding: violations[0] }
    return { run, finding: violations.find(({ anomaly }) => endsAtAnyAnomaly || isReported?.(anomaly)) }
  }

  let waiting = nextPlans(first, required)
  let best = first
  while (waiting.length > 0 && runs < (isTested(best) ? RUNS : MAX_RUNS)) {
    const { run, finding } = await tryPlan(waiting.shift()!, missed.length > 0)
    if (finding !== undefined) return { runs, best: run, finding }
    if (isTested(best) || !(isTested(run) || missing(run) < missing(best))) continue
    best = run
    // One more fault fires, so the next one is moved within this plan.
    if (missing(run) > 0) waiting = [...nextPlans(run, required).slice(0, RUNS), ...waiting]
  }
  // The nearest points may all be harmless.
  const everywhere = isReported === undefined ? [] : inTurns(plansAtEveryPoint(missed, first))
  for (const plan of everywhere.filter(({ faults }) => !tried.has(JSON.stringify(faults))).slice(0, MAX_RUNS - runs)) {
    const { run, finding } = await tryPlan(plan, false)
    if (finding !== undefined) return { runs, best: run, finding }
  }
  return { runs, best, assumptions, ...other }
}

/** Moves the faults that did not fire, and those that they wait for. If all fired, moves the first of each chain. */
function nextPlans(run: RunWithPoints, required: readonly number[]): Plan[] {
  const { plan } = run
  const missing = missingFaults(run, required)
  const faults =
    missing.length > 0
      ? missing.flatMap(fault => chainTo(fault, plan))
      : plan.faults.filter(({ id }) => required.includes(id)).map(fault => chainTo(fault, plan).at(-1)!)
  // A kill does not show that the pinned fault can fire, so it never stands in for one that has not.
  const kills = (fault: Fault): Plan[] => (missing.length > 0 ? [] : plansWithKill(fault, run))
  return inTurns([...new Set(faults)].map(fault => inTurns([...plansWithMoved(fault, run), kills(fault)])))
}
