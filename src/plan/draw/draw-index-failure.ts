/**
 * In a few plans, one write to an index of a replica fails (fault `index-write-error`). Own random stream, see
 * `additions.ts`.
 */
import fc, { type Random } from 'fast-check'
import type { Focus } from '../../nemesis/draw-action.ts'
import type { Fault, IndexName, Role } from '../../nemesis/fault.ts'
import type { Addition, AdditionBounds } from '../additions.ts'
import { drawOne } from '../seed-random.ts'
import { ownPartitions, sometimes } from './draw-stalls.ts'

/** Percentages of the plans. Only aborts write to the transaction index, so its fault often finds no write. */
const SHARES = { plain: 2, withTransactions: 12 }

export function drawIndexFailure(bounds: AdditionBounds, random: Random): Addition {
  const { firstId, chaosUs, coordinators, others } = bounds
  const own = ownPartitions(bounds)
  // A broker that stays down leaves no room for the restart of another one.
  if (own.length === 0 || others.some(({ permanent }) => permanent === true)) return {}
  const hasTransactions = coordinators.transactions.length > 0
  const isAbort = hasTransactions && drawOne(fc.nat(3), random) > 0
  const faults = fc
    .record({
      index: fc.constantFrom<IndexName>(...(isAbort ? (['transaction'] as const) : (['offset', 'time'] as const))),
      // A failure on the leader often stops its partition for good, and such a trial waits for every time-out.
      role: fc.constantFrom<Role>('leader', 'isr-follower', 'isr-follower'),
      focus: fc.constantFrom(...(isAbort ? abortedPartitions(bounds) : [...own, ...own, ...bounds.partitions])),
      pick: fc.nat(1_000),
      at: fc.nat(Math.floor(chaosUs * 0.1)),
      endsWithKill: fc.boolean(),
      durationUs: fc.integer({ min: Math.floor(chaosUs * 0.4), max: Math.floor(chaosUs * 0.9) }),
    })
    .map(({ at, role, focus, pick, ...action }): Fault[] => [
      { id: firstId, when: { at }, action: { kind: 'index-write-error', target: { role, pick, ...focus }, ...action } },
    ])
  const added = sometimes(bounds, random, {
    share: hasTransactions ? SHARES.withTransactions : SHARES.plain,
    needs: ['disk'],
    words: 'a write to an index fails',
    faults: () => faults,
  })
  // Few logs of a trial are long enough for an index entry every `index.interval.bytes`.
  return added.faults === undefined || isAbort ? added : { ...added, buggify: ['index-every-batch'] }
}

/** The partitions of the transactions that the plan aborts. Without any, only faults cause aborts, on any partition. */
function abortedPartitions(bounds: AdditionBounds): readonly Focus[] {
  const sends = bounds.operations.flatMap(one => (one.f === 'transact' && one.end === 'abort' ? one.sends : []))
  return sends.length > 0 ? sends.map(({ topic, partition }) => ({ topic, partition })) : ownPartitions(bounds)
}
