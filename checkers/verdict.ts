/**
 * Derives a verdict from facts. The stages of a check only add facts: findings, excuses for them (their `status`), and
 * reasons why something could not be decided. As in Jepsen, a further finding or reason never improves a verdict.
 */
import type { CheckResult, Finding, Verdict } from './contract.ts'
import type { ReasonCode } from './catalogue/reason-codes.ts'

interface Facts extends Pick<CheckResult, 'bad'> {
  readonly findings: readonly Pick<Finding, 'status'>[]
  readonly reason?: string | undefined
}

/** Why a check could not decide. */
export interface UnknownReason {
  readonly reason: string
  /** Undefined only if the reason comes from a user's checker, or from a file that was stored without a code. */
  readonly reasonCode: ReasonCode | undefined
}

export type UnknownVerdict = Pick<CheckResult, 'isHopeless' | 'isReferenceStuck' | 'declaration'> & UnknownReason

type MayHaveReason = { readonly [Key in keyof UnknownReason]?: UnknownReason[Key] | undefined }

/** Gives a reason its code. If there is no reason, the result is undefined. */
export function coded(reasonCode: ReasonCode, reason: string): UnknownReason
export function coded(reasonCode: ReasonCode, reason: string | undefined): UnknownReason | undefined
export function coded(reasonCode: ReasonCode, reason: string | undefined): UnknownReason | undefined {
  return reason === undefined ? undefined : { reason, reasonCode }
}

/** Returns only the reason of a result and its code, so that they can be passed on together. */
export const reasonIn = ({ reason, reasonCode }: MayHaveReason = {}): UnknownReason | undefined =>
  reason === undefined ? undefined : { reason, reasonCode }

export const firstReason = (results: readonly MayHaveReason[]): UnknownReason | undefined =>
  reasonIn(results.find(({ reason }) => reason !== undefined))

/** Changes the text of a reason, and keeps its code. */
export const reworded = (why: UnknownReason | undefined, reword: (reason: string) => string) =>
  why && { reason: reword(why.reason), reasonCode: why.reasonCode }

/** The reason as the terminal shows it, with the code at the end of its first line. */
export const reasonLine = ({ reason, reasonCode }: MayHaveReason): string | undefined =>
  reasonCode === undefined ? reason : reason?.replace(/$/m, ` [${reasonCode}]`)

export function deriveVerdict({ findings, bad = {}, reason }: Facts): Verdict {
  // A checker lists only its first findings, but counts all of them.
  if (findings.some(({ status }) => status === 'bad') || Object.values(bad).some(count => count > 0)) return 'invalid'
  return reason === undefined ? 'valid' : 'unknown'
}

export const withVerdict = (facts: Omit<CheckResult, 'verdict'>): CheckResult => ({
  ...facts,
  verdict: deriveVerdict(facts),
})

/** The result of a check that could not run at all. */
export const unknownResult = (checker: string, why: UnknownVerdict): CheckResult =>
  withVerdict({ checker, findings: [], counts: {}, ...why })

/** A failing result keeps the reason too: if its findings are excused later, it must become unknown and not valid. */
export const withReason = (result: CheckResult, why: UnknownVerdict | undefined): CheckResult =>
  why === undefined ? result : withVerdict({ ...result, ...why })

/** The findings of a run that cannot be trusted prove nothing. They are not reported, and remain only in `counts`. */
export const untrusted = (result: CheckResult, why: UnknownVerdict | undefined): CheckResult =>
  why === undefined ? result : withReason({ ...result, findings: [], bad: {} }, why)

interface TrialFacts {
  /** The findings of all checkers, with the excuses that were found after the checkers had run. */
  readonly findings: readonly Finding[]
  readonly results: readonly CheckResult[]
}

export const trialVerdict = ({ findings, results }: TrialFacts): Verdict =>
  deriveVerdict({ findings, ...firstReason(results) })

export const withTrialVerdict = <T extends TrialFacts>(trial: T) => ({ ...trial, verdict: trialVerdict(trial) })
