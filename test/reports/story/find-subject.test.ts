/** Tests how `findSubject` finds the record that a finding is about, even if several records match its title. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { findSubject } from '../../../reports/story/find-subject.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { PartitionTimeline, Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { ServiceTrace } from './service-trace.ts'
import { FINDING } from './story-parts.ts'

const timelineOf = ({ trace }: ServiceTrace): Timeline => buildTimeline(trace, { servers: [], faults: [] })
const recordOf = (title: string, timeline: Timeline) =>
  findSubject({ title } as Finding, [], timeline)?.record ?? undefined

it('findSubject chooses the record that was stored first when records in several partitions match', () => {
  const run = new ServiceTrace()
    .write(3_000, 'client-1', 'copies', 0, '{"id":17}')
    .write(4_000, 'client-1', 'copies', 1, '{"id":17}')
    .write(1_000, 'client-1', 'tasks', 5, '{"id":17}')
    .write(2_000, 'client-1', 'tasks', 6, '{"id":17}')
  expect(recordOf('Invoice 17 is missing.', timelineOf(run))).toEqual({ partition: 'tasks-0', offset: 5 })
})

it("findSubject reads the replicas' logs only a few times when 100 records match", () => {
  const run = new ServiceTrace()
  for (let offset = 0; offset < 100; offset++) run.write(offset, 'client-1', 'tasks', offset, '{"id":17}')
  const timeline = timelineOf(run)
  const { 'tasks-0': tasks } = timeline.partitions
  expect(tasks!.records).toBe(tasks!.records)
  let logReads = 0
  const watched: PartitionTimeline = {
    ...tasks!,
    get replicas() {
      logReads++
      return tasks!.replicas
    },
  }
  expect(recordOf('Invoice 17 is missing.', { ...timeline, partitions: { 'tasks-0': watched } })).toBeDefined()
  expect(logReads).toBeLessThan(5)
})

it('findSubject finds the record of a built-in check although its title makes the id look like an offset', () => {
  const timeline = timelineOf(new ServiceTrace().write(1_000, 'client-1', 'orders', 0, '{"id":1000007}'))
  const finding: Finding = {
    ...FINDING,
    anomaly: 'skipped-by-new-group',
    title: 'Record 1000007 of topic orders was skipped: the group had no committed offset and started after it.',
    isBuiltIn: true,
    evidence: { id: 1_000_007 },
  }
  const subject = { id: '1000007', record: { partition: 'orders-0', offset: 0 } }
  expect(findSubject(finding, [], timeline)).toMatchObject(subject)
  expect(findSubject({ ...finding, records: [{ key: 'orders-0', offset: 0 }] }, [], timeline)).toMatchObject(subject)
})

it.each([
  ['a field in the title', { title: 'The bank moved 100000 cents.' }],
  ['its `records`', { title: 'The sum is wrong.', records: [{ key: 'orders-0', offset: 0 }] }],
])("findSubject names a record by its id when a user's finding leads to it by %s", (_, fields) => {
  const timeline = timelineOf(new ServiceTrace().write(1_000, 'client-1', 'orders', 0, '{"id":1000004,"cents":50000}'))
  expect(findSubject({ ...FINDING, ...fields }, [], timeline)?.id).toBe('1000004')
})
