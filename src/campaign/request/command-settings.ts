/** What a campaign's settings mean for services with a `command`, which run in real time and on this machine. */
import { TrialError } from '../../base/trial-error.ts'
import { supports } from '../../config/service-runtimes.ts'
import { checkConditions } from '../../plan/conditions/named-conditions.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import type { Search } from '../subjects/simulation/search/blocks.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { isClientFault } from '../../plan/sweep/fault-catalogue.ts'
import { isService } from '../../config/workload-kind.ts'

export const hasOnlySweeps = (workloads: readonly Workload[]): boolean =>
  workloads.length > 0 && !workloads.some(one => supports(one, 'random-trials'))

/** @throws TrialError('usage') for a named condition or variant that one of the services cannot meet */
export function checkNamedConditions({ conditions, variant }: GenerateOptions, workloads: readonly Workload[]): void {
  for (const one of workloads.filter(isService)) {
    const isReal = supports(one, 'real-processes')
    // A sweep may learn the feeds, and checks the conditions then.
    const facts = isReal && one.facts?.feeds.length === 0 ? undefined : one.facts
    checkConditions(conditions, isReal ? 'command' : 'entry', one.name, facts)
    if (variant !== undefined && one.variants?.workload(variant) === undefined)
      throw new TrialError(
        'usage',
        `--variant names '${variant}', but '${one.name}' has no such input variant`,
        '`trial run --verbose` lists the variants that it has tried',
      )
  }
}

/** @throws TrialError('usage') for a scenario that the campaign could not follow */
export function checkScenario({ scenario }: GenerateOptions, workloads: readonly Workload[], search: Search): void {
  if (scenario === undefined) return
  if (search === 'learning')
    throw new TrialError('usage', 'the search that learns would vary the faults of --scenario', 'leave one of them out')
  if (
    !workloads.every(one => supports(one, 'deterministic')) &&
    scenario.some(
      ({ fault, nth, leaderOf, until, error }) =>
        isClientFault(fault) || (nth ?? leaderOf ?? until ?? error) !== undefined,
    )
  )
    throw new TrialError(
      'usage',
      '`isolate`, `skew-clock`, `nth`, `leaderOf`, `until` and `error` of a scenario are for simulated services',
      'a real process gets each fault at the first record that reaches its injection point',
    )
}
