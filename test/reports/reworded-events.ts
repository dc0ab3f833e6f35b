/** Checks that `trial why`, causes and stories stay the same when our texts of events and findings are nonsense. */
import { hash } from 'node:crypto'
import { expect } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { findCauses } from '../../reports/causes/find-causes.ts'
import { involvedParts } from '../../reports/page/involved-parts.ts'
import { buildStory, hostNamer } from '../../reports/story/build-story.ts'
import { whatBroke } from '../../reports/story/cluster/what-broke.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import { causeOf } from '../../reports/trace/timeline/causes.ts'
import { chainTo } from '../../reports/trace/timeline/chain.ts'
import type { Timeline } from '../../reports/trace/timeline/timeline.ts'
import type { TrialResult } from '../../src/trial/trial-result.ts'

interface Run {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: ColumnarTrace
  readonly isShipped: boolean
}

const MAX_KEY_EVENTS = 100

export function expectSameWhenReworded(run: Run): void {
  const timeline = buildTimeline(run.trace, { servers: run.plan.cluster.servers, faults: run.result.faults })
  const events = timeline.events.map(event => ({ ...event, text: nonsense(event.text), label: '?' }))
  const faults = timeline.faults.map(fault => ({ ...fault, text: '?' }))
  const result = { ...run.result, findings: run.result.findings.map(reworded) }
  expect(explanations({ ...run, result }, { ...timeline, events, faults })).toEqual(explanations(run, timeline))
}

/** The title from a user's own `check` stays: it may be all that says which record is meant. */
const reworded = (finding: Finding): Finding => ({
  ...finding,
  title: finding.isUsers && !finding.isBuiltIn ? finding.title : nonsense(finding.title),
  contradiction: nonsense(finding.contradiction),
  steps: finding.steps.map(step => ({ ...step, text: nonsense(step.text) })),
})

/**
 * No word and no name remains. Stories and chains fold lines that read alike, or alike but for their numbers, so the
 * nonsense of two such lines is alike in the same way.
 */
function nonsense(text: string): string {
  const letters = hash('sha1', text.replace(/\d/g, ''), 'base64').replace(/[^a-z]/gi, '')
  return `${letters}${Number.parseInt(hash('sha1', text).slice(0, 12), 16)}`
}

function explanations({ plan, result: { findings, history }, trace, isShipped }: Run, timeline: Timeline) {
  const keyEvents = timeline.events.flatMap(({ weight, kind }, index) => (weight >= 2 && kind !== 'fault' ? index : []))
  const oneOfEach = new Map(findings.toReversed().map(finding => [finding.anomaly, finding]))
  const ofAnomalies = [...oneOfEach.values()].map(finding => {
    const run = { plan, finding, timeline, trace, history, isShipped, nameOf: hostNamer(plan) }
    const causes = findCauses(run, () => undefined)
    const story = buildStory({ ...run, causes })
    return {
      causes: causes.map(({ cause: { code, evidence } }) => ({ code, evidence })),
      story: story.map(step => ({ ...step, text: '' })),
      involved: involvedParts(timeline, story, !isShipped),
      why: chainTo(timeline, whatBroke(finding, { ...run, story })),
    }
  })
  return { ofAnomalies, ofKeyEvents: keyEvents.slice(0, MAX_KEY_EVENTS).map(index => causeOf(timeline, index)) }
}
