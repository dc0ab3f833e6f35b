/** Adds deploys of a service to plans with the full range of cluster faults (see `GenerateOptions.exotic`). */
import fc, { type Random } from 'fast-check'
import { drawOne } from '../seed-random.ts'
import { DEPLOY_SHARE, deployChain, timeForSteps } from '../service/deploy-chains.ts'
import type { ScenarioBounds, ScenarioParts } from './scenario.ts'
import { numberChains } from './services.ts'

export function drawDeploys(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { basis, families, others, chaosUs, isChaosFixed } = bounds
  const { draft, options } = basis
  if (draft.programs === undefined || !families.includes('deploy')) return {}
  if (others.length > 0 && drawOne(fc.nat(99), random) >= DEPLOY_SHARE) return {}
  const chain = drawOne(deployChain({ draft, chaosUs, faultRate: options.faultRate }), random)
  // The faults that are left of the schedule need not have consecutive ids.
  const firstId = Math.max(-1, ...others.map(({ id }) => id)) + 1
  return {
    faults: numberChains([chain], firstId),
    wordsOfFaults: ['deploy'],
    longerUs: isChaosFixed ? 0 : timeForSteps(chain),
  }
}
