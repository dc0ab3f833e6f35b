/** Says in a few words what the trials of each workload check. */
import { selectCheckers } from '../../checkers/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { listed } from '../base/text/words.ts'
import { supports } from '../config/service-runtimes.ts'
import type { CampaignRequest } from './campaign-request.ts'
import type { TrialRecord } from './trial-record.ts'
import { isService } from '../config/workload-kind.ts'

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
  const propertyOf = (workload: Workload): string => {
    const { describes, checkers: own } = workload
    if (chosen.size === 0) return 'nothing, because no checker is selected'
    if (own.some(name => all.has(name) && !chosen.has(name))) return `limited to the checkers ${checkers.join(', ')}`
    if (workload.kind === 'built-in') return workload.property ?? describes
    if (workload.kind !== 'script' || workload.definition.describes !== undefined) return describes
    const { definition } = workload
    const hasOwnChecks = definition.check !== undefined || (definition.checkers ?? []).length > 0
    return listed([...(hasOwnChecks ? ['your checks pass'] : []), 'Kafka keeps its guarantees'])
  }
  return new Map(workloads.filter(one => !isService(one)).map(one => [one.name, propertyOf(one)]))
}

/** A service's own `check` gets no input variant, and `--checkers` applies only to simulated trials. */
export function hasRunOwnCheck(trial: TrialRecord, { workloads, generate, checkers }: CampaignRequest): boolean {
  const workload = workloads.filter(isService).find(({ name }) => name === trial.workload)
  if (workload?.facts.hasCheck !== true || trial.verdict !== 'valid' || generate.variant !== undefined) return false
  if (!supports(workload, 'deterministic')) return true
  const { runs = [] } = trial.conditions ?? {}
  const hasGivenInput = runs.length === 0 || runs.some(({ variant }) => variant === undefined)
  return hasGivenInput && selectCheckers(checkers ?? ['all']).names.size > 0
}
