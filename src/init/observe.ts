/**
 * Runs a service once without faults, in the simulation or as a real process, and collects what it did. The learners of
 * `trial init` improve the config from this result.
 */
import { parseSink } from '../base/names/sink-name.ts'
import type { TrialError } from '../base/trial-error.ts'
import type { Plan } from '../plan/plan.ts'
import type { ResolvedService } from '../service/definition/resolved-service.ts'
import { Sinks } from '../service/definition/sinks.ts'
import { locateSteps, withTopicsAsResults } from '../service/verdict/observation/locate-steps.ts'
import { byEntry } from '../service/record/file-digests.ts'
import type { RunObservation } from '../service/verdict/observation/observation.ts'
import { observeRun } from '../service/verdict/observation/observe-run.ts'
import { noRequestedTopics } from '../service/hosting/traffic/requested-topics.ts'
import { newWatch } from '../service/hosting/watch.ts'
import type { CommandSurvey } from '../trial/process/survey-result.ts'
import { surveyCommand, type SurveyOptions } from '../campaign/subjects/process/run-survey.ts'
import { runControl } from '../trial/run-plan.ts'
import { failedStatementsOf } from './command/failed-statements.ts'
import type { Observed } from './draft.ts'
import { tableSinks } from '../service/databases/database-state.ts'
import { unusedWrites } from '../service/verdict/baseline/unlisted-results.ts'
import { unreachedWrites } from '../service/verdict/observation/unreached-writes.ts'
import { hasLooped } from './repetitions.ts'
import type { Address } from '../service/hosting/runtime.ts'
import { resolveService } from '../service/definition/resolve-service.ts'
import { withSampleWork } from './observe-samples.ts'
import type { CommandWorkload, ServiceWorkload } from '../../workloads/kinds.ts'
import { ServiceState, type ServiceTypes } from '../service/hosting/service-state.ts'
import type { ServiceSettings } from '../service/references/service-settings.ts'
import type { FinishedRun } from '../trial/record-run.ts'

const serviceOf = ({ serviceDefinition, userCode, setup }: ServiceWorkload): NonNullable<Observed['service']> => ({
  definition: serviceDefinition as ResolvedService,
  folder: userCode.folder!,
  hosts: userCode.hosts,
  setup,
})

interface FailedSetup {
  readonly output: readonly string[]
  /** The databases to which the setup command has connected, and which the definition lacks. */
  readonly missing: readonly Address[]
}

/**
 * Turns an error that kept the service from starting into the result of a try.
 * @throws the error itself, unless another definition could avoid it
 */
export function refused(error: TrialError & { setup?: FailedSetup }, workload?: ServiceWorkload): Observed {
  // The check uses the error's name, because the config may have loaded a second copy of this package.
  if (!(error instanceof Error) || error.name !== 'TrialError' || error.code === 'output') throw error
  return {
    ...newWatch(),
    ...NO_WORK,
    service: workload && serviceOf(workload),
    refusal: { message: error.message, hint: error.hint, output: error.setup?.output },
    connections: (error.setup?.missing ?? []).map(address => ({ ...address, greeting: undefined })),
    topics: noRequestedTopics(),
    isStuck: true,
    runState: new ServiceState({}, {}),
  }
}

export async function observeSimulated(
  workload: ServiceWorkload,
  plan: Plan,
  given?: ServiceSettings,
): Promise<Observed> {
  const watch = newWatch()
  const topics = noRequestedTopics()
  const service = serviceOf(workload)
  const settings = { ...given, watch, requestedTopics: topics }
  try {
    const run = await runControl<ServiceTypes>(plan, workload, { given: settings })
    const isStuck = watch.ends.length > 0 || (run.runState.traffic?.neverRead ?? []).length > 0
    const work = workOf(run, service.definition)
    return { ...watch, ...work, service, topics, refusal: undefined, isStuck, runState: run.runState }
  } catch (error) {
    const seen = refused(error as TrialError, workload)
    return seen.refusal!.output === undefined
      ? { ...seen, ...watch, topics, runState: new ServiceState(settings, {}) }
      : seen
  }
}

const NO_SURVEY: CommandSurvey = {
  verdict: 'unknown',
  reason: undefined,
  anomaly: undefined,
  idle: [],
  reads: [],
  writes: [],
  sinks: [],
  instances: 2,
  output: [],
}

/** @param load makes the workload; an error from it also counts as a refusal */
export async function observeCommand(load: () => Promise<CommandWorkload>, options: SurveyOptions): Promise<Observed> {
  let workload: CommandWorkload | undefined
  try {
    workload = await load()
    return observedProcess(await surveyCommand(workload, options), workload)
  } catch (error) {
    return { ...refused(error as TrialError, workload), process: NO_SURVEY }
  }
}

