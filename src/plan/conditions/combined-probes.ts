/**
 * Generates the probes of a simulated service that combine a fault, load, other conditions and input. Each of these is
 * chosen independently, so they also meet in ways that nobody has foreseen. The choices are dealt like shuffled cards,
 * so that even a few probes have each of them.
 */
import { below, draw32 } from '../../base/random.ts'
import { type ConditionName, type Conditions, onlyConditions } from '../../config/conditions.ts'
import type { TrialChoice } from '../generate-options.ts'
import { rootOf } from '../seed-random.ts'
import type { ExperimentFault } from '../sweep/fault-catalogue.ts'
import { planSweep } from '../sweep/plan-sweep.ts'
import { CHEAP, PROBED_ALONE } from './combinations.ts'
import type { ConditionBaseline } from './condition.ts'
import { conflicts, type ConditionPlan } from './plan-conditions.ts'
import { withConditions } from './with-conditions.ts'

/** A kill erases what a service holds in memory. After the other faults, the service must go on from that state. */
const FAULTS = ['pause', 'pause', 'pause', 'kill', 'kill', 'deploy', 'cut', 'refuse'] as const
/** The share of the largest backlog and the largest latency. */
const LOADS = [0, 0, 0.75, 0.75, 1, 1, 1, 1]
const OTHER_CONDITIONS_PERCENT = 25

interface ProbeChoices extends ConditionBaseline, Pick<ConditionPlan, 'required' | 'largestLoad'> {
  /** The seed of the campaign. */
  readonly seed: string
  readonly faults: readonly ExperimentFault[]
  /** Undefined is the input of the definition. */
  readonly variants: readonly (string | undefined)[]
}

/** @param passed further conditions to choose from. One that fails by itself would hide all that the probe can show. */
export type CombinedProbe = (passed: Conditions) => TrialChoice

export function combinedProbes(choices: ProbeChoices): readonly CombinedProbe[] {
  const { points, faults, variants, required, largestLoad = {} } = choices
  const { rootKey } = rootOf(choices.seed)
  const dealt = <T>(purpose: string, cards: readonly T[], nth: number): T => {
    const order = [...FAULTS.keys()].sort((a, b) => draw32(rootKey, purpose, a) - draw32(rootKey, purpose, b))
    return cards[order[nth]! % cards.length]!
  }
  return FAULTS.map((_, nth) => passed => {
    const fault = faults.filter(one => one === dealt('fault', FAULTS, nth))
    const experiments = planSweep(points, { faults: fault, seed: '' }).firstTier.filter(([one]) => !one!.sample)
    const scenario = experiments[below(draw32(rootKey, 'point', nth), experiments.length)] ?? []
    const conditions: { [Name in ConditionName]?: number } = {}
    for (const name of ['backlog', 'latency'] as const) {
      const value = 10 * Math.ceil(((largestLoad[name] ?? 0) * dealt(name, LOADS, nth)) / 10)
      if (value > 0) conditions[name] = value
    }
    const others = { ...onlyConditions(required, name => CHEAP.includes(name)), ...passed }
    for (const name of Object.keys(others) as ConditionName[]) {
      const isChosen = below(draw32(rootKey, name, nth), 100) < OTHER_CONDITIONS_PERCENT
      const isFree = !(name in largestLoad) && !PROBED_ALONE.includes(name)
      if (isChosen && isFree && !conflicts(name, Object.keys(conditions) as ConditionName[]))
        conditions[name] = others[name]!
    }
    return withConditions<TrialChoice>({ scenario }, { conditions, variant: dealt('input', variants, nth) })
  })
}
