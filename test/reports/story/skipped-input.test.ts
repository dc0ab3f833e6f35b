/** Tests the story of a pipeline that commits its offset before it works on the input. */
import { expect, it } from 'vitest'
import { GUARANTEE_PLANS } from '../../../src/campaign/generated/guarantee-plans.ts'
import { decodeToken } from '../../../src/plan/token/token.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { outboxWorkloads } from '../../../workloads/pipeline-workload.ts'
import { LONG } from '../../long.ts'
import { tracedRun } from '../own-workloads.ts'

it('the append of the input and the commit past it come before the crash', LONG, async () => {
  const { plan } = decodeToken(GUARANTEE_PLANS.kraft['outbox-commit-before']!)
  const workload = outboxWorkloads.find(({ name }) => name === plan.workload)!
  const finding = runPlan(plan, workload).findings.find(({ anomaly }) => anomaly === 'missing-output')
  const { story } = await tracedRun(plan, workload, finding)
  console.log(story.map(s => `${s.time} ${s.isDecisive} ${s.text}`)) // TEMP
  expect(story.map(({ code }) => code).filter(code => code !== 'event')).toEqual([
    'appended',
    'committed',
    'fault',
    'checker',
  ])
})
