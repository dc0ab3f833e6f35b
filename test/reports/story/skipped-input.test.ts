/** Tests the story of a pipeline that commits its offset before it works on the input. */
import { expect, it } from 'vitest'
import { GUARANTEE_PLANS } from '../../../src/campaign/generated/guarantee-plans.ts'
import { decodeToken } from '../../../src/stored/tokens/decode-token.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { outboxWorkloads } from '../../../workloads/pipeline-workload.ts'
import { LONG } from '../../long.ts'
import { tracedRun } from '../own-workloads.ts'

it('the append of the input and the commit past it come before the crash', LONG, async () => {
  const { plan } = decodeToken(GUARANTEE_PLANS.kraft['outbox-commit-before']!)
  const workload = outboxWorkloads.find(({ name }) => name === plan.workload)!
  const finding = runPlan(plan, workload).findings.find(({ anomaly }) => anomaly === 'missing-output')
  const { story } = await tracedRun(plan, workload, finding)
  const texts = story.map(({ text }) => text).filter(text => / appends | commits |^Fault/.test(text))
  expect(texts).toEqual(
    [/ appends the input/, / commits offset 1 .* past that input/, /^Fault: \S+ crashes/].map(one =>
      expect.stringMatching(one),
    ),
  )
})
