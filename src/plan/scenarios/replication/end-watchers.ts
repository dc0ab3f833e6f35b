/**
 * Tests the end offset right after a failover. One to three admin clients poll the end offset of a partition, as lag
 * exporters do, some with read_committed. The leader stops soon after it has advanced the high watermark, before its
 * followers know. In most of these plans the next leader is then cut off from the other brokers for a while, so that
 * its high watermark stays behind.
 */
import fc, { type Random } from 'fast-check'
import { msToUs } from '../../../base/time.ts'
import type { ClientSpec, OperationDraft, WorkloadShape } from '../../../config/workload.ts'
import { type Focus, micros } from '../../../nemesis/draw-fields.ts'
import type { Fault } from '../../../nemesis/fault.ts'
import type { ScenarioBounds } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, nextHosts, withDrafts } from '../extension.ts'
import { handover } from '../handover.ts'

/** Percentage of plans with watchers, among those with crashes and a replicated topic. */
const SHARE = 15
/** The polling stops after this fraction of the fault phase, because its requests are expensive to simulate. */
const WATCHED = 0.7

export function drawEndWatchers(
  bounds: ScenarioBounds,
  { deliveryTimeoutMs: _, ...timeouts }: WorkloadShape['clientTimeouts'],
  random: Random,
): Extension {
  const { families, topics, clients, operations, chaosUs } = bounds
  const unchanged = { operations, addedTopics: [], addedClients: [] }
  const topic = topics.find(({ replicationFactor }) => replicationFactor > 1)
  if (drawOne(fc.nat(99), random) >= SHARE || topic === undefined || !families.includes('crash')) return unchanged
  const { partition, watchers } = drawOne(
    fc.record({
      partition: fc.nat(topic.partitions - 1),
      watchers: fc.array(
        fc.record({
          isolation: fc.constantFrom('read_uncommitted' as const, 'read_committed' as const),
          everyUs: micros(20, 50),
        }),
        { minLength: 1, maxLength: 3 },
      ),
    }),
    random,
  )
  const hosts = nextHosts(clients).slice(0, watchers.length)
  const watched = { topic: topic.name, partition }
  const requests = watchers.flatMap((watcher, index): OperationDraft[] => {
    const request = { client: hosts[index]!, f: 'list-offsets', ...watched } as const
    // A client polls until its next operation, so the second request serves to stop the polling.
    return [
      { at: 0, ...request, which: 'latest', ...watcher },
      { at: Math.round(chaosUs * WATCHED), ...request, which: 'earliest' },
    ]
  })
  const config = { ...timeouts, defaultApiTimeoutMs: 2 * timeouts.requestTimeoutMs }
  return {
    operations: withDrafts(operations, requests),
    addedTopics: [],
    addedClients: hosts.map((host): ClientSpec => ({ host, kind: 'admin', config })),
    faults: drawFailover(bounds, watched, random),
    words: ['end offset watched'],
  }
}

function drawFailover(bounds: ScenarioBounds, watched: Focus, random: Random): Fault[] {
  const { families, server, firstId } = bounds
  // A follower learns the high watermark when its next fetch returns.
  const unknownUs = msToUs(server.replicaFetchWaitMaxMs)
  const { nth, after, stop, isCutOff, durationUs } = drawOne(
    fc.record({
      nth: fc.integer({ min: 1, max: 4 }),
      after: fc.integer({ min: Math.floor(unknownUs * 0.2), max: Math.floor(unknownUs * 0.7) }),
      stop: handover(bounds, watched),
      isCutOff: fc.constantFrom(true, true, true, false),
      durationUs: micros(150, 600),
    }),
    random,
  )
  const failover: Fault = {
    id: firstId,
    when: { on: { kind: 'high-watermark', asLeader: true, ...watched }, nth, after },
    action: stop,
  }
  if (!isCutOff || !families.includes('partition')) return [failover]
  const target = { role: 'leader', pick: 0, ...watched } as const
  return [
    failover,
    {
      id: firstId + 1,
      when: { on: { kind: 'leader-elected', ...watched }, nth: 1, after: 0, since: firstId },
      action: { kind: 'partition', shape: 'brokers-only', direction: 'both', target, durationUs },
    },
  ]
}
