/** Adds errors of a service's dependencies to the plans that do not use the default cluster for services. */
import fc, { type Random } from 'fast-check'
import { drawOne } from '../seed-random.ts'
import { failingDependencies } from '../service/failing-dependencies.ts'
import type { ScenarioBounds, ScenarioParts } from './scenario.ts'
import { numberChains } from './services.ts'

export function drawDependencies(
  { basis: { draft }, families, others }: ScenarioBounds,
  random: Random,
): ScenarioParts {
  if ((draft.services ?? []).length === 0 || !families.includes('dependency')) return {}
  if (others.length > 0 && drawOne(fc.boolean(), random)) return {}
  const firstId = Math.max(-1, ...others.map(({ id }) => id)) + 1
  const chains = drawOne(failingDependencies(draft), random)
  return { faults: numberChains(chains, firstId), wordsOfFaults: ['failing dependencies'] }
}
