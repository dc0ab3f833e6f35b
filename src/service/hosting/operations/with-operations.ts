/** Adds generated operations to the workload of a service: to its plans, its sweep and its verdict. */
import fc from 'fast-check'
import { PointSurvey } from '../../../../workloads/injection/point-survey.ts'
import { singleInput, withReplaced } from '../../../../workloads/user/input/store-input.ts'
import type { GeneratedClients } from '../../../../workloads/user/operations/definition.ts'
import {
  describeOperation,
  drawOperations,
  finalLinesOf,
  generateOperation,
  storedOperation,
} from '../../../../workloads/user/operations/generate.ts'
import { type GeneratedOperations, REMOTE_GENERATORS } from '../../../../workloads/user/remote.ts'
import { needsClientEnds, trialCheckers } from '../../../../workloads/user/scripts/history-checkers.ts'
import { withRecheck } from '../../../../workloads/user/scripts/recheck.ts'
import { withoutRecorded } from '../../../../workloads/user/scripts/run-checkers.ts'
import { runUserCheckers } from '../../../../workloads/user/scripts/user-check.ts'
import { withComparedResults } from '../../../../workloads/user/scripts/user-check.ts'
import { type SurveyedPoints, withViews } from '../../../config/injection-point.ts'
import { isModuleOperation, type WorkloadInput } from '../../../config/input.ts'
import type { OperationDraft, PlanOperation, WorkloadDraft } from '../../../config/workload.ts'
import { withFurtherErrors } from '../../../plan/sweep/refusals.ts'
import { withFailureResponses } from '../../definition/failure-responses.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { endpointsOf, withEndpoint } from '../injection/call-names.ts'
import { sourceOf } from '../injection/input-steps.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import { hasOnlyOperations } from './definition.ts'
import { adaptDefaultCheck } from './operation-sinks.ts'
import type { EntryWorkload, ModuleWorkload } from '../../../../workloads/kinds.ts'
import type { ServiceTypes } from '../service-state.ts'
import { type AdaptedCheck, WITHOUT_REFERENCES } from '../../verdict/service-references.ts'
import type { ServiceRuns } from '../../references/service-settings.ts'
import { suiteReferences } from '../../../../workloads/user/suite-references.ts'
import type { ServiceRecord } from '../../record/service-record.ts'
import { type CheckedModule, mayNeverCommit, operationsVerdict } from '../../verdict/operations-verdict.ts'

interface Module extends CheckedModule, InputDefinition {
  readonly clients: GeneratedClients
  readonly hide: (name: string) => string
  /** The checks of the other input, for a definition that differs in its `sinks`. */
  checksOf(definition: ResolvedService): Pick<EntryWorkload<ServiceTypes>, 'compare' | 'check'>
}

export function withOperations(workload: EntryWorkload<ServiceTypes>, module: Module): ModuleWorkload<ServiceTypes> {
  const { definition, clients, checksOf } = module
  const isAlone = hasOnlyOperations(definition)
  // These two depend on the definition alone, so every worker and every replay gets the same.
  let baseline: Awaited<ReturnType<typeof runBaseline>> | undefined
  let adapted: AdaptedCheck | undefined
  const baselineOf = async (runs: ServiceRuns) => (baseline ??= await runBaseline(module, runs))
  const generated = REMOTE_GENERATORS.get(clients.generator) ?? operationsOf(module)
  return {
    ...workload,
    kind: 'module',
    draw: shape =>
      fc.tuple(workload.draw(shape), drawOperations(clients, shape)).map(drawn => withDrawn(clients, ...drawn)),
    input: inputOf(clients, generated, workload.input),
    generated,
    checkers: [...new Set([...workload.checkers, ...trialCheckers(definition.checkers)])],
    kafkaHistory: withoutRecorded,
    userCode: withRecheck(workload.userCode, definition),
    recordsClientEnds: needsClientEnds(definition.checkers),
    async injectionPoints(runs) {
      const { survey } = await baselineOf(runs)
      return isAlone ? survey : joinedPoints(await workload.injectionPoints(runs), survey)
    },
    runUserCheck: async (trial, runState, testsCheck) =>
      runUserCheckers(definition, trial, await workload.runUserCheck(trial, runState, testsCheck)),
    async compare(trial, runs, stateCheck) {
      if (!trial.hasSucceeded && !(await baselineOf(runs)).works)
        return { ...WITHOUT_REFERENCES, operations: { neverWorks: true } }
      const ofSuite = await suiteReferences(trial, runs, async () => (await baselineOf(runs)).errors)
      if (isAlone) {
        const neverCommits = mayNeverCommit(definition, trial) && !(await baselineOf(runs)).hasCommits
        return { ...WITHOUT_REFERENCES, operations: { ...ofSuite, neverCommits } }
      }
      adapted ??= await adaptDefaultCheck(definition, runs)
      const ofInput = await checksOf(adapted.definition).compare(ofOtherInput(trial), runs, stateCheck)
      return { ...ofInput, operations: { ...ofSuite, adapted } }
    },
    ...(isAlone && { repeatSerially: async () => {} }),
    check(record, references) {
      const { operations = {} } = references
      const trial = withComparedResults(definition.checkers, record, operations)
      const checked = operations.adapted?.definition ?? definition
      const ofInput = isAlone ? undefined : checksOf(checked).check(ofOtherInput(trial), references)
      return operationsVerdict(module, trial, operations, ofInput)
    },
  }
}

