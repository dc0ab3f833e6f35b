/** Tests that the story of a monitor's finding has the decision that broke the rule, for defects with a known cause. */
// @module-tag long
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { textOf } from './story-parts.ts'

async function storyOf(name: string, anomaly = 'candidate-completeness') {
  const { plan } = readPlanFile(fileURLToPath(new URL(`../../corpus/${name}.trial.json`, import.meta.url)))
  const { result, timeline, trace } = await traceRun({ plan, token: undefined }, findWorkload(plan.workload)!)
  const { findings, history } = result
  const finding = findings.find(candidate => candidate.anomaly === anomaly)!
  const story = buildStory({ plan, finding, findings, timeline, trace, history, isShipped: true, isMinimal: true })
  const steps = story.map(step => {
    const { host, fields } = timeline.events[step.event ?? -1] ?? {}
    return { ...fields, ...step, host }
  })
  return { story, steps, evidence: evidenceOf(finding) }
}

it.each<[string, object[], string?]>([
  [
    'kip-497-unconfirmed-isr',
    [
      { code: 'isr-shrink-proposed', isAccepted: false },
      { code: 'record-committed', isr: [2, 1] },
    ],
  ],
  [
    'kafka-7128-isr-below-epoch-start',
    [
      { code: 'elected', logEndOffset: 2, highWatermark: 1 },
      { code: 'first-violation', kind: 'isr-proposed', isDecisive: true },
    ],
  ],
  ['kip-903-reborn-replica-joins', [{ code: 'isr-expansion-proposed', fetchOffset: 1, isStale: true }]],
  ['kafka-7415-epoch-start-not-recorded', [{ code: 'truncated', divergingEpoch: 1, endOffset: -1 }]],
  ['kafka-7164-missed-epoch', [{ code: 'not-truncated', host: 'broker-3', previousEpoch: 0, leaderEpoch: 2 }]],
  [
    'kip-279-fast-failover',
    [
      { code: 'not-truncated', host: 'broker-2' },
      { code: 'isr-expansion-proposed', fetchOffset: 2, isStale: false },
    ],
    'no-convergence',
  ],
  ['kip-966-unclean-restart-stays-eligible', [{ kind: 'broker-registered', brokerId: 3, unclean: false }]],
  [
    'kafka-12619-raft-early-commit',
    [
      { code: 'first-violation', host: 'controller-103' },
      { kind: 'raft-role', host: 'controller-102', epoch: 5 },
    ],
  ],
])(
  'the story of %s shows the wrong decision, and ends with the violation',
  async (name, expectedSteps, anomaly = undefined) => {
    const { steps, evidence } = await storyOf(name, anomaly)
    for (const step of expectedSteps) expect(steps).toContainEqual(expect.objectContaining(step))
    expect(steps.at(-1)!.time).toBe(evidence.time)
  },
)

it('the story of a share group shows its start offsets, and names members by their hosts', async () => {
  const { story, evidence } = await storyOf('kafka-19954-batch-from-its-beginning', 'decided-record-acquired')
  expect(story.filter(({ code }) => code === 'share-start')).toMatchObject([{ startOffset: 2 }, { startOffset: 0 }])
  expect(textOf(story)).not.toContain(evidence.memberId)
  expect(story.at(-1)!.text).toContain('client-1')
})
