/**
 * Adds an import job (`workloads/pipeline/import-job.ts`), which is a classic consumer, to the `rebalance` workload.
 * Its topic is deleted, recreated and refilled at about the time of its offset commit. This can trigger the known issue
 * `offsets-by-name`.
 */
import fc, { type Random } from 'fast-check'
import { IMPORT, type OperationDraft } from '../../../config/workload.ts'
import type { PlanContext } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, nextHosts, withDrafts } from '../extension.ts'

/** Percentage of plans with such a job. */
const SHARE = 15
/** The job begins after this percentage of the fault phase, and its work lasts as long. */
const JOB = 25

export function drawImport(
  { topics, clients, operations, chaosUs }: Pick<PlanContext, 'topics' | 'clients' | 'operations' | 'chaosUs'>,
  random: Random,
): Extension {
  const percent = (min: number, max: number) => fc.integer({ min, max })
  const { share, before, recreation, after } = drawOne(
    fc.record({
      share: percent(0, 99),
      before: fc.array(percent(0, JOB - 5), { minLength: 1, maxLength: 3 }),
      recreation: percent(JOB, 2 * JOB + 10),
      after: fc.array(percent(1, JOB), { minLength: 2, maxLength: 6 }),
    }),
    random,
  )
  const [input] = topics
  const app = clients.find(client => client.kind === 'app')
  const feeder = clients.find(client => client.kind === 'producer')
  if (share >= SHARE || input === undefined || app === undefined || feeder === undefined)
    return { operations, addedTopics: [], addedClients: [] }
  const [job, admin, producer] = nextHosts(clients)
  const { topic, group, script } = IMPORT
  const part = (percentage: number): number => Math.round((chaosUs * percentage) / 100)
  const sends = [...before, ...after.map(later => recreation + later)].map((at): OperationDraft => ({
    at: part(at),
    client: producer,
    f: 'send',
    topic,
    partition: 0,
    key: null,
    size: 0,
  }))
  const { groupInstanceId: _, ...consumer } = app.consumer
  return {
    operations: withDrafts(operations, [
      { at: part(JOB), client: job, f: 'run', script, workUs: part(JOB) },
      { at: part(recreation), client: admin, f: 'recreate-topic', topic },
      ...sends,
    ]),
    addedTopics: [{ ...input, name: topic, partitions: 1 }],
    addedClients: [
      {
        ...app,
        host: job,
        consumer: { ...consumer, groupId: group, groupProtocol: 'classic', enableAutoCommit: false },
      },
      { host: admin, kind: 'admin', config: app.config },
      { ...feeder, host: producer },
    ],
    words: ['import job'],
  }
}
