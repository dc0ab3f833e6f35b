/**
 * The leader of a share-partition moves right after it has stored an acknowledgement, while workers take fewer records
 * at a time than a batch has. The next leader then finds records of one batch in different states.
 */
import fc, { type Random } from 'fast-check'
import type { ClientSpec } from '../../../config/workload.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { handover } from '../handover.ts'

/** Percentage of plans with such a failover, among those with crashes. */
const SHARE = 25
const LINGER_MS = 20

export function drawShareFailover(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { families, topics, clients, firstId } = bounds
  const [queue] = topics
  if (drawOne(fc.nat(99), random) >= SHARE || queue === undefined || !families.includes('crash')) return {}
  const where = { topic: queue.name, partition: 0 }
  const { nth, action, maxPollRecords } = drawOne(
    fc.record({
      nth: fc.integer({ min: 1, max: 4 }),
      maxPollRecords: fc.constantFrom(1, 1, 3),
      action: handover(bounds, where),
    }),
    random,
  )
  const splitBatches = (client: ClientSpec): ClientSpec => {
    if (client.kind === 'producer') return { ...client, config: { ...client.config, lingerMs: LINGER_MS } }
    if (client.kind !== 'share') return client
    return { ...client, config: { ...client.config, shareAcquireMode: 'record_limit', maxPollRecords } }
  }
  return {
    clients: clients.map(splitBatches),
    faults: [
      { id: firstId, when: { on: { kind: 'share-records', change: 'acknowledged', ...where }, nth, after: 0 }, action },
    ],
    wordsOfFaults: ['a failover after an acknowledgement'],
  }
}
