/**
 * Moves of replicas between the log directories of their brokers, in most plans with several log directories. Moves do
 * no damage, so they do not count against the requested fault rate.
 */
import fc, { type Random } from 'fast-check'
import { micros, type Focus } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultFamily, Role, Trigger } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface MoveBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  /** Length of the phase with faults, in microseconds. */
  readonly chaosUs: number
  /** Number of log directories of a broker. */
  readonly logDirs: number
  /** The partitions whose replicas may be moved. */
  readonly partitions: readonly Focus[]
}

/** How many plans have moves, in percent of those with several log directories. */
const MOVING = 70

export function drawMoves(
  { families, chaosUs, logDirs, partitions, firstId }: MoveBounds,
  random: Random,
): ScenarioParts {
  const { isMoving, moves } = drawOne(
    fc.record({
      isMoving: fc.integer({ min: 0, max: 99 }).map(n => n < MOVING),
      moves: fc.array(
        fc.record({
          when: fc.oneof(
            micros(0, chaosUs / 1_000).map((at): Trigger => ({ at })),
            fc.record({
              on: fc.constantFrom(
                { kind: 'leader-elected' } as const,
                { kind: 'isr-proposed' } as const,
                { kind: 'isr-committed' } as const,
                { kind: 'broker-unfenced' } as const,
                { kind: 'log-dirs-offline' } as const,
              ),
              nth: fc.integer({ min: 1, max: 5 }),
              after: fc.oneof(fc.constant(0), micros(0, 200)),
            }),
          ),
          role: fc.constantFrom<Role>('leader', 'leader', 'isr-follower', 'newest-isr-member', 'out-of-isr'),
          focus: fc.integer({ min: 0, max: 1_000_000 }).map(n => partitions[n % partitions.length]!),
          pick: fc.integer({ min: 0, max: 1_000_000 }),
        }),
        { minLength: 1, maxLength: 4, size: 'max' },
      ),
    }),
    random,
  )
  // `move-replica` belongs to the family `config`, like the other requests of an administrator.
  if (!isMoving || logDirs < 2 || !families.includes('config')) return {}
  const faults = moves.map(({ when, role, focus, pick }, index): Fault => ({
    id: firstId + index,
    when,
    action: { kind: 'move-replica', target: { role, ...focus, pick }, pick },
  }))
  return { faults, wordsOfFaults: ['replicas move between log directories'] }
}
