/** The search that learns, over a whole campaign: one search for each block, and the best plans of all for a corpus. */
import { BlockSearch, type SearchOptions } from './block-search.ts'
import { BLOCK_TRIALS } from './blocks.ts'
import type { SearchFeedback, Recipe } from './knowledge.ts'

/** Limits of the corpus: plans from each block, and plans in all. */
const BEST_OF_BLOCK = 24
const MAX_IN_CORPUS = 480

export class LearningSearch {
  private readonly options: SearchOptions
  private readonly running = new Map<number, BlockSearch>()
  /** The best plans of blocks that are over. */
  private readonly best = new Map<number, readonly Recipe[]>()

  /** `earlier`: the best plans of the first blocks, if these do not run again. */
  constructor(options: SearchOptions, earlier: readonly Recipe[] = []) {
    this.options = options
    this.best.set(-1, earlier)
  }

  /** @returns undefined while a trial has not ended from which this one learns */
  recipeOf(index: number): Recipe | undefined {
    return this.searchOf(index).recipeOf(index)
  }

  /** Call after `recipeOf` has given the recipe of this trial. @returns the best plans if its block is over */
  end(index: number, outcome: SearchFeedback): readonly Recipe[] | undefined {
    const search = this.searchOf(index)
    search.end(index, outcome)
    if (!search.isOver) return undefined
    this.best.set(blockOf(index), search.best(BEST_OF_BLOCK))
    this.running.delete(blockOf(index))
    return this.best.get(blockOf(index))
  }

  /** The corpus for a later campaign: the best plans of this one, then those of the given corpus. Call at the end. */
  corpus(): Recipe[] {
    for (const [block, search] of this.running) this.best.set(block, search.best(BEST_OF_BLOCK))
    const found = [...this.best].sort(([a], [b]) => a - b).flatMap(([, recipes]) => recipes)
    return firstDistinct([...found, ...this.options.corpus])
  }

  private searchOf(index: number): BlockSearch {
    const block = blockOf(index)
    if (!this.running.has(block)) this.running.set(block, new BlockSearch(block, this.options))
    return this.running.get(block)!
  }
}

/** As many of these plans as a corpus holds. */
export const firstDistinct = (recipes: readonly Recipe[]): Recipe[] =>
  [...new Map(recipes.map(recipe => [JSON.stringify(recipe), recipe])).values()].slice(0, MAX_IN_CORPUS)

const blockOf = (index: number): number => Math.floor(index / BLOCK_TRIALS)
