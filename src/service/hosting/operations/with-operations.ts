/** Adds generated operations to the workload of a service: to its plans, its sweep and its verdict. */
import fc from 'fast-check'
import type { ControlRuns } from '../../../../workloads/contract.ts'
import { POINT_SURVEY, PointSurvey } from '../../../../workloads/injection/point-survey.ts'
import { optionalKey } from '../../../../workloads/outside.ts'
import { singleInput, withReplaced } from '../../../../workloads/user/input/store-input.ts'
import { checkCrashes, compareCrashes } from '../../../../workloads/user/operations/crashes.ts'
import type { GeneratedClients } from '../../../../workloads/user/operations/definition.ts'
import {
  describeOperation,
  drawOperations,
  finalLinesOf,
  generateOperation,
  storedOperation,
} from '../../../../workloads/user/operations/generate.ts'
import { compareRecovery, recoveryVerdict } from '../../../../workloads/user/operations/recovery.ts'
import { type GeneratedOperations, REMOTE_GENERATORS } from '../../../../workloads/user/remote.ts'
import { needsClientEnds, trialCheckers } from '../../../../workloads/user/scripts/history-checkers.ts'
import { withRecheck } from '../../../../workloads/user/scripts/recheck.ts'
import { recordedStats, withoutRecorded } from '../../../../workloads/user/scripts/run-checkers.ts'
import { compareResults, runUserCheckers } from '../../../../workloads/user/scripts/user-check.ts'
import { type SurveyedPoints, withViews } from '../../../config/injection-point.ts'
import { isModuleOperation, type WorkloadInput } from '../../../config/input.ts'
import type { OperationDraft, PlanOperation, WorkloadDraft } from '../../../config/workload.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { endpointsOf, withEndpoint } from '../injection/call-names.ts'
import { sourceOf } from '../injection/input-steps.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { appliedConditions } from '../../verdict/accounting/applied-conditions.ts'
import { hasOnlyOperations } from './definition.ts'
import { type AdaptedCheck, adaptDefaultCheck } from './operation-sinks.ts'
import {
  type CheckedModule,
  hasSucceeded,
  mayNeverCommit,
  NEVER_WORKS,
  operationsVerdict,
  USUALLY_COMMITS,
} from './operations-verdict.ts'
import type { EntryWorkload, ModuleWorkload } from '../../../../workloads/kinds.ts'

interface Module extends CheckedModule, InputDefinition {
  readonly clients: GeneratedClients
  readonly hide: (name: string) => string
  /** The checks of the other input, for a definition that differs in its `sinks`. */
  checksOf(definition: ResolvedService): Pick<EntryWorkload, 'compare' | 'check'>
}

const ADAPTED_CHECK = optionalKey<AdaptedCheck>('adapted-default-check')

export function withOperations(workload: EntryWorkload, module: Module): ModuleWorkload {
  const { definition, clients, checksOf } = module
  const isAlone = hasOnlyOperations(definition)
  // These two depend on the definition alone, so every worker and every replay gets the same.
  let baseline: Awaited<ReturnType<typeof runBaseline>> | undefined
  let adapted: AdaptedCheck | undefined
  const baselineOf = async (runs: ControlRuns) => (baseline ??= await runBaseline(module, runs))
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
    async runUserCheck(history, outside) {
      await workload.runUserCheck(history, outside)
      await runUserCheckers(definition, history, outside)
    },
    async compare(trial, runs, stateCheck) {
      if (NEVER_WORKS.set(trial.outside, !hasSucceeded(trial.outside) && !(await baselineOf(runs)).works)) return
      await compareResults(trial, runs)
      await compareRecovery(trial, runs)
      await compareCrashes(trial, runs)
      if (isAlone && mayNeverCommit(definition, trial))
        USUALLY_COMMITS.set(trial.outside, (await baselineOf(runs)).hasCommits)
      if (isAlone) return
      ADAPTED_CHECK.set(trial.outside, (adapted ??= await adaptDefaultCheck(definition, runs)))
      const history = withoutRecorded(trial.history, trial.outside)
      await checksOf(adapted.definition).compare({ ...trial, history }, runs, stateCheck)
    },
    ...(isAlone && { repeatSerially: async () => {} }),
    check(history, context, outside) {
      const { definition: checked = definition, notes: ofSinks = [] } = ADAPTED_CHECK.in(outside) ?? {}
      const ofInput = isAlone ? undefined : checksOf(checked).check(withoutRecorded(history, outside), context, outside)
      const trial = { history, facts: context.facts, outside }
      const crashes = checkCrashes(outside, workload.userCode, definition.limits?.crashes)
      const result = operationsVerdict(module, context, trial, ofInput, crashes.findings)
      const notes = [...(result.notes ?? []), ...ofSinks, ...crashes.notes, ...recoveryVerdict(outside).notes]
      const met = appliedConditions(trial)
      return { ...met, ...result, ...recordedStats(history, outside), ...(notes[0] && { notes }) }
    },
  }
}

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
    isRewritten: one => !isModuleOperation(one) && others.isRewritten?.(one) === true,
    describe: one => (isModuleOperation(one) ? describeOperation(one) : others.describe(one)),
    finalLines: finalLinesOf(clients),
  }
}

async function runBaseline({ hide }: Module, runs: ControlRuns) {
  const passed = new PointSurvey()
  const { outside } = await runs.baseline(0, POINT_SURVEY.given(passed))
  const { points, commitsByTimer } = passed.result(hide, calls => {
    const endpoints = endpointsOf(calls)
    return name => withEndpoint(name, endpoints)
  })
  // Client libraries read the clock themselves, so a run cannot tell whether the user's code depends on it.
  const ofClients = withViews(points).map(point => ({ ...point, ofClient: { readsClock: true } }))
  const hasCommits = TRAFFIC.in(outside)?.account.hasCommits === true
  return { survey: { points: ofClients, commitsByTimer }, works: hasSucceeded(outside), hasCommits }
}

/** The baseline of the other input has no operations. A name in the second survey ends with its source. */
function joinedPoints(ofInput: SurveyedPoints, { points }: SurveyedPoints): SurveyedPoints {
  const isKnown = (name: string): boolean =>
    ofInput.points.some(point => point.name === name) || (name.includes(' for ') && !name.endsWith(' for operations'))
  return { ...ofInput, points: [...ofInput.points, ...points.filter(({ name }) => !isKnown(name))] }
}
