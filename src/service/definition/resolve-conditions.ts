/**
 * Resolves the `conditions` of a service's definition: ordinary circumstances of production, such as a backlog, that
 * the service must survive. Four of them are also top-level fields, which this file merges in.
 */
import { onlyConditions, type ResolvedConditions } from '../../config/conditions.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { boundsOf, readStated } from '../../plan/conditions/stated-conditions.ts'
import type { ServiceDefinition } from './definition.ts'
import { isCollisions, isUpdates } from '../../config/variants.ts'
import { refuserFor } from '../../definition/refusal.ts'

type Given = Pick<
  ServiceDefinition,
  'name' | 'conditions' | 'backlog' | 'ordered' | 'brokenRecords' | 'lateTopics' | 'variants'
>

const NAMES = CATALOGUE.map(({ name }) => name)

/** @throws TrialError('config') */
export function resolveConditions(given: Given): ResolvedConditions {
  const stated = readStated(given.conditions ?? {}, refuserFor('service', given.name))
  const { backlog = 0, brokenRecords = false, lateTopics = [], ordered = stated.ordered === true } = given
  const isOn = (field: boolean | readonly unknown[]) => Number(typeof field === 'boolean' ? field : field.length > 0)
  const ofInput = { brokenRecords: isOn(brokenRecords), backlog, lateTopics: isOn(lateTopics) }
  const variants = Object.entries(given.variants || {}).flatMap(([name, isStated]) => (isStated ? name : []))
  const statedUpdates = variants.filter(isUpdates)
  const statedCollisions = variants.filter(isCollisions)
  return {
    stated,
    bounds: boundsOf(stated),
    off: NAMES.filter(name => stated[name] === false),
    ofInput: onlyConditions(ofInput, (_, value) => value > 0),
    ordered,
    ...(statedUpdates.length > 0 && { statedUpdates }),
    ...(statedCollisions.length > 0 && { statedCollisions }),
  }
}
