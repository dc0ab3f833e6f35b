/** Builds the story of a service's failure from a trace that a test has written. */
import type { Finding } from '../../../checkers/contract.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from './service-trace.ts'

export const ORDER = '{"id":1000017,"key":"k9"}'
export const BILL = '{"order":1000017,"amount":12}'
const HOSTS = ['client-3', 'client-4']

/** Returns the text of each step, with the user's source line if it has one. Brokers' steps are left out. */
export function textsOf(run: ServiceTrace, title: string, evidence: Finding['evidence'] = { id: 1_000_017 }): string[] {
  return runOf(run, title, SMALL.workload, evidence)
    .story.filter(({ text }) => !text.startsWith('broker'))
    .map(({ text, source }) => (source === null ? text : `${text} ${source}`))
}

export const NEVER = 'Record 1000017 was never handled.'
export const TWICE = 'Record 1000017 was handled twice.'

export function runOf(
  { trace }: ServiceTrace,
  title: string,
  workload = SMALL.workload,
  evidence: Finding['evidence'] = { id: 1_000_017 },
  isBuiltIn = true,
) {
  const finding: Finding = {
    anomaly: title.includes('twice') ? 'handled-twice' : 'never-handled',
    checker: workload,
    isUsers: true,
    ...(isBuiltIn && { isBuiltIn }),
    status: 'bad',
    title,
    guarantee: null,
    evidence,
    steps: [],
    contradiction: '',
  }
  const operations = HOSTS.map((client, id) => ({ id, at: 0, client, f: 'run', script: 'billing' }) as const)
  const plan: Plan = { ...SMALL, workload, operations }
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  return { finding, timeline, trace, history: [], story: buildStory({ plan, finding, timeline, trace, history: [] }) }
}
