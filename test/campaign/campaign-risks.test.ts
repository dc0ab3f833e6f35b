/** Tests which risks a campaign lists beside its failures. */
import { expect, it } from 'vitest'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { risksHtml } from '../../reports/html/conditions-html.ts'
import { distinctRisks, riskKey, risksOf } from '../../src/campaign/campaign-risks.ts'
import { printServices } from '../../src/campaign/summary/service-summary.ts'
import type { SummaryOutput } from '../../src/campaign/summary/summary-output.ts'

it.each([
  ['a', 'never-handled', 'commit-before-work', 0],
  ['a', 'never-handled', 'consumer-stopped', 1],
  ['a', 'never-handled', undefined, 1],
  ['a', 'no-progress', 'commit-before-work', 1],
  ['a', 'handled-twice', undefined, 0],
  ['b', 'never-handled', 'commit-before-work', 1],
])('lists the risk of %s with %s by %s %i times', (workload, anomaly, cause, times) => {
  const failures = [
    { workload: 'a', anomaly: 'never-handled', causes: [{ code: 'commit-before-work' }] },
    { workload: 'a', anomaly: 'handled-twice', causes: [{ code: 'not-idempotent' }] },
  ]
  const workloads = { [workload]: { conditions: { risks: [{ anomaly, cause, conditions: {} }] } } }
  expect(risksOf({ failures, workloads } as unknown as CampaignOutcome)).toHaveLength(times)
})

const outcomeWith = (risks: readonly object[], damage: readonly object[] = []) =>
  ({ failures: [], workloads: { a: { conditions: { risks }, damage } } }) as unknown as CampaignOutcome
const LOSS = { anomaly: 'never-handled', write: 'topic out', cause: 'write-not-awaited', conditions: { backlog: 5 } }

it.each([
  [{}, 1],
  [{ cause: undefined }, 1],
  [{ cause: 'swallowed-error' }, 2],
  [{ write: 'table out' }, 2],
  [{ anomaly: 'handled-twice' }, 2],
])('shows a second loss under another condition, with %j, in %i risks', (change, shown) => {
  const outcome = outcomeWith([{ ...LOSS, conditions: { latency: 50 }, ...change }, LOSS])
  expect([risksOf(outcome).length, distinctRisks(outcome).length]).toEqual([2, shown])
  expect(distinctRisks(outcome).at(-1)!.cause).toBe(LOSS.cause)
})

it('shows a rewind and the copies that its seek has made as one risk', () => {
  const damage = ['copies', 'rewoundOffsets'].map(limit => ({ limit, cause: 'seeks-back', text: limit }))
  expect(distinctRisks(outcomeWith([], damage))).toMatchObject([{ limit: 'rewoundOffsets' }])
})

it.each([
  ['poison-record', true],
  ['overwritten', false],
])('names %s as the cause of a risk: %s', (cause, isNamed) => {
  expect(distinctRisks(outcomeWith([{ ...LOSS, cause }]))[0]!.text.includes(cause)).toBe(isNamed)
})

it('names the client whose known bug has fired', () => {
  expect(distinctRisks(outcomeWith([{ ...LOSS, clientBug: 'kafkajs 2.2.4' }]))[0]!.text).toContain('kafkajs 2.2.4')
})

function printedWith(cause: Cause) {
  const risk = { limit: 'ordered', amount: 1, text: 'late', token: null, command: 'trial replay' } as const
  const riskReports = { [riskKey(risk)]: { report: null, causes: [cause] } }
  const workloads = { a: { invalid: 1, damage: [risk] } }
  const outcome = { failures: [], workloads, riskReports } as unknown as CampaignOutcome
  const lines: string[] = []
  const output = { style: (_: string, text: string) => text, line: (text: string) => lines.push(text) }
  printServices(outcome, output as unknown as SummaryOutput)
  return {
    terminal: lines.join('\n'),
    page: risksHtml(distinctRisks(outcome), String),
    json: JSON.stringify(risksOf(outcome)),
  }
}

it('the terminal and the page give the cause, the line and the fix from the report of a risk', () => {
  const cause = causeOf('commit-before-work', 'It committed first.', {}, 'main.ts:26')
  for (const shown of Object.values(printedWith(cause)))
    for (const part of [cause.code, cause.text, cause.source!, cause.fix!]) expect(shown).toContain(part)
})
