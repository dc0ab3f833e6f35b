/** What reporters tell of a service whose instances are real processes: its rounds, and how often a failure came back. */

export interface TriedRound {
  /** Such as `kill before OffsetCommit`. */
  readonly round: string
  readonly faults: number
  /** False: one of its moments never came. */
  readonly isInjected: boolean
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly seconds: number
}

/** What the rounds of one service have covered. */
export interface Pass {
  /** Those of a record without faults, in their order. */
  readonly moments: readonly string[]
  /** Number of rounds of a full pass. */
  readonly planned: number
  /** Without the rounds that only repeat a failure. */
  readonly tried: readonly TriedRound[]
  /** Every planned round has been tried. */
  readonly isComplete: boolean
}

/** How a failure of real processes was confirmed. */
export interface Repetition {
  /** The guilty round, as in `TriedRound`. */
  readonly round: string
  readonly faults: number
  /** It failed again in `failed` of `runs` runs. */
  readonly failed: number
  readonly runs: number
}
