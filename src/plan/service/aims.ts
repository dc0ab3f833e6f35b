/**
 * The chains of faults that are aimed at the work of a service, one entry for each class of mistake. A typical plan
 * draws a few of those that apply, by weight (typical-faults.ts), so a new entry shares the faults of a plan and does
 * not add to them.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { WorkloadDraft } from '../../config/workload.ts'
import { aimedChains, type Chain, type ServiceBounds } from '../scenarios/services.ts'
import { failingDependencies } from './failing-dependencies.ts'
import { databaseOutage, killedAtAnyTime } from './plain-kills.ts'
import { requestKills, takesRequests } from './request-kills.ts'

export interface AimBounds extends ServiceBounds {
  /** What the workload says of its service. */
  readonly draft: WorkloadDraft
}

interface Aim {
  /** Among the aims that apply to a plan, and that have the same `kills`. */
  readonly weight: number
  /**
   * True: its chains kill a process, after which the group may stand still for a session timeout. Plans draw from
   * both sorts, and let the faults that kill nothing meet the service first.
   */
  readonly kills: boolean
  /** Can the service of this plan make the mistake? Absent: any service can. */
  readonly applies?: (bounds: AimBounds) => boolean
  /** Chains with a fault of a family that the user has left out are drawn again, or dropped. */
  readonly chains: (bounds: AimBounds) => Arbitrary<readonly Chain[]>
}

const AIMS: readonly Aim[] = [
  { weight: 8, kills: true, chains: aimedChains },
  {
    weight: 2,
    kills: true,
    applies: ({ database }) => database !== undefined,
    chains: ({ database }) => fc.tuple(databaseOutage(database!)),
  },
  { weight: 1, kills: true, chains: bounds => fc.tuple(killedAtAnyTime(bounds)) },
  { weight: 8, kills: false, chains: failingDependencies },
  { weight: 16, kills: true, applies: takesRequests, chains: requestKills },
]

/** The chains of one aim of this sort; none if no such aim applies. */
export function chainsOfAnAim(bounds: AimBounds, kills: boolean): Arbitrary<readonly Chain[]> {
  const aims = AIMS.filter(aim => aim.kills === kills && (aim.applies?.(bounds) ?? true))
  if (aims.length === 0) return fc.constant([])
  return fc.oneof(...aims.map(({ weight, chains }) => ({ weight, arbitrary: chains(bounds) })))
}
