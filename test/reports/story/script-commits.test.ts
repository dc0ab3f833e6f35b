/** Tests that the story of a workload's script shows the commit that skipped a record whose row is missing. */
// @module-tag long
import { expect, it } from 'vitest'
import { billing, rowOf, storedPlan, tracedRun } from '../own-workloads.ts'

it.each([true, false])(
  'the story of a script shows the skipping commit with its line (the finding lists its record: %s)',
  async hasRecords => {
    const workload = billing('early', 'before', function* ({ log, database }) {
      for (const { value, record } of log['orders-0']!)
        if (!database.has(rowOf(value)))
          yield { anomaly: 'unpaid', title: `${rowOf(value)} is open.`, ...(hasRecords && { records: [record] }) }
    })
    const { story } = await tracedRun(storedPlan('never-billed'), workload)
    expect(story.filter(({ code, isOnChain }) => code === 'committed' && isOnChain)).toMatchObject([
      { offset: 1, source: expect.stringMatching(/own-workloads\.ts:\d+$/) },
    ])
    expect(story.filter(({ isDecisive }) => isDecisive)).toMatchObject([{ code: 'committed' }])
  },
)
