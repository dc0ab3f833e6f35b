/** The limits of a search, and what it found. */

export interface LinearizabilityLimits {
  /** The number of steps; each places one operation. The same history always uses up a budget at the same place. */
  readonly budget: number
  /** Called regularly; true: the time is up. */
  readonly deadline?: () => boolean
}

export interface SearchResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** The limit that ended the search; only with `unknown`. */
  readonly exhausted?: 'budget' | 'time'
  /** Rows in an order that explains the whole history, or the longest part that could be explained. */
  readonly order: Int32Array
  /** The row that must come next but cannot; -1: none. */
  readonly impossible: number
  /**
   * False if the operations that returned up to `impossible` are known to be wrong together, but the longest correct
   * part is not known.
   */
  readonly isFirst: boolean
  /** The numbers of the states in which `impossible` was tried. */
  readonly states: readonly number[]
  readonly steps: number
  /** How many configurations (the operations placed so far, and the state) the search has visited. */
  readonly configurations: number
}

export interface PassResult extends SearchResult {
  /** The whole result is final, and no second search is needed. */
  readonly isCertain: boolean
  /**
   * The verdict `invalid` is final, although this pass may let operations of unknown outcome take effect any number of
   * times (see search.ts): even then no order explains the operations that returned up to `furthestRow`.
   */
  readonly isImpossible: boolean
  /** The row that returns first among those not placed at the furthest position that the search reached; -1: none. */
  readonly furthestRow: number
}
