/** Lists what the options of a run leave out for any of its workloads. */
import { supports } from '../config/service-runtimes.ts'
import { hasClusterFamilies } from '../plan/generate-options.ts'
import { faultList } from '../plan/sweep/chosen-faults.ts'
import type { CampaignRequest } from './campaign-request.ts'
import { disabledParts } from './subjects/simulation/disabled-parts.ts'

export function switchedOffBy(request: CampaignRequest): readonly string[] {
  const { workloads, generate, search, kafka, skipsRisks = false, checkers = ['all'] } = request
  const options = { generate, search, skipsRisks, ...(kafka === undefined && { sweepsEvery: workloads.length }) }
  const parts = workloads.flatMap(one => (supports(one, 'deterministic') ? disabledParts(options, one) : []))
  const { scenario, faults } = request.commands
  const hasProcesses = workloads.some(one => !supports(one, 'deterministic'))
  // A service lists its own parts, and the built-in workloads run none of the user's code.
  const hasFewerFaults =
    workloads.some(({ kind }) => kind === 'script') &&
    (generate.scenario !== undefined || !hasClusterFamilies(generate.families))
  return [
    ...(checkers.includes('all') ? [] : ['the checkers that you did not name']),
    ...(hasFewerFaults || (hasProcesses && (scenario !== undefined || faultList(faults) !== 'all'))
      ? ['the faults that you did not name']
      : []),
    ...new Set(parts),
  ]
}
