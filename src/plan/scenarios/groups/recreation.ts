/**
 * Subscribes the group of the `rebalance` workload to a second, empty topic, which an admin client deletes and
 * recreates. Members then get assignments with topic ids that are not in their metadata, and the coordinator rejects
 * some commits and offset fetches. The members must keep reading their input nevertheless.
 */
import fc, { type Random } from 'fast-check'
import type { OperationDraft } from '../../../config/workload.ts'
import type { PlanContext } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, nextHosts, withDrafts } from '../extension.ts'

/** Percentage of plans with such a topic. */
const SHARE = 25
const TOPIC = 'experiments'

export function drawRecreation(
  { topics, clients, operations, chaosUs }: Pick<PlanContext, 'topics' | 'clients' | 'operations' | 'chaosUs'>,
  random: Random,
): Extension {
  const { share, partitions, times } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      partitions: fc.constantFrom(1, 2),
      times: fc.array(fc.integer({ min: 0, max: chaosUs }), { minLength: 1, maxLength: 3 }),
    }),
    random,
  )
  const [input] = topics
  const app = clients.find(client => client.kind === 'app')
  if (share >= SHARE || input === undefined || app === undefined)
    return { operations, addedTopics: [], addedClients: [] }
  const [client] = nextHosts(clients)
  const recreations = times.map((at): OperationDraft => ({ at, client, f: 'recreate-topic', topic: TOPIC }))
  const subscribed = operations.map(operation =>
    operation.f === 'run' ? { ...operation, alsoSubscribes: TOPIC } : operation,
  )
  return {
    operations: withDrafts(subscribed, recreations),
    addedTopics: [{ ...input, name: TOPIC, partitions }],
    addedClients: [{ host: client, kind: 'admin', config: app.config }],
    words: ['topic created again'],
  }
}
