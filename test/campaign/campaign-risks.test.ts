/** Tests which risks a campaign lists beside its failures. */
import { expect, it } from 'vitest'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { distinctRisks, risksOf } from '../../src/campaign/campaign-risks.ts'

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
