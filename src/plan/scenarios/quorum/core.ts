/**
 * Permanently cuts one controller or ZooKeeper server off from the other voters, while brokers and clients can still
 * reach it. The remaining majority must make progress alone, and no broker or client may keep using the isolated
 * controller. This follows TigerBeetle's liveness testing, which heals only a core of replicas before it requires
 * progress.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ServerSpec } from '../../../config/cluster.ts'
import type { Fault, FaultFamily, Role } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface CoreBounds extends ScenarioSlot {
  readonly servers: readonly ServerSpec[]
  readonly families: readonly FaultFamily[]
  /** Length of the phase with faults, in microseconds. */
  readonly chaosUs: number
  /** The faults generated so far. If they change the voters or stop a server for good, no majority might remain. */
  readonly others: readonly Fault[]
}

/** How many plans lose a controller in this way, in percent of those in which it is possible (`isPossible`). */
const SHARE = 12

export function drawCore({ servers, families, chaosUs, firstId, others }: CoreBounds, random: Random): ScenarioParts {
  const { share, role, atMs, pick } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      role: fc.constantFrom<Role>('active-controller', 'active-controller', 'standby-controller'),
      atMs: fc.integer({ min: 0, max: Math.floor(chaosUs / US_PER_MS) }),
      pick: fc.integer({ min: 0, max: 1_000_000 }),
    }),
    random,
  )
  const controllers = servers.filter(({ roles }) => roles.some(role => role !== 'broker'))
  const isPossible =
    controllers.length >= 3 &&
    controllers.every(({ roles }) => !roles.includes('broker')) &&
    families.includes('partition') &&
    !others.some(
      ({ permanent, action }) =>
        permanent === true || action.kind === 'remove-voter' || action.kind === 'replace-voter',
    )
  if (!isPossible || share >= SHARE) return {}
  return {
    faults: [
      {
        id: firstId,
        when: { at: atMs * US_PER_MS },
        action: { kind: 'partition', shape: 'voters-only', direction: 'both', target: { role, pick }, durationUs: 0 },
        permanent: true,
      },
    ],
    wordsOfFaults: [`a ${controllers[0]!.roles[0] === 'zookeeper' ? 'ZooKeeper server' : 'controller'} lost for good`],
  }
}
