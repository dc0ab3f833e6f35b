/** Says in a few words what the trials of each workload check. */
import { selectCheckers } from '../../checkers/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { listed } from '../base/text/words.ts'
import { supports } from '../config/service-runtimes.ts'
import type { CampaignRequest } from './campaign-request.ts'

/**
 * By the name of the workload. Services have a summary of their own, and no entry.
 * @param checkers the value of `--checkers`
 */
export function checkedProperties(
  workloads: readonly Workload[],
  checkers: readonly string[] = ['all'],
): ReadonlyMap<string, string> {
  const all = selectCheckers(['all']).names
  const chosen = selectCheckers(checkers).names
  const propertyOf = ({ property, definition, describes, checkers: own }: Workload): string => {
    if (chosen.size === 0 || own.some(name => all.has(name) && !chosen.has(name)))
      return `limited by --checkers ${checkers.join(',')}`
    if (definition === undefined || definition.describes !== undefined) return property ?? describes
    const hasOwnChecks = definition.check !== undefined || (definition.checkers ?? []).length > 0
    return listed([...(hasOwnChecks ? ['your checks pass'] : []), 'Kafka keeps its guarantees'])
  }
  return new Map(workloads.filter(({ isService }) => isService !== true).map(one => [one.name, propertyOf(one)]))
}

/** The services whose own `check` runs. It gets no input variant, and `--checkers` applies only to simulated trials. */
export function servicesWithOwnCheck({ workloads, generate, checkers = ['all'] }: CampaignRequest): readonly string[] {
  if (generate.variant !== undefined) return []
  const hasCheckers = selectCheckers(checkers).names.size > 0
  return workloads
    .filter(one => one.facts?.hasCheck === true && (hasCheckers || !supports(one, 'deterministic')))
    .map(({ name }) => name)
}
