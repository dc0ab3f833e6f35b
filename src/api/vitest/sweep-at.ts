/** Turns the option `at` of `runTrials` into scenarios: the faults of the sweep at one request of the current code. */
import { inVariant } from '../../../workloads/in-variant.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { isOfStart } from '../../config/injection-point.ts'
import { experimentsAt, requestOf } from '../../plan/sweep/at-request.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { SIMULATED_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { sweptFaults } from '../../plan/sweep/sweep-turns.ts'
import { surveyPoints } from '../../trial/users/scenario-trial.ts'
import { hasSimulatedUserCode, isService } from '../../config/workload-kind.ts'
import { asService } from '../../../workloads/kinds.ts'

/** @throws TrialError if the test would inject nothing, because it must not pass then */
export async function scenariosAt(at: string, request: CampaignRequest): Promise<readonly Experiment[]> {
  const { generate, search, switches } = request
  const workload = request.workloads[0]!
  if (!hasSimulatedUserCode(workload))
    throw new TrialError(
      'usage',
      `\`at\` is for your own workload or a service with an \`entry\`, which '${workload.name}' is not`,
    )
  if (generate.scenario !== undefined || search === 'learning')
    throw new TrialError('usage', '`at` chooses the faults, so leave out `scenario`, `search` and `corpus`')
  asService(workload)?.setup?.allow(switches)
  const { points } = await surveyPoints(inVariant(workload, generate.variant))
  const scenarios = experimentsAt(at, points, sweptFaults(generate, workload))
  if (scenarios.length > 0) return scenarios
  if (experimentsAt(at, points, SIMULATED_FAULTS).length > 0)
    throw new TrialError(
      'usage',
      `these options leave the sweep no fault at '${at}': leave out \`faults\` and \`exotic\``,
    )
  const recordsFirst = points.toSorted((a, b) => Number(isOfStart(a)) - Number(isOfStart(b)))
  const current = [...new Set(recordsFirst.map(({ name }) => requestOf(name)))]
    .filter(name => experimentsAt(name, points, SIMULATED_FAULTS).length > 0)
    .join(', ')
  throw new TrialError(
    'config',
    `${isService(workload) ? 'service' : 'workload'} '${workload.name}' has no injection point at '${at}', so nothing was tested; ` +
      (current === ''
        ? `its baseline has no points${isService(workload) ? ': see `trial doctor`' : ''}`
        : `set \`at\` to one of: ${current}`),
  )
}
