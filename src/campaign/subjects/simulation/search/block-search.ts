/**
 * The search that learns, within one block of trials. A block has rounds. The trials of a round are chosen together,
 * from what all rounds but the last one have brought: so workers stay busy while the last one ends, and the choice does
 * not depend on the order in which trials finish. A trial is one of these:
 *
 *   plain    a fresh draw of the next workload, as in a random search
 *   turn     a fresh draw of a workload and a size that have brought much
 *   varied   a variation of a plan that has reached rare situations
 *
 * The first rounds have nothing to learn from: their trials are plain, or plans of the corpus.
 */
import { draw32, unit } from '../../../../base/random.ts'
import { isCloseUpSeed } from '../../../../plan/swarm.ts'
import { rootOf, trialSeed } from '../../../../plan/seed-random.ts'
import type { Variation } from '../../../../plan/vary-plan.ts'
import { BLOCK_TRIALS } from './blocks.ts'
import { Knowledge, type KnownPlan, type SearchFeedback, type Recipe, type SearchTurn } from './knowledge.ts'

export interface SearchOptions {
  readonly baseSeed: string
  /** A workload that is listed twice has twice as many plain trials. */
  readonly workloads: readonly string[]
  /** Plans with which blocks begin. Each runs once in a campaign. */
  readonly corpus: readonly Recipe[]
}

const ROUND_TRIALS = 20
/** This many rounds begin before any has ended. */
const OPEN_ROUNDS = 2
/** Repeats throughout a block. */
const PLACES = ['plain', 'turn', 'varied', 'plain', 'varied'] as const
const PLAIN_SHARE = PLACES.filter(place => place === 'plain').length / PLACES.length
const CORPUS_TRIALS = OPEN_ROUNDS * ROUND_TRIALS * (1 - PLAIN_SHARE)
const VARIATIONS = ['redraw', 'redraw', 'reschedule', 'branch'] as const
/** Keeps the lists of variations short. */
const MAX_VARIATIONS = 12

export class BlockSearch {
  private readonly options: SearchOptions
  private readonly first: number
  private readonly key: number
  private readonly turns: readonly SearchTurn[]
  private readonly corpus: Recipe[]
  private readonly knowledge = new Knowledge()
  /** By place in the block. */
  private readonly chosen: Recipe[] = []
  private readonly outcomes = new Map<number, SearchFeedback>()
  /** Number of trials in `knowledge`. */
  private learned = 0
  private plainTrials: number

  constructor(block: number, options: SearchOptions) {
    this.options = options
    this.first = block * BLOCK_TRIALS
    this.key = rootOf(`${options.baseSeed}/block ${block}`).rootKey
    this.turns = [...new Set(options.workloads)].flatMap(workload =>
      [true, false].map(isCloseUp => ({ workload, isCloseUp })),
    )
    this.corpus = options.corpus.slice(block * CORPUS_TRIALS, (block + 1) * CORPUS_TRIALS)
    this.plainTrials = this.first * PLAIN_SHARE
  }

  /** @returns undefined while a round has not ended from which this trial learns */
  recipeOf(index: number): Recipe | undefined {
    const place = index - this.first
    while (this.chosen.length <= place) {
      if (!this.learnUntil(this.chosen.length - (OPEN_ROUNDS - 1) * ROUND_TRIALS)) return undefined
      this.chooseRound()
    }
    return this.chosen[place]
  }

  end(index: number, outcome: SearchFeedback): void {
    this.outcomes.set(index - this.first, outcome)
  }

  get isOver(): boolean {
    return this.learned + this.outcomes.size === BLOCK_TRIALS
  }

  /** The plans with the rarest situations, the best first. Call when the block or the campaign is over. */
  best(count: number): Recipe[] {
    this.learnUntil(this.chosen.length)
    this.knowledge.rate()
    const { plans } = this.knowledge
    const ranked = plans.toSorted((a, b) => b.worth / b.cost - a.worth / a.cost)
    return ranked.slice(0, count).map(({ recipe }) => recipe)
  }

  /** @returns false if a trial before this place has not ended */
  private learnUntil(end: number): boolean {
    for (; this.learned < end; this.learned++) {
      const outcome = this.outcomes.get(this.learned)
      const recipe = this.chosen[this.learned]!
      if (outcome === undefined) return false
      this.outcomes.delete(this.learned)
      const { workload, seed } = recipe
      this.knowledge.add(recipe, { workload, isCloseUp: isCloseUpSeed(seed, workload) }, outcome)
    }
    return true
  }

  private chooseRound(): void {
    this.knowledge.rate()
    const yields = this.knowledge.yieldsOf(this.turns)
    for (let count = 0; count < ROUND_TRIALS; count++) this.chosen.push(this.choose(this.chosen.length, yields))
  }

  private choose(place: number, yields: readonly number[]): Recipe {
    const { baseSeed, workloads } = this.options
    const seed = trialSeed(baseSeed, this.first + place)
    const kind = PLACES[place % PLACES.length]
    const given = kind === 'plain' ? undefined : this.corpus.shift()
    if (given !== undefined) return given
    if (kind === 'plain' || this.learned === 0)
      return { workload: workloads[this.plainTrials++ % workloads.length]!, seed, variations: [] }
    const varied = kind === 'varied' ? this.varied(place) : undefined
    return varied ?? freshOf(this.turns[this.pick(yields, place, 'turn')]!, seed)
  }

  private varied(place: number): Recipe | undefined {
    const { plans } = this.knowledge
    const promise = ({ worth, cost, children, recipe }: KnownPlan): number =>
      recipe.variations.length < MAX_VARIATIONS ? worth / cost / (1 + children) : 0
    const parent = plans[this.pick(plans.map(promise), place, 'parent')]
    if (parent === undefined) return undefined
    parent.children++
    return { ...parent.recipe, variations: [...parent.recipe.variations, this.variationOf(parent, place)] }
  }

  private variationOf({ situations, struck }: KnownPlan, place: number): Variation {
    const dice = draw32(this.key, place, 'dice')
    const kind = VARIATIONS[draw32(this.key, place, 'variation') % VARIATIONS.length]!
    if (kind !== 'branch') return { kind, dice }
    const rarities = situations.map(situation => this.knowledge.rarityOf(situation))
    const { atUs, server } = situations[this.pick(rarities, place, 'moment')]!
    return { kind, dice, atUs, server, struck: struck.filter(([, time]) => time <= atUs).map(([id]) => id) }
  }

  /** An index, with a probability in proportion to its weight; -1 if all weights are 0. */
  private pick(weights: readonly number[], place: number, purpose: string): number {
    let rest = unit(draw32(this.key, place, purpose)) * weights.reduce((sum, weight) => sum + weight, 0)
    return weights.findIndex(weight => (rest -= weight) < 0)
  }
}

/** Draws seeds until one gives a plan of the wanted size. */
function freshOf({ workload, isCloseUp }: SearchTurn, first: string): Recipe {
  let seed = first
  for (let attempt = 0; isCloseUpSeed(seed, workload) !== isCloseUp; attempt++) seed = trialSeed(first, attempt)
  return { workload, seed, variations: [] }
}
