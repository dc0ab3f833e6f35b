/**
 * Performs one run of a sweep of real processes. It starts a new cluster and new processes, feeds the baseline (input
 * without faults), runs some experiments, and checks the result against reference runs.
 */
import { selectsRecords } from '../../service/definition/feeds/filtered.ts'
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import type { Plan } from '../../plan/plan.ts'
import { attributeRun } from '../attribution/attribute-findings.ts'
import { runServed } from '../run-plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { runMasked } from '../users/masked-run.ts'
import type { Connections } from '../../service/hosting/process/contract.ts'
import type { RequestedTopics } from '../../service/hosting/traffic/requested-topics.ts'
import type { ServiceComparison } from '../../service/verdict/comparison.ts'
import { commandOf, learnedIn } from '../../service/hosting/workload/command-workload.ts'
import type { ExperimentRunner } from './experiments/experiment-runner.ts'
import type { FinishedExperiment } from './experiments/running-experiment.ts'
import type { ProcessBaseline } from './traffic/process-baseline.ts'
import type { RunningTrial, TracedReference } from '../running-trial.ts'
import { observeRun } from '../../service/verdict/observation/observe-run.ts'
import { type LiveOptions, LiveRun } from './live-run.ts'
import { lastTopics } from './survey-last-topics.ts'
import { isAtInternalTopic } from './streams-points.ts'
import type { MissingRelay } from './experiments/relay-wait.ts'
import type { ProcessReferences, ReferenceRunner } from './process-references.ts'
import { harnessLimitsHit } from './recording-warnings.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { type ProcessPlan, processPlan } from './process-plan.ts'
import { allInputOf, BASELINE_BATCHES } from './input-batches.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'
import { hasStoredInput } from '../../config/input.ts'
import type { Conditions } from '../../config/conditions.ts'
import { newWatch } from '../../service/hosting/watch.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'
import type { ServiceRecord } from '../../service/record/service-record.ts'
import type { ServiceState, ServiceTypes } from '../../service/hosting/service-state.ts'
import type { ServiceSettings } from '../../service/references/service-settings.ts'
import { withExpectedFailures } from '../expected/expect-failures.ts'

export type RunPhase = 'starting' | 'baseline' | 'checking'

export interface ProcessRunOptions extends LiveOptions {
  readonly seed: string
  readonly instances: number
  readonly references: ProcessReferences
  /** Returns a thread that makes reference runs in parallel with this run, if the machine has room for one. */
  readonly parallel?: () => ReferenceRunner | undefined
  readonly maxExperiments: number
  /** Conditions hold for the whole run, so `baseline` must come from an earlier run without them. */
  readonly conditions?: Conditions | undefined
  /** Runs with different numbers generate different values. */
  readonly inputSeed?: number
  /** Stored input, which also limits the number of experiments. */
  readonly input?: readonly InputBatch[] | undefined
  /** Chooses the next experiment. @returns undefined to end the run */
  next(baseline: ProcessBaseline, finished: readonly FinishedExperiment[]): Experiment | undefined
  /**
   * Whether `next` ignores signs of a failure in the traffic, so that an experiment need not wait for missing writes.
   */
  readonly ignoresSuspicions?: boolean
  /** The comparison of an earlier run. If it is set, this run needs no reference runs. */
  readonly comparison?: ServiceComparison | undefined
  readonly onPhase?: ((phase: RunPhase) => void) | undefined
  readonly onFinished?: (experiment: FinishedExperiment) => void
}

