/**
 * Pauses a consumer during an unclean leader election. A follower drops out of the ISR, a consumer reads records that
 * this follower lacks and is paused, and the follower becomes the only possible leader. When the consumer resumes, the
 * log has different records below its position, and may have grown beyond it. The sequence takes most of the fault
 * phase, so the plan has no other faults.
 */
import fc, { type Random } from 'fast-check'
import type { OperationDraft } from '../../../config/workload.ts'
import { type Focus, micros } from '../../../nemesis/draw-fields.ts'
import type { Fault } from '../../../nemesis/fault.ts'
import type { ScenarioBounds } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, withDrafts } from '../extension.ts'

/** Percentage of plans with such a reader, among the few in which an unclean election can lose what it has read. */
const SHARE = 75
/** Number of further records, so that the partition grows in every step of the sequence. */
const RECORDS = 20

/** @param maySend whether records may be added. It is false if the user has fixed the number of operations. */
export function drawSleepingReader(bounds: ScenarioBounds, maySend: boolean, random: Random): Partial<Extension> {
  const { families, clients, operations, server, servers, spare, chaosUs } = bounds
  const reader = operations.find(operation => operation.f === 'consume')
  const writer = clients.find(({ kind }) => kind === 'producer')
  const isAllowed = server.uncleanLeaderElectionEnable && families.includes('partition') && families.includes('crash')
  // A broker that is also a controller cannot be cut off from the controllers.
  const isPossible = spare > 0 && servers.every(({ roles }) => roles.length === 1)
  if (!isAllowed || !isPossible || reader === undefined || drawOne(fc.nat(99), random) >= SHARE) return {}
  const read = { topic: reader.topic, partition: drawOne(fc.constantFrom(...reader.partitions), random) }
  const sends = Array.from({ length: maySend && writer !== undefined ? RECORDS : 0 }, (_, index): OperationDraft => {
    const at = Math.floor((chaosUs * index) / RECORDS)
    return { at, client: writer!.host, f: 'send', ...read, key: null, size: 0 }
  })
  const fromTheStart = operations.map(one => (one === reader ? { ...one, at: 0 } : one))
  return {
    faults: drawFaults(bounds, reader.client, read, random),
    operations: withDrafts(fromTheStart, sends),
    wordsOfFaults: ['a reader that sleeps through an election'],
  }
}

function drawFaults(
  { chaosUs, maxOutageUs, firstId }: ScenarioBounds,
  reader: string,
  read: Focus,
  random: Random,
): Fault[] {
  const { pick, at, readUs, awakeAt } = drawOne(
    fc.record({
      pick: fc.nat(1),
      at: fc.nat(Math.floor(chaosUs * 0.1)),
      readUs: micros(20, 200),
      awakeAt: fc.integer({ min: Math.floor(chaosUs * 0.7), max: Math.floor(chaosUs * 0.9) }),
    }),
    random,
  )
  const cut = { kind: 'partition', direction: 'both' } as const
  // Without the follower in the ISR, the high watermark moves on, and the consumer gets the records that it lacks.
  const shrunk = { on: { kind: 'isr-committed', ...read }, nth: 1, after: readUs, since: firstId } as const
  // The ISR shrinks after about half of `maxOutageUs`.
  const asleepUs = Math.max(readUs, awakeAt - at - Math.floor(maxOutageUs / 2))
  return [
    {
      id: firstId,
      when: { at },
      action: {
        ...cut,
        shape: 'brokers-only',
        target: { role: 'isr-follower', pick, ...read },
        durationUs: maxOutageUs,
      },
      until: { on: { kind: 'leader-elected', ...read }, nth: 1, after: 0 },
    },
    { id: firstId + 1, when: shrunk, action: { kind: 'pause', target: { host: reader }, durationUs: asleepUs } },
    {
      id: firstId + 2,
      when: shrunk,
      action: {
        ...cut,
        shape: 'survivor',
        target: { role: 'struck', pick: 0 },
        durationUs: Math.round(maxOutageUs * 0.65),
      },
    },
  ]
}
