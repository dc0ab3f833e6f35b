/**
 * Generates a rolling restart with a new server configuration, and sometimes an upgrade from an older metadata version.
 * The new configuration changes only settings on which no guarantee depends.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { GivenSettings } from '../../../config/given-settings.ts'
import type { Fault, FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

/** Level of metadata.version in Kafka 4.3. */
const NEWEST = 30
/** Level of 4.0-IV3. From this level on, the controllers of the simulated cluster write the same metadata records. */
const OLDEST = 25

export function drawRolling(
  bounds: ScenarioSlot & {
    readonly families: readonly FaultFamily[]
    readonly chaosUs: number
    readonly server: ServerConfig
    readonly given?: GivenSettings
  },
  random: Random,
): ScenarioParts {
  const drawn = drawOne(
    fc.record({
      isRolling: fc.integer({ min: 0, max: 99 }).map(n => n < 20),
      isUpgrade: fc.boolean(),
      bornWith: fc.integer({ min: OLDEST, max: NEWEST - 1 }),
      atMs: fc.integer({ min: 0, max: Math.floor(bounds.chaosUs / US_PER_MS / 3) }),
      pauseMs: fc.integer({ min: 20, max: 200 }),
      pick: fc.integer({ min: 0, max: 1_000_000 }),
      settings: fc.record(
        {
          replicaFetchMaxBytes: fc.constantFrom(2_000, 1_048_576),
          replicaFetchWaitMaxMs: fc.constant(Math.max(1, Math.floor(bounds.server.replicaFetchWaitMaxMs / 2))),
          producerIdBlockSize: fc.constantFrom(1, 5),
          logSegmentBytes: fc.constantFrom(900, 65_536),
          logIndexIntervalBytes: fc.constantFrom(0, 200, 4_096),
          metadataLogMaxRecordBytesBetweenSnapshots: fc.constantFrom(500, 4_000),
        },
        { requiredKeys: [] },
      ),
    }),
    random,
  )
  if (!drawn.isRolling || !bounds.families.includes('rolling')) return { server: {}, faults: [], words: [] }
  const { bornWith } = drawn
  // Only KRaft has a metadata.version that an administrator raises.
  const isKraft = bounds.server.zookeeper === undefined
  const given = bounds.given?.server ?? {}
  const isUpgrade = drawn.isUpgrade && isKraft && given.metadataVersion === undefined
  const { metadataLogMaxRecordBytesBetweenSnapshots: _, ...ofBrokers } = drawn.settings
  const changes = Object.entries(isKraft ? drawn.settings : ofBrokers).filter(([name]) => !(name in given))
  const fault: Fault = {
    id: bounds.firstId,
    when: { at: drawn.atMs * US_PER_MS },
    action: {
      kind: 'rolling-restart',
      target: { role: 'any-server', pick: drawn.pick },
      durationUs: drawn.pauseMs * US_PER_MS,
      server: { ...Object.fromEntries(changes), ...(isUpgrade ? { metadataVersionSupported: NEWEST } : {}) },
      // 0: the version is not raised.
      metadataVersion: isUpgrade ? NEWEST : 0,
    },
  }
  return {
    server: isUpgrade ? { metadataVersion: bornWith, metadataVersionSupported: bornWith } : {},
    faults: [fault],
    wordsOfFaults: [isUpgrade ? 'rolling upgrade' : 'rolling change'],
  }
}
