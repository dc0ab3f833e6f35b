/** Reports the steps that have lost a result by overtaking another step, as failures or as a risk. */
import type { AllowedDamage } from '../../../../checkers/exceptions.ts'
import type { IdExceptions } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { overtakingRecord } from '../ids/record-findings.ts'

export function overtakingVerdict({ definition, run, steps }: CheckedRun, { overtaken = {} }: IdExceptions) {
  const { bounds, off } = definition.resolvedConditions
  const isRequired = run.mayOvertake === true || 'overtakingSteps' in bounds
  const pairs = steps
    .filter(({ id }) => id in overtaken)
    .map(step => ({ step, earlier: steps.find(({ id }) => id === overtaken[step.id])! }))
  // Samples show only one order, but whoever writes the steps of an entity has chosen their topics.
  const failing = pairs.filter(({ step }) => isRequired || step.entity === undefined)
  const others = off.includes('overtakingSteps') ? [] : pairs.filter(pair => !failing.includes(pair))
  return {
    findings: failing.map(({ step, earlier }) => overtakingRecord(step, earlier)),
    risks: others.slice(0, 1).map(({ step, earlier }): AllowedDamage => ({
      limit: 'overtakingSteps',
      amount: others.length,
      text:
        `record ${step.id} of ${step.source} lost its result by overtaking record ${earlier.id} of ` +
        `${earlier.source} (overtaking-step)`,
    })),
  }
}
