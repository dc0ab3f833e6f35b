/** Gives the brokers of some plans several log directories (JBOD), and generates faults of single directories. */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Focus } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultFamily, Role, Trigger } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface LogDirBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly chaosUs: number
  readonly server: ServerConfig
  /** The partitions whose directories the faults may target. */
  readonly partitions: readonly Focus[]
}

/** Percentage of the plans with several log directories. */
const SEVERAL = 30

export function drawLogDirs(
  { families, chaosUs, server, partitions, firstId, room }: LogDirBounds,
  random: Random,
): ScenarioParts {
  const ms = (least: number, most: number): Arbitrary<number> =>
    fc.integer({ min: least, max: Math.max(least, Math.floor(most)) }).map(drawn => drawn * US_PER_MS)
  const when: Arbitrary<Trigger> = fc.oneof(
    ms(0, chaosUs / US_PER_MS).map(at => ({ at })),
    fc.record({
      on: fc.constantFrom(
        { kind: 'leader-elected' } as const,
        { kind: 'isr-committed' } as const,
        { kind: 'isr-proposed' } as const,
        { kind: 'log-dirs-offline' } as const,
        { kind: 'broker-fenced' } as const,
      ),
      nth: fc.integer({ min: 1, max: 5 }),
      after: fc.oneof(fc.constant(0), ms(0, 200)),
    }),
  )
  const drawn = drawOne(
    fc.record({
      isSeveral: fc.integer({ min: 0, max: 99 }).map(n => n < SEVERAL),
      count: fc.constantFrom(2, 2, 3),
      faults: fc.array(
        fc.record({
          when,
          kind: fc.constantFrom(
            'log-dir-error' as const,
            'log-dir-error' as const,
            'log-dir-full' as const,
            'replace-log-dir' as const,
          ),
          role: fc.constantFrom<Role>('leader', 'leader', 'isr-follower', 'newest-isr-member', 'any-broker'),
          focus: fc.integer({ min: 0, max: 1_000_000 }).map(n => partitions[n % partitions.length]!),
          pick: fc.integer({ min: 0, max: 1_000_000 }),
          durationUs: ms(50, 3 * server.brokerSessionTimeoutMs),
        }),
        { minLength: 1, maxLength: 3, size: 'max' },
      ),
    }),
    random,
  )
  if (!drawn.isSeveral) return { server: {}, faults: [], words: [] }
  const injected = families.includes('disk') ? drawn.faults.slice(0, Math.max(0, room)) : []
  return {
    server: { logDirs: drawn.count, logDirFailureTimeoutMs: 3 * server.brokerSessionTimeoutMs },
    faults: injected.map(({ when: trigger, kind, role, focus, pick, durationUs }, index): Fault => ({
      id: firstId + index,
      when: trigger,
      action: { kind, target: { role, ...focus, pick }, pick, durationUs },
    })),
    words: [`${drawn.count} log directories`],
    wordsOfFaults: ['log directories fail'],
  }
}
