/**
 * Reports the steps (input records) that have lost a result by overtaking an earlier step of their entity. Missing
 * a whole sink is a failure. A sample that only changes a value is a risk, because the last writer may be meant to win,
 * unless the definition or the trial's conditions say that steps may overtake each other.
 */
import type { AllowedDamage } from '../../../../checkers/exemptions.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { overtakingRecord } from '../ids/record-findings.ts'
import { defined } from '../../../base/assert.ts'

/** Only the steps that are generated from sample records have `entity`. The user's own steps of an entity lack it. */
const isFromSamples = ({ entity }: CheckedStep): boolean => entity !== undefined

/** Returns a finding for each overtaking that the service must tolerate, and at most one risk for all the others. */
export function overtakingFindingsAndRisks({ definition, run, steps, comparison }: CheckedRun) {
  const { overtaken: earlierIdByStep = {} } = comparison.exceptions
  const { bounds, off } = definition.resolvedConditions
  if (off.includes('overtakingSteps') && run.mayOvertake !== true) return { findings: [], risks: [] }
  const mustTolerate = run.mayOvertake === true || 'overtakingSteps' in bounds
  const pairs = steps
    .filter(({ id }) => id in earlierIdByStep)
    .map(step => {
      const earlier = steps.find(({ id }) => id === earlierIdByStep[step.id])
      return { step, earlier: defined(earlier, 'a step can only overtake a step of the same trial') }
    })
  // A user who writes the steps of an entity has put them into different topics on purpose. A sample is only `lost`
  // despite its exemption if timing-losses.ts has found that it misses a whole sink.
  const failingPairs = pairs.filter(({ step }) => mustTolerate || !isFromSamples(step) || step.outcome === 'lost')
  const riskyPairs = pairs.filter(pair => !failingPairs.includes(pair))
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
