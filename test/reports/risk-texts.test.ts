/** A risk fails no campaign, so its files must not read as a failure, or claim more than its run has shown. */
import { expect, it } from 'vitest'
import { outcomeOfRun } from '../../reports/ci/junit.ts'
import { riskSection } from '../../reports/condition-sentence.ts'
import { summaryMarkdown, terminalDigest } from '../../reports/text/terminal-digest.ts'
import { damageOfRun } from '../../src/campaign/subjects/process/run-damage.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ProcessRun } from '../../src/trial/process/run-processes.ts'
import { model } from './model.ts'

it.each(['SAFETY', 'LIVENESS', 'UNKNOWN'] as const)('a risk whose run has the badge %s fails no CI job', badge => {
  const risk = { ...model(), verdict: { ...model().verdict, badge, risk: { text: '', require: 'vary: true' } } }
  expect(outcomeOfRun(risk, 'text')).toEqual({ skipped: 'risk: Record 17 is gone.', output: 'text' })
  expect(terminalDigest(risk, null)).toMatch(/^RISK lost-write/)
  expect(summaryMarkdown(risk)).toMatch(/^## RISK [^]*It is a failure with `vary: true`/)
})

it.each([
  [{}, 'even without a fault'],
  [{ faults: ['cut after Produce'] }, 'after a fault like this: cut after Produce'],
  [{ hasRandomEvents: true }, 'after delays or broken connections like those of this run'],
  [{ mayLackFaults: true }, 'as in this run'],
])('the risk of a run with %j can happen %s', (more, clause) => {
  const run = { faults: [], hasRandomEvents: false, mayLackFaults: false, ...more }
  expect(riskSection({} as Plan, run, '').text).toBe(`In production, it can happen ${clause}.`)
})

it('the damage of real processes names the experiment of its record', () => {
  const finished = ['kill', 'cut'].map((fault, at) => ({ experiment: [{ fault, point: 'before A' }], ids: [at + 5] }))
  const result = { verdict: 'valid', results: [{ risks: [{ id: 6 }, { id: 1 }, {}] }] }
  const found = damageOfRun({ plan: { cluster: {} }, result, finished } as unknown as ProcessRun)
  expect(found.map(({ damage }) => damage.faults)).toEqual(['cut before A', undefined, undefined])
})