export interface ProcessRun {
  /** The plan, including the recording of the run. */
  readonly plan: Plan
  readonly result: TrialResult
  /** The largest number of instances of each program. */
  readonly instances: number
  readonly baseline: ProcessBaseline | undefined
  readonly finished: readonly FinishedExperiment[]
  readonly comparison?: ServiceComparison | undefined
  /** The reference runs of the comparison that a report can show. */
  readonly references?: readonly TracedReference[]
  /** The input for a replay token. It is undefined if all experiments get records of the same form. */
  readonly input: readonly InputBatch[] | undefined
  readonly topics: RequestedTopics
  /** What a full wait for an outbox relay has shown, if no relay came. */
  readonly missingRelay?: MissingRelay | undefined
  /** The records for whose relay the run has not waited. */
  readonly relayNotAwaited?: readonly number[] | undefined
  /** Whether the run or its reference runs have crossed a multiple of five minutes, at which a time window may end. */
  readonly crossesWindow?: boolean | undefined
  /** Why the service can only run as a single instance, if that is so. */
  readonly singleInstanceReason: string | undefined
  /** The last lines of the process that has written most, and the statements that have failed. */
  readonly output: readonly string[]
  readonly record: ServiceRecord
  /** For `trial init`, which goes on to query the databases. */
  readonly runState: ServiceState
  readonly connections: Connections
  /** The feeds of which a record has led to a write. */
  readonly busyFeeds: ReadonlySet<string>
  /**
   * The topics whose consumers have written nothing for their records. Only a survey (see `run-survey.ts`) sets this.
   */
  readonly lastTopics?: readonly string[]
  /** The records that were fed and must have side effects. */
  readonly checkedRecords: readonly { readonly id: number; readonly topic: string }[]
}

/** Hours and days end at a multiple of five minutes in every time zone. A reference run reveals windows of a minute. */
const currentWindow = (): number => Math.floor(Date.now() / (5 * 60_000))

export async function runProcesses(workload: CommandWorkload, options: ProcessRunOptions): Promise<ProcessRun> {
  options.onPhase?.('starting')
  const firstWindow = currentWindow()
  const service = commandOf(workload)
  const planned = processPlan(service, { ...options, experiments: BASELINE_BATCHES + options.maxExperiments })
  const { plan: planWithoutRecording, batches } = planned
  const live = new LiveRun(service, planned, options)
  const { cluster, runner } = live
  const plan = { ...planWithoutRecording, served: { ...planWithoutRecording.served!, inputs: cluster.inputs } }
  const mechanisms = new MechanismRecorder()
  const state: RunSoFar = { baseline: options.baseline, finished: [] }
  const references: TracedReference[] = []
  let record!: ServiceRecord
  // The watch collects what is needed to diagnose a failing baseline.
  const given: ServiceSettings = options.baseline === undefined ? { watch: newWatch() } : {}
  const serve = (trial: RunningTrial<ServiceState>) =>
    live.serve(trial, async () => {
      options.onPhase?.('baseline')
      await runBaselineAndExperiments(runner, planned, options, state)
      options.onPhase?.('checking')
    })
  const beforeVerdict = async (run: ServiceRecord): Promise<void> => {
    record = run
    if (!run.isDrained || !needsReferences(live, options, state)) return
    const definition = learnedIn(run, service.definition)
    const source = { ...options, baseline: state.baseline, batches }
    if (plan.conditions?.recordSize && (await options.references.rejectsLarge(observeRun(definition, run), source)))
      cluster.append({ rejectsLarge: true })
    // In a search for risks a stall is the result, and a reference run with the same records would only stall as well.
    const hasStalledProbe = options.isRiskSearch === true && state.finished.at(-1)?.stall !== undefined
    const knownComparison = hasStalledProbe ? options.references.baselineComparison : options.comparison
    const comparison =
      knownComparison ?? (await options.references.compare(definition, observeRun(definition, run), source))
    state.comparison = comparison
    if (knownComparison === undefined) references.push(...options.references.traced)
    if (comparison !== undefined) cluster.append({ comparison })
  }
  const attributed = await runMasked(plan, workload, {}, async () => {
    await workload.prepare(plan.served.migratedAtMs)
    const testsCheck = options.baseline === undefined && options.isSurvey !== true
    const served = { given, observers: [...live.observers, mechanisms], beforeVerdict, testsCheck }
    const run = runServed<ServiceTypes>(planWithoutRecording, workload, serve, served)
    const checked = await run.finally(() => workload.ended())
    return attributeRun({ plan, result: checked, seen: mechanisms.seen }, workload)
  })
  const { output, connections } = live

  // The definition decides on broken records and late topics. They are stored, so that a token survives its changes.
  const dependsOnDefinition =
    (plan.conditions?.brokenRecords && service.definition.brokenRecords) || plan.conditions?.lateTopics
  return {
    ...state,
    plan,
    result: await withExpectedFailures(plan, workload, attributed),
    references,
    instances: options.instances,
    input:
      options.input ?? (dependsOnDefinition || hasStoredInput(allInputOf(planned.input)) ? planned.input : undefined),
    topics: cluster.topics,
    singleInstanceReason: runner.singleInstanceReason,
    missingRelay: runner.waits.missingRelay,
    relayNotAwaited: [...runner.waits.relayNotAwaited],
    crossesWindow: currentWindow() !== firstWindow,
    output: [...output, ...harnessLimitsHit(plan).filter(line => line !== output.at(-1))],
    record,
    runState: cluster.trial.runState,
    connections,
    ...trafficOf(live, options),
  }
}

