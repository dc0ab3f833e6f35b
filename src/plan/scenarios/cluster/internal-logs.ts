/**
 * Speeds up the maintenance of Kafka's internal logs. By default a trial ends before the cleaner has compacted the
 * state of groups or transactions, and long before their tombstones and markers expire or the metadata log rolls by
 * age. In some plans all of this happens within seconds, so that coordinators load logs during or after compaction.
 */
import fc, { type Random } from 'fast-check'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

/** Of the plans with groups or transactions, this percentage compacts their state. */
const SHARE = 15
/** Users' programs keep the defaults, since short times trigger Kafka's known issue `cleaned-before-copied`. */
const WORKLOADS =
  /^(?:transactions|bank|offsets|rebalance|copy-(?:exactly-once|idempotent)|outbox-commit-(?:after|before))$/
const SHARE_OF_METADATA = 20

export function drawInternalLogs(workload: string, bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { coordinators, services, requestTimeoutMs, clocksFail } = bounds
  const timeouts = (min: number, max: number) =>
    fc.integer({ min: Math.ceil(min * requestTimeoutMs), max: Math.ceil(max * requestTimeoutMs) })
  const { share, cleaning, shareOfMetadata, metadataLogSegmentMs } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      cleaning: fc.record({
        logRollMs: timeouts(0.2, 1),
        logCleanerBackoffMs: fc.constantFrom(40, 120),
        logCleanerMinCleanablePercent: fc.constantFrom(1, 10, 50),
        logCleanerDeleteRetentionMs: timeouts(0.5, 4),
      }),
      shareOfMetadata: fc.integer({ min: 0, max: 99 }),
      metadataLogSegmentMs: timeouts(0.5, 3),
    }),
    random,
  )
  const hasState = coordinators.groups.length + coordinators.transactions.length > 0
  const isCompacted = share < SHARE && hasState && WORKLOADS.test(workload) && services.length === 0 && !clocksFail
  return {
    server: {
      ...(isCompacted ? cleaning : {}),
      ...(shareOfMetadata < SHARE_OF_METADATA ? { metadataLogSegmentMs } : {}),
    },
    words: isCompacted ? ['internal topics compacted'] : [],
  }
}
