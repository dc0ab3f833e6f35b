/**
 * The limits of a check: a number of steps (visited edges), which is deterministic, and a deadline that the caller
 * watches, because checkers never read a clock. When a limit is reached, the search stops, and the verdict is unknown
 * unless something bad was found.
 */
export interface Limits {
  readonly steps?: number
  /** Called regularly; true ends the search. */
  readonly expired?: () => boolean
}

/** About 20 seconds of search: more than any history needs that was not built to be hard. */
const DEFAULT_STEPS = 4_000_000_000
/** Steps between two calls of `expired`. */
const ASK_EVERY = 1 << 18

export class Exhausted extends Error {
  override readonly name = 'Exhausted'
}

export class Budget {
  spent = 0
  private readonly steps: number
  private readonly expired: (() => boolean) | undefined
  private nextQuestion = ASK_EVERY

  constructor({ steps = DEFAULT_STEPS, expired }: Limits = {}) {
    this.steps = steps
    this.expired = expired
  }

  /** Throws Exhausted when a limit is reached. */
  spend(steps: number): void {
    this.spent += steps
    if (this.spent > this.steps) throw new Exhausted(`the limit of ${this.steps} steps was reached`)
    if (this.spent < this.nextQuestion) return
    this.nextQuestion = this.spent + ASK_EVERY
    if (this.expired?.() === true) throw new Exhausted(`the search was stopped after ${this.spent} steps`)
  }
}
