/**
 * What the finished trials of one block have brought: how many have reached each situation, and so which plans, which
 * workloads and which sizes of plans reach rare situations at little cost. Cost is counted in events, because time
 * differs from machine to machine.
 */
import type { Descent } from '../../../../plan/vary-plan.ts'
import { isPair, type Reached, type CoveredSituation, situationsOf } from '../../../../trial/coverage/situations.ts'

/** A plan, as far as the search needs it to draw it again. */
export interface Recipe extends Descent {
  readonly workload: string
}

/** Workloads and sizes of plans take turns in fresh draws. */
export interface SearchTurn {
  readonly workload: string
  readonly isCloseUp: boolean
}

export interface SearchFeedback {
  readonly events: number
  /** Undefined: the trial has no result. */
  readonly reached: Reached | undefined
  /** A plan that fails is not varied: its variations would fail for the same reason. */
  readonly isValid: boolean
}

export interface KnownPlan {
  readonly recipe: Recipe
  readonly situations: readonly CoveredSituation[]
  readonly struck: Reached['struck']
  readonly cost: number
  readonly turn: SearchTurn
  /** Sum of the rarities of its situations; `Knowledge#rate` updates it. */
  worth: number
  /** Number of its variations. */
  children: number
}

/** What drawing and checking cost beside the events of a trial. */
const OVERHEAD_EVENTS = 1_000
/** There are fifty times as many pairs as marks, and most pairs are coincidences. */
const PAIR_WORTH = 0.02
/** Each turn starts with this many assumed trials of average worth and cost, which damp its first results. */
const ASSUMED_TRIALS = 3

export class Knowledge {
  readonly plans: KnownPlan[] = []
  /** By the id of a situation: the number of trials. */
  private readonly counts = new Map<number, number>()

  add(recipe: Recipe, turn: SearchTurn, { events, reached, isValid }: SearchFeedback): void {
    if (reached === undefined) return
    const situations = situationsOf(reached)
    for (const { id } of situations) this.counts.set(id, (this.counts.get(id) ?? 0) + 1)
    const cost = events + OVERHEAD_EVENTS
    if (isValid) this.plans.push({ recipe, turn, situations, struck: reached.struck, cost, worth: 0, children: 0 })
  }

  /** Falls with the number of trials that have reached the situation, and faster for a pair. */
  rarityOf(situation: CoveredSituation): number {
    const count = this.counts.get(situation.id) ?? 1
    return isPair(situation) ? PAIR_WORTH / (count * count) : 1 / (count * Math.sqrt(count))
  }

  /** Call after `add`, before the worth of plans is used. */
  rate(): void {
    for (const plan of this.plans) plan.worth = plan.situations.reduce((sum, one) => sum + this.rarityOf(one), 0)
  }

  /** For each turn: the worth of its freshly drawn plans for each event that they have cost. */
  yieldsOf(turns: readonly SearchTurn[]): number[] {
    const fresh = this.plans.filter(({ recipe }) => recipe.variations.length === 0)
    const all = sumsOf(fresh)
    if (all.worth === 0) return turns.map(() => 1)
    const assumed = ASSUMED_TRIALS / fresh.length
    return turns.map(({ workload, isCloseUp }) => {
      const own = sumsOf(fresh.filter(({ turn }) => turn.workload === workload && turn.isCloseUp === isCloseUp))
      return (own.worth + assumed * all.worth) / (own.cost + assumed * all.cost)
    })
  }
}

function sumsOf(plans: readonly KnownPlan[]): { readonly worth: number; readonly cost: number } {
  return {
    worth: plans.reduce((sum, { worth }) => sum + worth, 0),
    cost: plans.reduce((sum, { cost }) => sum + cost, 0),
  }
}
