/** What reporters say about the sweep of a service. The names of the fields are released JSON. */
import type { Conditions } from '../../config/conditions.ts'

export interface TriedExperiment {
  /** Such as `kill before OffsetCommit`. */
  readonly round: string
  readonly faults: number
  /** False: one of its injection points never came. */
  readonly isInjected: boolean
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly seconds: number
  /** Of its failure. */
  readonly anomaly?: string
  /** Only of a simulated service: the seed of its trial. */
  readonly seed?: string
  /** Only of real processes: the conditions of its run. */
  readonly conditions?: Conditions
}

/** What the experiments of one service have covered. */
export interface Sweep {
  /** The injection points of a record, in their order. */
  readonly moments: readonly string[]
  /** Number of experiments that were to run. */
  readonly planned: number
  /** Without the experiments that only repeat a failure. */
  readonly tried: readonly TriedExperiment[]
  /** Every planned experiment has been tried. */
  readonly isComplete: boolean
  /** The single faults of the whole sweep that did not run, as in `TriedExperiment`. */
  readonly untried?: readonly string[]
  /** Only of several real programs: those at whose injection points no fault was injected. */
  readonly programsWithoutFaults?: readonly string[]
  /** Only in a shard of real processes: the single faults that all shards together must try, by its baseline. */
  readonly requiredOfShards?: readonly string[]
  /** What has ended the sweep early: a limit, its failures, an interrupt, or runs without a verdict. */
  readonly cutShort?: 'time' | 'rounds' | 'seeds' | 'shard' | 'failures' | 'interrupt' | 'unknown'
  /** A stall that is no failure, since it has no evidence or never came back. */
  readonly stall?: { readonly round: string; readonly token: string; readonly report: string | null }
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

/** The id of a user of this machine. It is unknown if the client had closed its socket before the check. */
export type RefusedUser = number | 'unknown'

/** What the processes of a service could reach. */
export interface NetworkReport {
  readonly kind: NetworkKind
  readonly refused: readonly RefusedConnection[]
  /** Databases of the definition to which no process connected. */
  readonly unusedDatabases: readonly string[]
  /** Other users whose connections to a database of the trial were refused. Absent if there were none. */
  readonly refusedUsers?: readonly RefusedUser[]
}

/** How a failure of real processes was confirmed. */
export interface Repetition {
  /** The failing experiment, as in `TriedExperiment`. */
  readonly round: string
  readonly faults: number
  /** It failed again in `failed` of `runs` runs. Both are 0 if an interrupt came before the first. */
  readonly failed: number
  readonly runs: number
}
