/** The search that learns, over a whole campaign: one search for each block, and the best plans of all for a corpus. */
import { BlockSearch, type SearchOptions } from './block-search.ts'
import { BLOCK_TRIALS } from './blocks.ts'
import type { Outcome, Recipe } from './knowledge.ts'

/** Limits of the corpus: plans from each block, and plans in all. */
const BEST_OF_BLOCK = 24
const MAX_IN_CORPUS = 480

export class LearningSearch {
  private readonly options: SearchOptions
  private readonly running = new Map<number, BlockSearch>()
  /** The best plans of blocks that are over. */
  private readonly best = new Map<number, readonly Recipe[]>()

  constructor(options: SearchOptions) {
    this.options = options
  }

  /** @returns undefined while a trial has not ended from which this one learns */
  recipeOf(index: number): Recipe | undefined {
    return this.searchOf(index).recipeOf(index)
  }

  /** Call after `recipeOf` has given the recipe of this trial. */
  end(index: number, outcome: Outcome): void {
    const search = this.searchOf(index)
    search.end(index, outcome)
    if (!search.isOver) return
    this.best.set(blockOf(index), search.best(BEST_OF_BLOCK))
    this.running.delete(blockOf(index))
  }

  /** The corpus for a later campaign: the best plans of this one, then those of the given corpus. Call at the end. */
  corpus(): Recipe[] {
    for (const [block, search] of this.running) this.best.set(block, search.best(BEST_OF_BLOCK))
    const found = [...this.best].sort(([a], [b]) => a - b).flatMap(([, recipes]) => recipes)
    const distinct = new Map([...found, ...this.options.corpus].map(recipe => [JSON.stringify(recipe), recipe]))
    return [...distinct.values()].slice(0, MAX_IN_CORPUS)
  }

  private searchOf(index: number): BlockSearch {
    const block = blockOf(index)
    if (!this.running.has(block)) this.running.set(block, new BlockSearch(block, this.options))
    return this.running.get(block)!
  }
}

const blockOf = (index: number): number => Math.floor(index / BLOCK_TRIALS)
