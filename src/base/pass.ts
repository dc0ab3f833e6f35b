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
  /** Absent in the results of earlier releases. */
  readonly network?: NetworkReport
}

/** `fallback`: isolation was asked for, but the system has no namespaces. `open`: it was not asked for. */
export type NetworkKind = 'isolated' | 'fallback' | 'open'

export interface RefusedConnection {
  readonly host: string
  /** Absent if only the lookup of the name was seen. */
  readonly port?: number
  /** As in `ports` of a definition. Absent if it is none that a trial has, or is not known. */
  readonly protocol?: string
}

/** What the processes of a service could reach. */
export interface NetworkReport {
  readonly kind: NetworkKind
  readonly refused: readonly RefusedConnection[]
  /** Databases of the definition to which no process connected. */
  readonly unusedDatabases: readonly string[]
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
