/**
 * Reports the steps (input records) that have lost a result by overtaking an earlier step of their entity. That is a
 * failure if the definition or the trial's conditions say that steps may overtake each other, and otherwise a risk.
 */
import type { AllowedDamage } from '../../../../checkers/exemptions.ts'
import type { IdExemptions } from '../comparison.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { overtakingRecord } from '../ids/record-findings.ts'
import { defined } from '../../../base/assert.ts'

/** Only the steps that are generated from sample records have `entity`. The user's own steps of an entity lack it. */
const isFromSamples = ({ entity }: CheckedStep): boolean => entity !== undefined

/** Returns a finding for each overtaking that the service must tolerate, and at most one risk for all the others. */
export function overtakingFindingsAndRisks(
  { definition, run, steps }: CheckedRun,
  { overtaken: earlierIdByStep = {} }: IdExemptions,
) {
  const { bounds, off: disabledConditions } = definition.resolvedConditions
  const mustTolerate = run.mayOvertake === true || 'overtakingSteps' in bounds
  const pairs = steps
    .filter(({ id }) => id in earlierIdByStep)
    .map(step => {
      const earlier = steps.find(({ id }) => id === earlierIdByStep[step.id])
      return { step, earlier: defined(earlier, 'a step can only overtake a step of the same trial') }
    })
  // The user's sample records show only one order, so another order may never occur in production. A user who writes
  // the steps of an entity has put them into different topics on purpose, so overtaking always counts there.
  const failingPairs = pairs.filter(({ step }) => mustTolerate || !isFromSamples(step))
  const riskyPairs = disabledConditions.includes('overtakingSteps')
    ? []
    : pairs.filter(pair => !failingPairs.includes(pair))
  return {
    findings: failingPairs.map(({ step, earlier }) => overtakingRecord(step, earlier)),
    risks: riskyPairs.slice(0, 1).map(({ step, earlier }): AllowedDamage => ({
      // This is the condition that the user can set to make the risk a failure.
      limit: 'overtakingSteps',
      amount: riskyPairs.length,
      text:
        `record ${step.id} of ${step.source} lost its result by overtaking record ${earlier.id} of ` +
        `${earlier.source} (overtaking-step)`,
    })),
  }
}
