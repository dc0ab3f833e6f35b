/** Asks for the reference runs that the verdict on a simulated service needs, and returns what they have shown. */
import type { RunObservation } from '../verdict/observation/observation.ts'
import type { ServiceRuns } from './service-settings.ts'
import type { SimulatedReferences } from './simulated-references.ts'
import type { InputDefinition } from '../definition/input/generate-entity.ts'
import type { ServiceRecord } from '../record/service-record.ts'
import type { StateCheck } from '../../../workloads/contract.ts'
import { type ServiceReferences, WITHOUT_REFERENCES } from '../verdict/service-references.ts'
import { observeRun } from '../verdict/observation/observe-run.ts'
import { lostDeadLetters } from '../verdict/ids/lost-dead-letters.ts'
import { earlyStalls } from '../verdict/progress/early-stalls.ts'
import { rejectsLarge } from '../verdict/exemptions/large-records.ts'
import { compareRun } from '../verdict/compare-run.ts'
import { expectingAsIn } from '../../config/expected-failure.ts'
import { checkServiceRecovery } from './check-recovery.ts'
import { compareContinuedTrial } from './continued-trial.ts'

/** The runs of one trial, and the cache of those that trials share. */
export interface ReferenceSources {
  readonly runs: ServiceRuns
  readonly references: SimulatedReferences
}

export async function compareService(
  service: InputDefinition,
  trial: ServiceRecord,
  sources: ReferenceSources,
  stateCheck?: StateCheck,
): Promise<ServiceReferences> {
  if (!trial.isDrained || trial.traffic === undefined) return WITHOUT_REFERENCES
  const definition = expectingAsIn(trial, service.definition)
  const { runs, references } = sources
  const observed = observeRun(definition, trial)
  const serialRuns = references.of(observed, runs)
  const shown = {
    baselineCalls: definition.api && callsOnceReady(await serialRuns.baseline()),
    lostDeadLetters: await lostDeadLetters(definition, observed, trial, serialRuns),
    earlyStalls: await earlyStalls(trial, observed, mustFollow => runs.again({ mustFollow }), serialRuns.baseline),
    rejectsLarge: await rejectsLarge(observed, serialRuns),
    comparison: await compareRun(definition, observed, serialRuns, stateCheck),
  }
  const compared = { trial, observed, comparison: shown.comparison }
  const { continuation, ...recovery } = await checkServiceRecovery(
    { ...service, definition },
    compared,
    runs,
    references,
  )
  const mayContinue = continuation !== undefined && recovery.findings.length === 0
  return {
    ...shown,
    recovery,
    continued: mayContinue
      ? await compareContinuedTrial(definition, { ...compared, continuation }, sources, stateCheck)
      : undefined,
    callsInCode: shown.comparison && references.callsInCode,
  }
}

const callsOnceReady = ({ calls, steps }: RunObservation) =>
  calls?.filter(
    call => call.completed.type === 'ok' || !steps.some(({ id, isTooEarly }) => id === call.id && isTooEarly),
  )
