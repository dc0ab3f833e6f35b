/** Tests that a record which a new group has skipped gets a cause, and no advice to allow that. */
import { expect, it } from 'vitest'
import type { DetectorContext } from '../../../reports/causes/detector.ts'
import { beganAtEnd } from '../../../reports/causes/finding-causes.ts'
import { skippedRecord } from '../../../src/service/verdict/ids/record-findings.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from '../story/service-trace.ts'

it('names the begin at the end of a partition', () => {
  const record = { topic: 'orders', partition: 1, offset: 0, value: '1000007' }
  const skipped = skippedRecord({
    id: 1_000_007,
    source: 'orders',
    record,
    resetTo: 2,
    isAcknowledged: true,
    checks: 'all',
    times: {},
    deliveries: [],
  })
  const account = { cause: 'begins-at-end', text: '', source: 'a.js:3', host: 'client-3', time: 1 }
  const finding = { ...skipped, evidence: { ...skipped.evidence, account } }
  const { trace } = new ServiceTrace()
  const data = { partitions: [{ topic: 'orders', partition: 1, firstOffset: 2, lastOffset: 2 }] }
  const reads = [{ data, index: 0, event: { host: 'client-3', time: 1 } }]
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const found = beganAtEnd({ finding, timeline, trace, reads, nameOf: String } as unknown as DetectorContext)
  expect(found[0]!.proof).toEqual([0])
  expect(found).toMatchObject([
    {
      cause: {
        code: 'begins-at-end',
        source: 'a.js:3',
        evidence: { id: 1_000_007, partition: 'orders-1', offset: 0, beganAt: 2 },
      },
    },
  ])
  expect(JSON.stringify([finding, found])).not.toContain('allowed')
})
