/** The results of a sweep (the systematic fault experiments on a service). The field names are public JSON keys. */
import type { Conditions } from '../../config/conditions.ts'

export interface TriedExperiment {
  /** The description of the experiment, such as `kill before OffsetCommit`. */
  readonly round: string
  readonly faults: number
  /** False if one of its injection points was never reached. */
  readonly isInjected: boolean
  /** The fault may have hit a write that changes nothing or is overwritten, so that its loss would not show. */
  readonly isWeak?: boolean
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** The verdict is unknown because the check of its run, which had several experiments, has found a failure. */
  readonly isBesideFailure?: boolean
  /** The verdict is valid, but its run had a failure that `expectedFailures` accepts. */
  readonly isExpected?: boolean
  readonly seconds: number
  /** The anomaly that was found, if the experiment failed. */
  readonly anomaly?: string
  /** The seed of the trial. It is set only for a simulated service. */
  readonly seed?: string
  /** The conditions of the run. They are set only for real processes. */
  readonly conditions?: Conditions
}

/** What the experiments of one service have covered. */
export interface Sweep {
  /** The injection points in the processing of a record, in order. */
  readonly moments: readonly string[]
  /** Number of experiments that were to run. */
  readonly planned: number
  /** The experiments that ran, except those that only repeated a failure to confirm it. */
  readonly tried: readonly TriedExperiment[]
  /** Every planned experiment has been tried. */
  readonly isComplete: boolean
  /** The single faults of the whole sweep that did not run, as in `TriedExperiment`. */
  readonly untried?: readonly string[]
  /** When several real programs are tested, those at whose injection points no fault was injected. */
  readonly programsWithoutFaults?: readonly string[]
  /** In a sharded sweep of real processes, the faults that this shard's baseline requires some shard to try. */
  readonly requiredOfShards?: readonly string[]
  /** What has ended the sweep early: a limit, its failures, an interrupt, or runs without a verdict. */
  readonly cutShort?: 'time' | 'rounds' | 'seeds' | 'shard' | 'failures' | 'interrupt' | 'unknown'
  /** The value of `--seeds` with which a simulated sweep is complete, if that option has ended it. */
  readonly seedsNeeded?: number
  /** The number of further experiments that a planned one covers. Only a longer campaign of an `entry` runs them. */
  readonly pruned?: number
  /** The number of trials in the schedule of a simulated service that have not run. Absent: none, or not known. */
  readonly trialsLeft?: number
  /** A required trial of a simulated service has failed, so its campaign has ended before the search for risks. */
  readonly skippedRisks?: true
  /** The trials of a simulated service that were no experiments. It is set only if its whole schedule has run. */
  readonly otherTrials?: Readonly<Record<'bounds' | 'variants' | 'random' | 'withProbes', number>>
  /** A stall that does not count as a failure, because there is no evidence for it or it did not recur. */
  readonly stall?: { readonly round: string; readonly token: string; readonly report: string | null }
  /** Every sweep of real processes has it, and no other. Its lists are absent if they were not recorded. */
  readonly network?: Pick<NetworkReport, 'kind'> & Partial<NetworkReport>
}

/** `fallback`: isolation was asked for, but the system has no namespaces. `open`: it was not asked for. */
export type NetworkKind = 'isolated' | 'fallback' | 'open'

export interface RefusedConnection {
  readonly host: string
  /** Absent if only the lookup of the name was seen. */
  readonly port?: number
  /** The protocol, named as in `ports` of a service definition. Absent if it is unsupported or unknown. */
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
  /** It failed again in `failed` of `runs` runs. Both are 0 if an interrupt or the time limit came before the first. */
  readonly failed: number
  readonly runs: number
}
