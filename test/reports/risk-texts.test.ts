/** A risk fails no campaign, so its files must not read as a failure, or claim more than its run has shown. */
import { expect, it } from 'vitest'
import type { StepCauses } from '../../reports/chain/why-chain.ts'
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

const DOUBT = ' The risk may not need all that this run had.'
const FAULT = { text: '', why: { follows: [], origin: 'fault' } } as const
const decisive = (why: StepCauses) => ({ text: '', isDecisive: true, why }) as const

it.each([
  [{}, ', even without a fault.'],
  [{ mayLackFaults: true }, '.'],
  [{ faults: ['cut after Produce'] }, `. The run had this fault: cut after Produce.${DOUBT}`],
  [{ hasRandomEvents: true }, `. The run had delays or broken connections.${DOUBT}`],
  [
    { faults: ['kill'], steps: [decisive({ follows: [], isBeforeFaults: true }), FAULT] },
    `. The run had this fault: kill. The decisive step came before any fault.${DOUBT}`,
  ],
  [
    { faults: ['a', 'b', 'c'], steps: [FAULT, FAULT, decisive({ follows: [2] }), FAULT] },
    `. The run had 3 faults. The decisive step goes back to the fault in step 2.${DOUBT}`,
  ],
])('a risk is not said to need what its run had: %j', (more, rest) => {
  const run = { faults: [], hasRandomEvents: false, mayLackFaults: false, steps: [], ...more }
  expect(riskSection({} as Plan, run, '').text).toBe(`In production, it can happen as in this run${rest}`)
})

it('a risk is not said to need the conditions of its run', () => {
  const run = { faults: [], hasRandomEvents: false, mayLackFaults: false, steps: [] }
  expect(riskSection({ conditions: { backlog: 5 } } as Plan, run, '').text).toMatch(/in which 5 records.*may not need/)
})

it('the damage of real processes names the experiment of its record', () => {
  const finished = ['kill', 'cut'].map((fault, at) => ({ experiment: [{ fault, point: 'before A' }], ids: [at + 5] }))
  const result = { verdict: 'valid', results: [{ risks: [{ id: 6 }, { id: 1 }, {}] }] }
  const found = damageOfRun({ plan: { cluster: {} }, result, finished } as unknown as ProcessRun)
  expect(found.map(({ damage }) => damage.faults)).toEqual(['cut before A', undefined, undefined])
  expect(found.map(({ damage }) => damage.candidates)).toEqual([
    undefined,
    undefined,
    ['kill before A', 'cut before A'],
  ])
})
