/**
 * Replaces the texts of faults in findings. Checkers copy these texts from the history, where the wording must never
 * change, because digests and tokens cover it (nemesis/recorded-text.ts). Users see the current sentences of the
 * nemesis instead.
 */
import type { CheckResult, ExplanationStep } from '../../checkers/contract.ts'
import type { InjectedFaults } from '../nemesis/injected-faults.ts'

export function wordFaults(result: CheckResult, wordsFor: InjectedFaults['wordsFor']): CheckResult {
  const word = (step: ExplanationStep): ExplanationStep => {
    const sentence = step.fact?.code === 'fault' ? wordsFor(step.fact.recorded, step.time) : undefined
    return sentence === undefined ? step : { ...step, text: `Fault: ${sentence}.` }
  }
  return { ...result, findings: result.findings.map(finding => ({ ...finding, steps: finding.steps.map(word) })) }
}
