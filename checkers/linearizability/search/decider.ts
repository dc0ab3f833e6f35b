/**
 * Decides one problem, in turns of limited work. Three methods share a turn:
 * - A search with a guess, which can only prove `valid` (guess.ts).
 * - The search of all orders, which can prove both (best-first-search.ts).
 * - The refutations, which can only prove `invalid` (refute-slice.ts, refute-window.ts).
 *
 * Each gets as much work as the one before it has spent without progress, so an easy history pays for only one.
 */
import { isShippedHint } from '../own-model.ts'
import { BestFirstSearch } from './best-first-search.ts'
import { guessingSearch } from './guess.ts'
import type { Problem } from './problem.ts'
import { Slices } from './refute-slice.ts'
import { type Refutation, refuteRest, refuteWindow } from './refute-window.ts'

/** The search of all orders first gets this much work alone, which decides most short histories. */
const HEAD_START = 4_000

/** In proportion to the work of setting up the problem, and enough for a history without hard choices. */
export const firstShare = (operations: number): number => HEAD_START + 32 * operations

export class Decider {
  readonly problem: Problem
  readonly exact: BestFirstSearch
  verdict: 'valid' | 'invalid' | 'unknown' = 'unknown'
  /** Only with `invalid`. It names a hint only if that is a user's. */
  refutation: Refutation | undefined
  private readonly trustsUsersHints: boolean
  private isFirstTurn = true
  private guessing: BestFirstSearch | undefined
  private slices: Slices | undefined

  constructor(problem: Problem, trustsUsersHints = true) {
    this.problem = problem
    this.trustsUsersHints = trustsUsersHints
    this.exact = new BestFirstSearch(problem)
  }

  /** The search that has explained the most. */
  get leader(): BestFirstSearch {
    const { guessing, exact } = this
    return guessing !== undefined && this.reachOf(guessing) > exact.furthest ? guessing : exact
  }

  /** The number of required operations that are explained. */
  get explained(): number {
    return this.reachOf(this.leader)
  }

  /** Takes turns until there is a verdict, or a limit is reached. */
  finish(): this {
    const { work } = this.problem.transitions
    let share = firstShare(this.problem.count)
    do this.turn(share)
    while (this.verdict === 'unknown' && work.allows((share *= 2) + work.spent))
    return this
  }

  turn(share: number): void {
    if (this.isFirstTurn) {
      this.isFirstTurn = false
      if (this.searchAll(Math.min(share, HEAD_START)) || !this.problem.transitions.work.allows(Infinity)) return
      this.guessing = guessingSearch(this.problem)
    }
    const guessed = this.guessing?.run(share)
    if (guessed === 'found') this.verdict = 'valid'
    else {
      const left = guessed === 'paused' ? Math.min(share, this.guessing!.stuckFor) : share
      if (this.searchAll(left)) return
      this.refute(this.leader === this.exact ? Math.min(left, this.exact.stuckFor) : left)
    }
  }

  /** Goes on with the search of all orders. True if that has ended; its verdict then needs no hint. */
  searchAll(share: number): boolean {
    const ending = this.exact.run(share)
    if (ending === 'found') this.verdict = 'valid'
    if (ending === 'exhausted') this.refuted({ position: this.exact.furthest })
    return ending !== 'paused'
  }

  private refute(share: number): void {
    const { problem, explained } = this
    const { model } = problem.transitions
    if (share < HEAD_START / 2) return
    let found: Refutation | undefined
    if (model.element !== undefined) found = (this.slices ??= new Slices(problem)).refute(explained, share)
    // The states of a collection are too many for a sweep from the start.
    if (model.leaves !== undefined || model.element === undefined)
      found ??= refuteWindow(problem, explained, share) ?? refuteRest(problem, explained, share / 4)
    if (found === undefined) return
    if (found.hint === undefined || isShippedHint(model, found.hint)) this.refuted({ position: found.position })
    else if (this.trustsUsersHints) this.refuted(found)
  }

  private refuted(refutation: Refutation): void {
    this.verdict = 'invalid'
    this.refutation = refutation
  }

  /** A search with a guess has a problem of its own, with other positions. */
  private reachOf({ problem, furthest }: BestFirstSearch): number {
    return furthest === problem.count ? this.problem.count : this.problem.positionAt(problem.returns[furthest]!)
  }
}
