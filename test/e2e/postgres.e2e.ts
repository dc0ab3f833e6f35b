/**
 * `npm run test:e2e -- postgres [SCHEDULES]`: the simulated PostgreSQL agrees with a real one. `TEST_SEED` is the seed.
 */
import { expect, inject, it } from 'vitest'
import { compareSchedules } from '../service/databases/postgres/comparison/compare.ts'

const count = Number(inject('checkArguments')[1] ?? 2_000)

it(`gives the results of a real server for ${count} generated schedules`, async () => {
  const { differences, counts, errorCodes } = await compareSchedules(count)
  const summary = `${differences.length} of ${count} schedules differ; ${JSON.stringify(counts)}; errors: ${errorCodes.join(' ')}`
  process.stdout.write(`${[...differences, summary].join('\n\n')}\n`)
  expect(differences.length).toBe(0)
  expect(errorCodes).toEqual(expect.arrayContaining(['23505', '40001', '40P01', '55P03']))
})
