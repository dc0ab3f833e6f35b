/**
 * Draws how often coordinators delete unused groups: every ten minutes, which is never in a trial, or so often that a
 * group is deleted while it is briefly empty without committed offsets. The group may be created again, at generation
 * 1. These draws have their own random stream, so the rest of the plan does not depend on them (`scenario.ts`).
 */
import fc, { type Random } from 'fast-check'
import type { ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export function drawGroups(random: Random, hasGroups: boolean): ScenarioParts {
  const offsetsRetentionCheckIntervalMs = hasGroups ? drawOne(fc.constantFrom(0, 0, 300, 1_500), random) : 0
  return offsetsRetentionCheckIntervalMs === 0
    ? { server: {}, words: [] }
    : { server: { offsetsRetentionCheckIntervalMs }, words: ['groups deleted'] }
}
