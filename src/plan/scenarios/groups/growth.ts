/**
 * Adds a partition to the topic of the `share-queue` workload while its group is reading, and a producer that writes to
 * it (`workloads/clients/grow-queue.ts`). This can trigger the known issue KAFKA-20742.
 */
import fc, { type Random } from 'fast-check'
import type { OperationDraft } from '../../../config/workload.ts'
import type { PlanContext } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, nextHosts, withDrafts } from '../extension.ts'

/** Percentage of plans with such a partition. */
const SHARE = 15

export function drawGrowth(
  { topics, clients, operations, chaosUs }: Pick<PlanContext, 'topics' | 'clients' | 'operations' | 'chaosUs'>,
  random: Random,
): Extension {
  const { share, at, delays } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      at: fc.integer({ min: 0, max: Math.round(0.75 * chaosUs) }),
      delays: fc.array(fc.integer({ min: 0, max: Math.round(0.2 * chaosUs) }), { minLength: 2, maxLength: 6 }),
    }),
    random,
  )
  const [queue] = topics
  const feeder = clients.find(client => client.kind === 'producer')
  const worker = clients.find(client => client.kind === 'share')
  if (share >= SHARE || queue === undefined || worker === undefined || feeder === undefined)
    return { operations, addedTopics: [], addedClients: [] }
  const [admin, client] = nextHosts(clients)
  const { name: topic, partitions: partition } = queue
  const sends = delays.map((delay): OperationDraft => ({
    at: at + delay,
    client,
    f: 'send',
    topic,
    partition,
    key: null,
    size: 0,
  }))
  return {
    operations: withDrafts(operations, [
      { at, client: admin, f: 'create-partitions', topic, count: partition + 1 },
      ...sends,
    ]),
    addedTopics: [],
    addedClients: [
      { host: admin, kind: 'admin', config: worker.config },
      { ...feeder, host: client },
    ],
    words: ['partition added'],
  }
}
