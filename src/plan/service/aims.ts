/**
 * Lists the fault sequences (chains) that target a service while it processes input, with one entry (`Aim`) for each
 * class of bug. typical-faults.ts picks a few applicable entries by weight, so adding an entry does not increase the
 * number of faults in a plan.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { WorkloadDraft } from '../../config/workload.ts'
import { aimedChains, type Chain, type ServiceBounds } from '../scenarios/services.ts'
import { failingDependencies } from './failing-dependencies.ts'
import { databaseOutage, killedAtAnyTime } from './plain-kills.ts'
import { requestKills, takesRequests } from './request-kills.ts'

export interface AimBounds extends ServiceBounds {
  /** The workload's description of the service. */
  readonly draft: WorkloadDraft
}

interface Aim {
  /** The weight relative to the other applicable entries with the same value of `kills`. */
  readonly weight: number
  /**
   * Whether the faults kill a process, which may block the consumer group for a session timeout. Plans use entries of
   * both kinds, and put the faults that kill nothing first.
   */
  readonly kills: boolean
  /** Whether the service could have this class of bug. By default, every service could. */
  readonly applies?: (bounds: AimBounds) => boolean
  /** A chain that contains a fault family which the user has excluded is generated again, or dropped. */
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

/** Generates the chains of one applicable entry with this value of `kills`, or none if there is no such entry. */
export function chainsOfAnAim(bounds: AimBounds, kills: boolean): Arbitrary<readonly Chain[]> {
  const aims = AIMS.filter(aim => aim.kills === kills && (aim.applies?.(bounds) ?? true))
  if (aims.length === 0) return fc.constant([])
  return fc.oneof(...aims.map(({ weight, chains }) => ({ weight, arbitrary: chains(bounds) })))
}
