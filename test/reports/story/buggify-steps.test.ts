/** Tests which buggify actions (forced rare behaviours, such as an early segment roll) a story shows. */
import { expect, it } from 'vitest'
import { buildStory } from '../../../reports/story/build-story.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../../workloads/index.ts'

it('a story shows all buggify actions of a shrunk plan, and otherwise only those on its own hosts', async () => {
  const { plan: shrunk } = readPlanFile('test/corpus/kafka-9279-commit-without-refused-record.trial.json')
  const needed = 'force:client-3:full-buffer:orders:1'
  const others = [2, 3, 4, 5].map(nth => `force:broker-5:early-roll:__cluster_metadata:${nth}`)
  const fired = [...others, needed].map(key => ({ key, value: 1 }))
  const plan: Plan = { ...shrunk, buggify: ['full-buffer', 'early-roll'], choices: { mode: 'explicit', fired } }
  const { result, timeline, trace } = await traceRun({ plan, token: undefined }, findWorkload(plan.workload)!)
  const { findings, history, choicesFired } = result
  expect(choicesFired).toHaveLength(fired.length)

  const finding = findings.find(({ anomaly }) => anomaly === 'torn-transaction')
  const shownKeys = (isMinimal: boolean): string[] =>
    buildStory({ plan, finding, findings, timeline, trace, history, isShipped: true, isMinimal })
      .flatMap(({ event }) => (event === null ? [] : trace.at(timeline.events[event]!.row)))
      .flatMap(traced => (traced.type === 'choice' ? traced.key : []))
  expect(shownKeys(false)).toEqual([needed])
  expect(shownKeys(true).toSorted()).toEqual([...others, needed].toSorted())
})