export function observedProcess(survey: CommandSurvey, workload: ServiceWorkload): Observed {
  const { run, reason, reads, rejectedIds } = survey
  const runState = run?.runState ?? new ServiceState({}, {})
  const { definition: given, ...service } = serviceOf(workload)
  const definition = { ...given, feeds: (runState.learnedDefinition ?? given).feeds }
  const { failedStatements, output } = failedStatementsOf(survey)
  // A process that has not read its topics need not have connected to its databases yet.
  const unused = run?.topics.reads.size === 0 ? (survey.unusedDatabases ?? []) : []
  const warnings = (survey.warnings ?? []).filter(line => !unused.some(name => line.includes(`has \`${name}\``)))
  const work = run === undefined ? NO_WORK : workOf(run, definition)
  return {
    ...(runState.given.watch ?? newWatch()),
    ...work,
    service: { ...service, definition },
    records: work.records.map(record =>
      rejectedIds?.has(record.id) ? { ...record, sideEffects: [], changed: [] } : record,
    ),
    failedStatements,
    process: { ...survey, output, warnings },
    refusal: undefined,
    log: [...(reason === undefined ? [] : [reason]), ...output],
    topics: run?.topics ?? { ...noRequestedTopics(), reads: new Set(reads) },
    isStuck: survey.isBlocked === true,
    runState,
  }
}

/** Redis keys are left out: they may be claims or caches, and only `redis.results` makes them results. */
function writtenSinks({ steps, writes }: RunObservation): readonly string[] {
  const start = Math.min(...steps.flatMap(({ deliveries }) => deliveries))
  const sinks = new Set(writes.flatMap(({ sink, time, hasChanged }) => (hasChanged && time >= start ? sink : [])))
  return [...sinks].filter(sink => parseSink(sink).kind !== 'key' && parseSink(sink).name !== '')
}

function unlistedSinks({ steps, unlisted, fileDigests = [], realTime }: RunObservation): readonly string[] {
  const start = Math.min(...steps.flatMap(({ deliveries }) => deliveries))
  const changed = new Set(unlisted?.writes.flatMap(({ sink, time }) => (time >= start ? sink : [])))
  const kept = [...changed].filter(sink => unlisted!.state.some(one => one.sink === sink))
  // The writes of real processes are not seen, but only files that input may have changed have a digest.
  // Python compiles a module at its first import, to the same bytes in each run.
  const files = realTime ? fileDigests.filter(({ name }) => !name.includes('__pycache__/')) : []
  return [...new Set([...kept, ...byEntry(files).keys()])]
}

type Work = Pick<
  Observed,
  'records' | 'written' | 'unlisted' | 'hasUnusedWrites' | 'sideEffects' | 'state' | 'updated' | 'tables' | 'history'
>

const NO_WORK: Work = {
  records: [],
  written: [],
  sideEffects: [],
  state: [],
  updated: new Set(),
  tables: [],
  history: [],
}

/** Collects the side effects of a run's input, ignoring the sinks and checks that the definition names. */
function workOf({ record, runState }: FinishedRun<ServiceTypes>, given: ResolvedService): Work {
  const { history, isDrained } = record
  const { traffic, sideEffects } = runState
  const tables = tableSinks(runState)
  if (!isDrained || traffic === undefined || traffic.reads === 0) return { ...NO_WORK, sideEffects, tables, history }
  const named = (topics: readonly { readonly name: string }[] = []) => topics.map(({ name }) => ({ name }))
  const definition = resolveService({
    name: given.name,
    entry: '',
    feeds: named(given.feeds),
    writes: named(given.writes),
  })
  // Records at which the service got stuck count, too: they are what a learner must correct.
  const run = observeRun(definition, record)
  const steps = run.steps.map(step => ({ ...step, isWaiting: false }))
  const located = locateSteps({ ...run, steps, forwarded: [] }, new Sinks(definition))
  const all = withTopicsAsResults(located, () => true).filter(({ isRequired }) => isRequired)
  // If the service looped on a record, the records behind it were never processed, and are left out.
  const done = hasLooped({ runState }) ? all.filter(({ results }) => results.size > 0) : []
  const records = (done.length > 0 ? done : all).map(({ id, source, results }) => ({
    id,
    topic: source,
    sideEffects: [...results.values()].flat(),
  }))
  const withCode = { ...run, unreachedWrites: unreachedWrites(record.coverage) }
  const updated = new Set(runState.rowWrites.committed.flatMap(({ table, overwrites }) => (overwrites ? table : [])))
  return {
    records: withSampleWork(records, run, given),
    written: writtenSinks(run),
    unlisted: unlistedSinks(run),
    hasUnusedWrites: unusedWrites(withCode, new Sinks(given)).length > 0,
    sideEffects,
    state: run.state,
    updated,
    tables,
    history,
  }
}
