/** Enables a random subset of the intermittent buggify sites (src/config/intermittent-sites.ts). */
import type { Random } from 'fast-check'
import { INTERMITTENT_SITE_IDS } from '../../../config/intermittent-sites.ts'
import { FaultChain } from '../fault-chain.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'

/** The percentage of eligible plans with such sites, and the possible percentages of sites that a plan enables. */
const SHARE = 45
const SHARES_OF_SITES = [20, 35, 60]
/** Failovers of the controller would crowd out the other paths, so only server-errors.ts enables that site. */
const SITES = INTERMITTENT_SITE_IDS.filter(site => site !== 'controller-exception')

export function drawForcedPaths(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const dice = new FaultChain(bounds, random)
  if (!dice.isDrawn(SHARE)) return {}
  const share = dice.oneOf(SHARES_OF_SITES)
  return { buggify: SITES.filter(() => dice.isDrawn(share)) }
}