function trafficOf({ cluster, runner }: LiveRun, options: ProcessRunOptions) {
  const { tracker } = cluster
  return {
    busyFeeds: new Set(
      tracker.ids
        .filter(id => tracker.messagesOf(id).some(({ kind }) => kind === 'write'))
        .map(id => tracker.feedOf(id)),
    ),
    ...(options.isSurvey && {
      lastTopics: lastTopics(
        tracker.ids.map(id => tracker.messagesOf(id)),
        cluster.writingPrograms,
      ),
    }),
    checkedRecords: runner.checkedIds.map(id => ({ id, topic: tracker.feedOf(id) })),
  }
}

/** Whether the check of this run needs reference runs. A survey avoids them where the traffic tells enough. */
function needsReferences(
  { cluster, runner }: LiveRun,
  { isSurvey }: ProcessRunOptions,
  { baseline }: RunSoFar,
): boolean {
  const messages = runner.checkedIds.map(id => cluster.tracker.messagesOf(id))
  if (runner.singleInstanceReason !== undefined || messages.every(recordMessages => recordMessages.length === 0))
    return false
  const checksState = cluster.trial.runState.learnedDefinition!.defaultCheck
  // The traffic has shown no write, but a database function may have written something.
  if (baseline === undefined) return checksState && isSurvey !== true && runner.unknownReason === undefined
  if (isSurvey !== true) return true
  // Only a reference run shows which records the service ignores, and which steps leave no id of their own.
  const { feeds, entities = [] } = cluster.trial.runState.learnedDefinition!
  if (checksState && (entities.length > 0 || feeds.some(selectsRecords))) return true
  // An id in an internal topic is no result, so only the comparison can check an aggregate that is made from it.
  const writes = messages.map(recordMessages =>
    recordMessages.filter(({ kind, point }) => kind === 'write' && !isAtInternalTopic(point, cluster.topics.groups)),
  )
  return (
    checksState &&
    writes.some(
      recordWrites => recordWrites.length > 0 && recordWrites.every(({ isAttributedByTime }) => isAttributedByTime),
    )
  )
}

/** What a run has produced so far. */
interface RunSoFar {
  baseline: ProcessBaseline | undefined
  comparison?: ServiceComparison | undefined
  readonly finished: FinishedExperiment[]
}

/** Feeds the baseline, and then runs the experiments that `options.next` chooses. */
async function runBaselineAndExperiments(
  runner: ExperimentRunner,
  { plan, batches }: ProcessPlan,
  options: ProcessRunOptions,
  state: RunSoFar,
) {
  const baseline = await runner.runBaseline(batches, options.baseline)
  if (baseline === undefined) return
  state.baseline = baseline
  const parallel = plan.conditions === undefined && options.maxExperiments > 0 ? options.parallel?.() : undefined
  if (parallel !== undefined)
    options.references.begin({ ...options, baseline, batches, migratedAtMs: plan.served!.migratedAtMs }, parallel)
  for (const batch of batches.slice(BASELINE_BATCHES)) {
    const experiment = runner.canContinue ? options.next(baseline, state.finished) : undefined
    if (experiment === undefined) return
    const { ignoresSuspicions, isRiskSearch } = options
    const finished = await runner.runExperiment({
      experiment,
      batch,
      baseline,
      isRiskSearch,
      waitsForLateWrites: !ignoresSuspicions,
    })
    const carriedOver = state.finished.at(-1)?.uncommitted ?? []
    state.finished.push({ ...finished, ids: [...carriedOver, ...finished.ids] })
    options.onFinished?.(finished)
  }
}
