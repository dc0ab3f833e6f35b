/**
 * Reports the steps (input records) that have lost a result by overtaking an earlier step of their entity. That is a
 * failure if the definition or the trial's conditions say that steps may overtake each other, and otherwise a risk.
 */
import type { AllowedDamage } from '../../../../checkers/exceptions.ts'
import type { IdExceptions } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { overtakingRecord } from '../ids/record-findings.ts'
import { defined } from '../../../base/assert.ts'

export function overtakingVerdict({ definition, run, steps }: CheckedRun, { overtaken = {} }: IdExceptions) {
  const { bounds, off } = definition.resolvedConditions
  const mustTolerate = run.mayOvertake === true || 'overtakingSteps' in bounds
  const pairs = steps
    .filter(({ id }) => id in overtaken)
    .map(step => {
      const earlier = steps.find(({ id }) => id === overtaken[step.id])
      return { step, earlier: defined(earlier, 'a step can only overtake a step of the same trial') }
    })
  // Samples show only one order, so another order may never occur in production. A user who writes the steps of an
  // entity has put them into different topics on purpose, so overtaking always counts there.
  const failing = pairs.filter(({ step }) => mustTolerate || step.entity === undefined)
  const risky = off.includes('overtakingSteps') ? [] : pairs.filter(pair => !failing.includes(pair))
  return {
    findings: failing.map(({ step, earlier }) => overtakingRecord(step, earlier)),
    risks: risky.slice(0, 1).map(({ step, earlier }): AllowedDamage => ({
      limit: 'overtakingSteps',
      amount: risky.length,
      text:
        `record ${step.id} of ${step.source} lost its result by overtaking record ${earlier.id} of ` +
        `${earlier.source} (overtaking-step)`,
    })),
  }
}
