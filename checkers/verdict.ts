/**
 * Derives a verdict from facts. The stages of a check only add facts: findings, excuses for them (their `status`), and
 * reasons why something could not be decided. As in Jepsen, a further finding or reason never improves a verdict.
 */
import type { CheckResult, Finding, Verdict } from './contract.ts'

interface Facts extends Pick<CheckResult, 'bad'> {
  readonly findings: readonly Pick<Finding, 'status'>[]
  readonly reason?: string | undefined
}

/** Why a check could not decide. */
export type UnknownVerdict = Pick<CheckResult, 'isHopeless' | 'isReferenceStuck'> & { readonly reason: string }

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
  deriveVerdict({ findings, reason: results.find(({ reason }) => reason !== undefined)?.reason })

export const withTrialVerdict = <T extends TrialFacts>(trial: T) => ({ ...trial, verdict: trialVerdict(trial) })
