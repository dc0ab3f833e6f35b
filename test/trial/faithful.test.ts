/** Runs a few default trials of the faithful build; `npm run test:e2e -- campaign` runs thousands. */
import { describe, expect, it } from 'vitest'
import { runTrials } from '../../src/api/vitest/index.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { LONG } from '../long.ts'

describe('the faithful build', () => {
  // Clients of `offsets` produce no records and do not retry on their own.
  const marksOf = (name: string): Record<string, number> =>
    name === 'offsets' ? { 'offset-commit-after-failover': 1 } : { 'client-retry': 5 }
  it.each(WORKLOADS.map(({ name }) => name))('is valid under %s, and things did happen', LONG, async name => {
    // In fewer trials, the ISR of some workloads never shrinks.
    const seeds = 12
    const totals = await runTrials({
      workload: name,
      seeds,
      requireMarks: { 'isr-shrink': 1, 'broker-fenced': 1, ...marksOf(name) },
    })
    expect(totals.valid + totals.known).toBe(seeds)
  })
})
