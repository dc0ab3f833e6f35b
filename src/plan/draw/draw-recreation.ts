/**
 * A second topic for the group of the `rebalance` workload, which an admin client deletes and creates again. The topic
 * stays empty. It gives members assignments with topic ids that their metadata lacks, and commits and offset fetches
 * that the coordinator refuses, while they must go on reading their input.
 * These draws have their own random stream, see `additions.ts`.
 */
import fc, { type Random } from 'fast-check'
import type { ClientSpec, PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { Addition, Surroundings } from '../additions.ts'
import { drawOne } from '../seed-random.ts'

export interface Recreation extends Addition {
  readonly operations: readonly PlanOperation[]
  readonly addedTopics: readonly TopicSpec[]
  readonly addedClients: readonly ClientSpec[]
}

/** Percentage of plans with such a topic. */
const SHARE = 25
const TOPIC = 'experiments'

export function drawRecreation(
  { topics, clients, operations, chaosUs }: Pick<Surroundings, 'topics' | 'clients' | 'operations' | 'chaosUs'>,
  random: Random,
): Recreation {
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
  const client = `client-${clients.length + 1}`
  const firstId = Math.max(...operations.map(({ id }) => id)) + 1
  const recreations = times.map((at, index): PlanOperation => ({
    at,
    client,
    f: 'recreate-topic',
    topic: TOPIC,
    id: firstId + index,
  }))
  const subscribed = operations.map(operation =>
    operation.f === 'run' ? { ...operation, alsoSubscribes: TOPIC } : operation,
  )
  return {
    operations: [...subscribed, ...recreations].sort((a, b) => a.at - b.at),
    addedTopics: [{ ...input, name: TOPIC, partitions }],
    addedClients: [{ host: client, kind: 'admin', config: app.config }],
    words: ['topic created again'],
  }
}
