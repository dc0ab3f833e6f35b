/** A sample of `npm run test:e2e -- postgres`: the simulated PostgreSQL agrees with a real one. */
// @module-tag long
import { expect, it } from 'vitest'
import { compareSchedules } from './compare.ts'

it('gives the results of a real server for generated schedules', async () => {
  const { differences, counts } = await compareSchedules(20)
  expect(differences.join('\n\n')).toBe('')
  expect(counts.waits).toBeGreaterThan(20)
})
