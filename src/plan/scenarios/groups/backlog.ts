/**
 * Rebalances under load: a burst of input comes just before an instance of a pipeline joins or leaves. The other
 * members then learn of the rebalance, and go through its steps, while they work on polls with several records.
 */
import fc, { type Random } from 'fast-check'
import { msToUs } from '../../../base/time.ts'
import type { ClientSpec, OperationDraft } from '../../../config/workload.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { firstApp, isInstance } from './member-faults.ts'
import { withDrafts } from '../extension.ts'

/** Percentages of plans with bursts. Only cooperative members that commit each record commit during a rebalance. */
const USUAL_SHARE = 8
const SHARE_WITH_COMMITS_IN_REBALANCE = 80
const MAX_BURSTS = 3

export function drawBacklog({ topics, clients, operations, chaosUs }: ScenarioBounds, random: Random): ScenarioParts {
  const { heartbeatIntervalMs, partitionAssignmentStrategy } = firstApp(clients).consumer
  const [first, ...others] = operations.filter(isInstance)
  const commitsEach = first?.commitsEach === true
  const isCooperative = partitionAssignmentStrategy?.[0] === 'cooperative-sticky'
  const share = commitsEach && isCooperative ? SHARE_WITH_COMMITS_IN_REBALANCE : USUAL_SHARE
  const feeder = clients.find(({ kind }) => kind === 'producer')
  const [input] = topics
  if (drawOne(fc.nat(99), random) >= share || feeder === undefined || input === undefined) return {}
  const { size, maxPollRecords } = drawOne(
    fc.record({ size: fc.integer({ min: 20, max: 40 }), maxPollRecords: fc.integer({ min: 4, max: 8 }) }),
    random,
  )
  const changes = others.flatMap(({ at, forUs = Infinity }) => [at, at + forUs]).filter(at => at < chaosUs)
  const sends = changes.slice(-MAX_BURSTS).flatMap(at =>
    Array.from({ length: size }, (_, index): OperationDraft => ({
      at,
      client: feeder.host,
      f: 'send',
      topic: input.name,
      partition: index % input.partitions,
      key: null,
      size: 0,
    })),
  )
  // Processing a burst takes several heartbeat intervals, so members are still busy when the rebalance starts.
  const recordUs = (5 * msToUs(heartbeatIntervalMs!)) / size
  const workUs = Math.round(commitsEach ? recordUs : recordUs * maxPollRecords)
  const limit = (client: ClientSpec): ClientSpec =>
    client.kind === 'app' ? { ...client, consumer: { ...client.consumer, maxPollRecords } } : client
  return {
    clients: clients.map(limit),
    operations: withDrafts(
      operations.map(one => (isInstance(one) ? { ...one, workUs } : one)),
      sends,
    ),
    words: ['rebalances under load'],
  }
}
