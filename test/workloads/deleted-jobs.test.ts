/**
 * Tests which undelivered jobs a confirmed `DeleteRecords` excuses. The share group of the plan skips the first records
 * of the added partition `jobs-2` (KAFKA-20742), and the jobs of a topic that is created again.
 */
import { expect, it } from 'vitest'
import { ADMINISTRATOR_HOST, type PlanOperation } from '../../src/config/workload.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { withoutDeleted } from '../../workloads/clients/drain.ts'
import { encodeRecord, plainPayload } from '../../workloads/clients/records.ts'
import type { DrainContext } from '../../workloads/contract.ts'
import { shareQueue } from '../../workloads/share-queue.ts'
import { LONG } from '../long.ts'
import { RunState } from '../../workloads/run-state.ts'

const { plan } = readPlanFile('test/corpus/known-added-partition-skips.trial.json')
const admin = { ...plan.clients.find(({ kind }) => kind === 'admin')!, host: ADMINISTRATOR_HOST }
const producer = plan.clients.find(one => one.kind === 'producer')!
const lingering = { ...producer, host: 'client-7', config: { ...producer.config, lingerMs: 750 } }

const send = (at: number, partition: number, id: number, client = 'client-6') =>
  ({ at, client, f: 'send', topic: 'jobs', partition, key: null, size: 0, id }) as const
const deleteBefore = (at: number, partition: number, before: number) =>
  ({ at, client: admin.host, f: 'delete-records', topic: 'jobs', partition, before, id: 200 }) as const
const recreate = (at: number, id: number) =>
  ({ at, client: admin.host, f: 'recreate-topic', topic: 'jobs', id }) as const

function undeliveredWith(...added: readonly PlanOperation[]) {
  const operations = [...plan.operations, ...added].sort((a, b) => a.at - b.at)
  const { findings, history } = runPlan(
    { ...plan, clients: [...plan.clients, admin, lingering], operations },
    shareQueue,
  )
  const deletions = [...history].filter(({ f, type }) => f === 'delete-records' && type === 'ok')
  expect(deletions).toHaveLength(1)
  return findings.filter(({ anomaly }) => anomaly === 'undelivered-record').map(({ key, offset }) => `${key}@${offset}`)
}

it('reports a skipped record at the offset before which records were deleted', LONG, () => {
  expect(undeliveredWith(send(5_994_876, 2, 101), deleteBefore(7_500_000, 2, 1))).toEqual(['jobs-2@1'])
})

it('excuses a deleted record, but no later one that has got its offset after a truncation', () => {
  const sendIds = new Set([1])
  const runState = new RunState({})
  runState.confirmedDeletions.add({ topic: 'jobs', partition: 0, before: 1, sendIds })
  const [deleted, later] = [1, 2].map(id => ({
    ...encodeRecord({ id, key: null, size: 0 }, plainPayload),
    topic: 'jobs',
    topicId: '',
    partition: 0,
    offset: 0,
    leaderEpoch: id,
    producerId: -1,
    timestamp: 0,
  }))
  const task = withoutDeleted({ runState } as DrainContext, [deleted!, later!])
  expect(task.next()).toEqual({ done: true, value: [later] })
})

it.each([
  ['was sent after the deletion', 7_450_000, 'client-6'],
  ['waited in its producer during the deletion', 6_700_000, lingering.host],
])('reports a skipped record at a deleted offset of a former topic, if it %s', LONG, (_, at, client) => {
  // The group skips the records of both new topics, so that it never gets offset 1 of `jobs-0`.
  const former = [recreate(6_600_000, 201), send(6_650_000, 0, 101), send(6_650_000, 0, 102)]
  const current = [recreate(7_400_000, 202), send(at, 0, 103, client), send(at, 0, 104, client)]
  expect(undeliveredWith(...former, deleteBefore(7_000_000, 0, 2), ...current)).toEqual(['jobs-0@1'])
})