const ofOtherInput = (trial: ServiceRecord): ServiceRecord => ({ ...trial, history: withoutRecorded(trial) })

function withDrawn({ hosts }: GeneratedClients, draft: WorkloadDraft, drawn: readonly OperationDraft[]): WorkloadDraft {
  const firstId = draft.operations.reduce((last, { id }) => Math.max(last, id), 0) + 1
  const added = drawn
    .toSorted((a, b) => a.at - b.at)
    .map((one, index) => ({ ...one, id: firstId + index, isOfModule: true }) as PlanOperation)
  const others = draft.operations.map(one =>
    one.f === 'run' && [...hosts.values()].includes(one.client) ? { ...one, recovers: true as const } : one,
  )
  return { ...draft, operations: [...others, ...added].sort((a, b) => a.at - b.at) }
}

function operationsOf({ clients }: Module): GeneratedOperations {
  const input = singleInput(
    clients.owner,
    (operation, seed) => generateOperation(clients, sourceOf(operation), operation.id, seed),
    'an operation of',
  )
  return { ...input, added: (name, id, seed) => storedOperation(clients, name, id, seed) }
}

function inputOf(clients: GeneratedClients, own: GeneratedOperations, others: WorkloadInput): WorkloadInput {
  return {
    ...others,
    generate(all, seed) {
      const ofModule = all.filter(isModuleOperation)
      return others.generate(withReplaced(all, ofModule, own.generate(ofModule, seed)), seed)
    },
    regenerate: group => (isModuleOperation(group[0]!) ? own : others).regenerate(group),
    describe: one => (isModuleOperation(one) ? describeOperation(one) : others.describe(one)),
    finalLines: finalLinesOf(clients),
  }
}

async function runBaseline({ definition, hide }: Module, runs: ServiceRuns) {
  const passed = new PointSurvey()
  const record = await runs.baseline(0, { pointSurvey: passed })
  const { traffic, hasSucceeded, errorsWithoutFaults } = record
  const { points, commitsByTimer } = passed.result(hide, calls => {
    const endpoints = endpointsOf(calls)
    return name => withEndpoint(name, endpoints)
  })
  // Client libraries read the clock themselves, so a run cannot tell whether the user's code depends on it.
  const ofClients = withViews(points).map(point => ({ ...point, ofClient: { readsClock: true } }))
  // A point lacks its scope if the host is a secret, which only an outside host can be.
  const refused = withFailureResponses(
    withFurtherErrors(ofClients, record.hasIsolatedWrites),
    definition,
    ({ scope }) => (scope === undefined ? '' : record.calls.origins.find(origin => origin === scope)),
  )
  const hasCommits = traffic?.account.asksToCommit === true
  return {
    survey: { points: refused, commitsByTimer },
    works: hasSucceeded,
    errors: [...errorsWithoutFaults.values()],
    hasCommits,
  }
}

/** The baseline of the other input has no operations. A name in the second survey ends with its source. */
function joinedPoints(ofInput: SurveyedPoints, { points }: SurveyedPoints): SurveyedPoints {
  const isKnown = (name: string): boolean =>
    ofInput.points.some(point => point.name === name) || (name.includes(' for ') && !name.endsWith(' for operations'))
  return { ...ofInput, points: [...ofInput.points, ...points.filter(({ name }) => !isKnown(name))] }
}
