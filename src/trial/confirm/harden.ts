/**
 * Shrinking leaves plans that only just fail, and real servers never repeat a timing. So a plan is changed in the
 * simulation, where a try is cheap, until it fails in every rehearsal. It must go on needing what it needed: its
 * faults, and its defects.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { fitToKafka } from '../../backend/kafka/fit-plan.ts'
import type { LearnedPlacement } from '../../backend/kafka/topic-creation.ts'
import { draw32 } from '../../base/random.ts'
import type { Plan } from '../../plan/plan.ts'
import { runTrial } from '../run-plan.ts'
import { withoutFaults } from '../same-failure.ts'
import { type Rehearsal, REHEARSALS, rehearse } from './rehearse.ts'
import { findIn, type WantedFinding } from './same-finding.ts'
import { withVisibleTriggers } from './visible-triggers.ts'
import { widened } from './widen-plan.ts'
import { isAsync } from '../../config/workload-kind.ts'

/** Limits of simulated runs. One with a user's code costs about ten times as much. */
const MAX_RUNS = 400
const MAX_RUNS_OF_USERS = 80

export interface Hardened {
  readonly plan: Plan
  /** In how many of the `REHEARSALS` it fails. */
  readonly failures: number
  /** Of a rehearsal that has failed, if any has. */
  readonly placement: LearnedPlacement
  /** Without its faults it does not fail. */
  readonly needsFaults: boolean
  /** The ids of the faults that were injected in that rehearsal. */
  readonly faults: readonly number[]
}

interface Candidate {
  readonly plan: Plan
  /** The numbers of the rehearsals that have not failed. */
  readonly misses: readonly number[]
  readonly rehearsal: Rehearsal
}

/** @param onRun is called before each simulated run, and may throw to end the search */
export const harden = (
  plan: Plan,
  workload: Workload,
  wanted: WantedFinding,
  onRun: () => Promise<void>,
): Promise<Hardened> => new Hardening(workload, wanted, onRun).run(plan)

class Hardening {
  private readonly workload: Workload
  private readonly wanted: WantedFinding
  private readonly onRun: () => Promise<void>
  private runs = 0

  constructor(workload: Workload, wanted: WantedFinding, onRun: () => Promise<void>) {
    this.workload = workload
    this.wanted = wanted
    this.onRun = onRun
  }

  async run(original: Plan): Promise<Hardened> {
    const { workload } = this
    const needsFaults = !(await this.failsAsItIs(withoutFaults(original)))
    const needsDefects = original.defects.length > 0 && !(await this.failsAsItIs({ ...original, defects: [] }))
    const controls = (plan: Plan): Plan[] => [
      ...(needsFaults ? [withoutFaults(plan)] : []),
      ...(needsDefects ? [{ ...plan, defects: [] }] : []),
    ]
    const fitted = fitToKafka(needsFaults ? original : withoutFaults(original))
    const seeing = await rehearse(fitted, workload, 0, true)
    const all = Array.from({ length: REHEARSALS }, (_, nth) => nth)
    let best: Candidate = { plan: withVisibleTriggers(fitted, seeing), misses: all, rehearsal: seeing }
    // An event keeps its place when real servers are slower than any rehearsal, and a time does not.
    const starts = [withVisibleTriggers(fitted, seeing, true), best.plan]
    for (const plan of JSON.stringify(starts[0]) === JSON.stringify(starts[1]) ? starts.slice(1) : starts)
      if (best.misses.length > 0) best = (await this.better(plan, best, controls)) ?? best
    let draws = 0
    const draw = (): number => draw32(original.rootKey, 'harden', draws++)
    const mayAddOperations = !isAsync(workload)
    const limit = mayAddOperations ? MAX_RUNS : MAX_RUNS_OF_USERS
    while (best.misses.length > 0 && this.runs < limit) {
      const plan = widened({ ...best, mayAddOperations, draw })
      if (JSON.stringify(plan) !== JSON.stringify(best.plan)) best = (await this.better(plan, best, controls)) ?? best
    }
    const { plan, misses, rehearsal } = best
    const faults = rehearsal.result.faults.map(({ id }) => id)
    return { plan, faults, failures: REHEARSALS - misses.length, placement: rehearsal.placement, needsFaults }
  }

  /** @returns undefined unless the plan fails more often than the best so far, and none of its controls does */
  private async better(plan: Plan, best: Candidate, controls: (plan: Plan) => Plan[]): Promise<Candidate | undefined> {
    const others = Array.from({ length: REHEARSALS }, (_, nth) => nth).filter(nth => !best.misses.includes(nth))
    const misses: number[] = []
    let failed: readonly [nth: number, rehearsal: Rehearsal] | undefined
    for (const nth of [...best.misses, ...others]) {
      const rehearsal = await this.rehearse(plan, nth)
      if (rehearsal === undefined) misses.push(nth)
      else failed ??= [nth, rehearsal]
      // Most changes are useless, and two rehearsals that missed before show that.
      if (misses.length >= best.misses.length || (misses.length >= 2 && failed === undefined)) return undefined
    }
    const [nth, rehearsal] = failed!
    for (const control of controls(plan)) if ((await this.rehearse(control, nth)) !== undefined) return undefined
    return { plan, misses: misses.sort(), rehearsal }
  }

  /** @returns undefined unless it fails */
  private async rehearse(plan: Plan, nth: number): Promise<Rehearsal | undefined> {
    this.runs++
    await this.onRun()
    const rehearsal = await rehearse(plan, this.workload, nth)
    return findIn(rehearsal.result, this.wanted) && rehearsal
  }

  private async failsAsItIs(plan: Plan): Promise<boolean> {
    const result = await runTrial(plan, this.workload, { checkers: ['black-box'], coverage: false })
    return findIn(result, this.wanted) !== undefined
  }
}
