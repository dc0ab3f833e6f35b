/**
 * Generates settings and faults for the log cleaner, in plans with compacted topics. The cleaner has a short backoff,
 * an offset map that is either large or tiny, and fast or slow reads. If servers may crash, some crash just after a
 * segment swap, before the renames are durable, or while the next segment is written.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { PlanOperation, TopicSpec } from '../../../config/workload.ts'
import type { Fault, FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface CleanerBounds extends ScenarioSlot {
  readonly topics: readonly TopicSpec[]
  readonly operations: readonly PlanOperation[]
  readonly families: readonly FaultFamily[]
  readonly machineCrashes: boolean
}

const MANY_TRANSACTIONS = 20

export function drawCleaner(
  { topics, operations, families, machineCrashes, firstId, room }: CleanerBounds,
  random: Random,
): ScenarioParts {
  const compacted = topics.filter(({ configs }) => configs['cleanup.policy']?.includes('compact') === true)
  if (compacted.length === 0) return { server: {}, faults: [], words: [] }
  // A tiny offset map makes a cleaning pass end between the batches of a transaction and its marker.
  const hasManyTransactions = operations.filter(({ f }) => f === 'transact').length >= MANY_TRANSACTIONS
  const { server, crashes } = drawOne(
    fc.record({
      server: fc.record({
        logCleanerBackoffMs: fc.constantFrom(15, 40, 120),
        logCleanerOffsetMapKeys: hasManyTransactions
          ? fc.constantFrom(2, 3, 3, 4, 5, 100_000)
          : fc.constantFrom(5, 9, 100_000, 100_000),
        logCleanerReadMs: fc.constantFrom(0, 0, 1, 6),
      }),
      crashes: fc.array(
        fc.record({
          topic: fc.constantFrom(...compacted.map(({ name }) => name)),
          nth: fc.integer({ min: 1, max: 25 }),
          after: fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 1_500 }), fc.integer({ min: 0, max: 12_000 })),
          machine: fc.boolean(),
          durationMs: fc.integer({ min: 20, max: 900 }),
          pick: fc.integer({ min: 0, max: 1_000_000 }),
        }),
        { minLength: 0, maxLength: 2, size: 'max' },
      ),
    }),
    random,
  )
  const faults = families.includes('crash')
    ? crashes.slice(0, Math.max(0, room)).map(({ topic, nth, after, machine, durationMs, pick }, index): Fault => ({
        id: firstId + index,
        when: { on: { kind: 'log-cleaned', topic }, nth, after },
        action: {
          kind: 'crash',
          machine: machine && machineCrashes,
          target: { role: 'subject', pick },
          durationUs: durationMs * US_PER_MS,
        },
      }))
    : []
  return {
    server,
    faults,
    words: ['log cleaner', ...(server.logCleanerOffsetMapKeys < 10 ? ['small key map'] : [])],
    wordsOfFaults: ['crashes at swaps'],
  }
}
