/** The result of one trial: plain data, so that it can be saved, compared and reported. */
import type { CheckResult, Finding, Verdict } from '../../checkers/contract.ts'
import type { Micros } from '../base/time.ts'
import type { Operation } from '../history/operation.ts'
import type { FiredFault } from '../nemesis/injected-faults.ts'
import type { LateFix } from '../plan/plan.ts'
import type { MarkCounts } from './coverage/coverage.ts'
import type { Reached } from './coverage/situations.ts'
import { firstReason, reasonIn, type UnknownReason } from '../../checkers/verdict.ts'
import type { OperationStats } from '../history/operation-stats.ts'
import type { Digests } from '../plan/digests.ts'
import type { ExpectedFailure } from '../config/expected-failure.ts'

/** The verdict, the findings and the history of one trial, which `replayToken` returns. */
export interface TrialResult {
  readonly verdict: Verdict
  readonly results: readonly CheckResult[]
  /** All findings of all checkers, bad findings first. */
  readonly findings: readonly Finding[]
  /** The findings that `expectedFailures` names. They are not among `findings`. */
  readonly expected?: readonly ExpectedFinding[]
  /** Ids of the guarantees that the configuration gives. */
  readonly owed: readonly string[]
  readonly history: readonly Operation[]
  /** The `index` of each invocation of your generated and recorded operations. */
  readonly ownInvocations?: readonly number[]
  /** The outcomes of your generated and recorded operations, by function. */
  readonly stats?: OperationStats
  readonly digests: Digests
  /** Digest after every 1 024 events. */
  readonly checkpoints: readonly string[]
  /** How often the trial reached rare events, by name. */
  readonly marks: MarkCounts
  /** The situations that the trial reached. Only the learning search records them. */
  readonly reached?: Reached
  readonly faults: readonly FiredFault[]
  /** When the fault phase began, and each fault that fired with its time from then. Absent: it never began. */
  readonly faultPhase?: { readonly beganAt: Micros; readonly struck: readonly (readonly [id: number, atUs: Micros])[] }
  /** Findings of the monitors that only guide a search. They are not in the verdict. */
  readonly guides?: readonly Finding[]
  /** Faults that could not fire, for instance because their target was down already. */
  readonly skippedFaults: readonly { readonly id: number; readonly why: string }[]
  /** Every probabilistic event that happened, such as a delayed message, in order. */
  readonly choicesFired: readonly { readonly key: string; readonly value: number }[]
  readonly virtualUs: number
  /** True when the drain, the last phase of the trial, has read every partition to its end. */
  readonly drained: boolean
  /** Names of the checkers that gave `results`. */
  readonly checkers: readonly string[]
  /** A violation that is neither permitted nor known, in the run with the fix that proved a known issue of this run. */
  readonly violationWithFix?: {
    readonly anomaly: string
    readonly fixes: readonly LateFix[]
    /** Replays the run with the fix. Absent if its plan is too large for a token, or contains a credential. */
    readonly token?: string
  }
}

export interface ExpectedFinding {
  readonly finding: Finding
  readonly entries: readonly ExpectedFailure[]
}

/** The finding that makes a trial fail: the first bad finding. */
export function firstBad(result: TrialResult): Finding | undefined {
  return result.findings.find(finding => finding.status === 'bad')
}

/** The reason of the first checker that could not decide. */
export function whyUnknown({ results }: Pick<TrialResult, 'results'>): UnknownReason | undefined {
  // A result is invalid here also if the workload allows all its findings.
  return reasonIn(results.find(({ verdict }) => verdict === 'unknown')) ?? firstReason(results)
}

/** True for findings of the same anomaly, guarantee and status, which shrinking must preserve. */
export function sameAnomaly(a: Finding, b: Finding): boolean {
  return a.anomaly === b.anomaly && a.guarantee === b.guarantee && a.status === b.status
}
