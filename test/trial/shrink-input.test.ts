/** Shrinking keeps the failure that was found, and goes back to the user's own input where that suffices. */
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { isInputOperation } from '../../src/config/input.ts'
import { defineService } from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { scenarioOf } from '../../src/plan/sweep/scenario.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { keepsFailure } from '../../src/trial/same-failure.ts'
import { shrinkWithConditions } from '../../src/trial/shrink-conditions.ts'
import { firstBad } from '../../src/trial/trial-result.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import { LONG } from '../long.ts'

const differing = (column: string, actual: string, expected: string, drift?: string): Finding =>
  ({
    anomaly: 'wrong-state',
    checker: 'runs',
    isUsers: true,
    isBuiltIn: true,
    evidence: { place: 'table runs', difference: 'changed', values: [{ column, actual, expected }], drift },
  }) as never

const STATUS = differing('status', 'started', 'failed')
const TOTAL = differing('rows', '24', '12', 'surplus')

it.each([
  [STATUS, differing('status', 'started', 'failed'), true],
  [STATUS, differing('rows', '1840', '1841'), false],
  [STATUS, differing('status', 'started', 'succeeded'), false],
  [TOTAL, differing('rows', '2', '1', 'surplus'), true],
  [TOTAL, differing('rows', '0', '1', 'deficit'), false],
])('a smaller plan must have the same column wrong in the same way (%#)', (found, other, isKept) => {
  expect(keepsFailure({ workload: 'runs', operations: [] }, found, other)).toBe(isKept)
})

it("a word may change once the user's arbitrary has shrunk it", () => {
  const operations = [{ f: 'send', input: { data: '', seed: 1, path: [0] } }] as never
  expect(keepsFailure({ workload: 'runs', operations }, STATUS, differing('status', 'a', 'b'))).toBe(true)
})

it('a stale status stays that status, and is shown with an entity of the samples', LONG, async () => {
  const steps = (first: number, second: number) => [first, second].map(sample => ({ topic: 'runs', sample }))
  const workload = defineService({
    name: 'statuses',
    entry: resolve('test/service/programs/statuses.cjs'),
    env: { DATABASE_URL: '{postgres}', KAFKA_BROKERS: '{kafka}' },
    feeds: [
      {
        name: 'runs',
        samples: { file: resolve('test/service/programs/statuses.jsonl'), ids: ['value.eventId', 'value.runId'] },
      },
    ],
    entities: [
      { name: 'good', steps: steps(1, 3) },
      { name: 'bad', steps: steps(2, 4) },
    ],
    postgres: { migrations: resolve('test/service/programs/statuses.sql') },
  })
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    workload: workload.name,
    scenario: scenarioOf('pause before postgres INSERT runs'),
    conditions: { keyBursts: 6, jitter: 20 },
    variant: 'mixed:shared:value.runId',
  }
  const plan = await planOfSeed('2d2tsec6or', options, workload)
  const result = await runTrial(plan, workload, {})
  const finding = firstBad(result)!
  expect(finding.title).toMatch(/is started, expected succeeded/)
  const shrunk = await shrinkWithConditions({ plan, workload, result, finding }, { shrinkBudget: 100 })
  expect(shrunk.finding.title).toMatch(/is started, expected succeeded/)
  expect([shrunk.plan.variant, shrunk.plan.conditions]).toEqual([undefined, undefined])
  const entities = shrunk.plan.operations.filter(isInputOperation).map(({ input }) => input?.entity?.name)
  expect(entities).toEqual(['good', 'good'])
  expect(shrunk.before.operations).toBeGreaterThan(50)
})
