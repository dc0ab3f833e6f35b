/**
 * Makes the report of a trial: runs its plan, which may be shrunk, once more with the trace on. If digests of an
 * earlier run are given, the new digests must be equal.
 */
import { channel } from 'node:diagnostics_channel'
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { buildReport, type ReportSize } from '../../reports/build-report.ts'
import { withStepNumbers } from '../../reports/causes/choose-claims.ts'
import type { AskControl } from '../../reports/causes/controls.ts'
import { kafkaCauses } from '../../reports/causes/cluster/kafka-causes.ts'
import { neededClocks } from '../../reports/clock-sentence.ts'
import { riskSection } from '../../reports/condition-sentence.ts'
import type { ReportModel } from '../../reports/report-model.ts'
import { checkerStorySteps } from '../../reports/story/checker-steps.ts'
import { isUserAnomaly } from '../../reports/story/finding-fields.ts'
import type { SentInput } from '../../reports/story/input-steps.ts'
import type { StoryStep } from '../../reports/story/story.ts'
import { buildStory, type StoryInput } from '../../reports/story/build-story.ts'
import type { UserCode, Workload } from '../../workloads/contract.ts'
import { inVariant } from '../../workloads/in-variant.ts'
import { isShipped } from '../../workloads/index.ts'
import { guaranteeConfigOf } from '../backend/plan-guarantees.ts'
import { TrialError } from '../base/trial-error.ts'
import type { KafkaRun } from '../trial/confirm/run-on-kafka.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import { explainMasks } from '../service/hosting/secrets/explain-masks.ts'
import { ColumnarTrace } from '../simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../reports/trace/timeline/timeline.ts'
import { buildId } from '../stored/build-id.ts'
import { runAttributed } from '../trial/attribution/attribute-findings.ts'
import type { RunOptions } from '../trial/run-plan.ts'
import type { FailedTrial } from '../trial/shrink-failure.ts'
import { sizeOf } from '../trial/plan-size.ts'
import { type TrialResult, whyUnknown } from '../trial/trial-result.ts'
import { withControls } from '../trial/explain/cause-controls.ts'
import { whereToLook } from './compare-run.ts'
import { asInjected } from './element-text.ts'
import { type Home, homeOf, pinned, reproduceLines, seedFields } from './reproduce-lines.ts'
import { damageIn, limitFor, riskFinding } from '../trial/users/damage-risks.ts'
import { notesOf, noteTexts } from '../trial/users/notes.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'
import { userCodeOf } from './user-code.ts'
import { counterexampleOf } from './counterexample.ts'
import { explain } from '../trial/explain/explain-finding.ts'
import { withLastFaultTested } from '../trial/explain/last-fault.ts'
import { seenRuns } from '../trial/explain/seen-run.ts'
import type { TracedContinuation, TracedReference } from '../trial/running-trial.ts'
import { isService } from '../config/workload-kind.ts'
import { asUserWorkload } from '../../workloads/kinds.ts'
import type { RecordedWrite } from '../../reports/story/service/recorded-writes.ts'

/** What is known about a trial before its run for the report. */
export interface ReportRequest {
  readonly plan: Plan
  readonly token: string | undefined
  /** The finding that the report describes. Absent: `choose` selects it, or it is the first bad finding of the run. */
  readonly finding?: Finding | undefined
  /** Selects the finding from those of the run, when it is not known in advance. */
  readonly choose?: (findings: readonly Finding[]) => Finding | undefined
  /** Called with a failing run before it is explained. */
  readonly onFailure?: ((failed: FailedTrial) => void) | undefined
  /** What the report of a run without a failure is about. */
  readonly subject?: Finding | undefined
  /** The finding is only a risk, and this line of the definition makes it a failure. */
  readonly require?: string | undefined
  /** The finding of a monitor that has led to this plan; absent: none has. */
  readonly followed?: Finding
  /** Digests that the run must give. */
  readonly expected?: { readonly events: string; readonly history: string }
  /** Size of the plan before and after shrinking. Absent: the plan was not shrunk. */
  readonly before?: ReportSize
  readonly after?: ReportSize
  /** Number of runs that shrinking needed. */
  readonly executions?: number
  /** True: shrinking ended at its budget, so the plan may not be minimal. */
  readonly cutShort?: boolean
  /** As in `ShrunkFailure`. */
  readonly needsConditions?: boolean | undefined
  /** Elements of the shrunk plan (faults, operations, ...), and how the trial ends without each. */
  readonly remaining?: readonly RemainingElement[]
  /** Faults that shrinking removed, in words; absent: none. */
  readonly removed?: readonly string[]
  readonly checkers?: readonly string[] | undefined
  /**
   * Where the workload is defined. Absent: a workload of this package, or a workload that only a test defines.
   */
  readonly home?: Home | undefined
  /** Plan file or run folder from which the plan was read. */
  readonly file?: string | undefined
  /** How the trial was generated from its seed. */
  readonly origin?: SeedOrigin | undefined
  /** The writes in the record of the run. `traceRun` collects them. */
  readonly writes?: readonly RecordedWrite[] | undefined
  /** Two reference runs to compare the run with. Absent: they are made, if the runtime can repeat the run. */
  readonly references?: readonly TracedReference[] | undefined
  /** The run that was checked in place of the trial. `traceRun` makes it. */
  readonly continued?: TracedContinuation | undefined
  /** Gives the control runs that decide between causes. `traceRun` makes them. */
  readonly control?: AskControl | undefined
  /** Only of real processes: the sentences on the failing experiment, and the command that runs it again. */
  readonly repeated?: {
    readonly faults: string
    /** Each fault of the experiments, in words. */
    readonly injected?: readonly string[]
    readonly isolate?: boolean
    readonly howFound: string
    readonly command: string
    readonly token: string
  }
}

type PassedOn = Pick<
  ReportRequest,
  'file' | 'origin' | 'checkers' | 'repeated' | 'references' | 'control' | 'continued' | 'writes'
>

export interface TracedRun extends PassedOn {
  readonly plan: Plan
  readonly token: string | undefined
  /** A replay has made the token. The run folder is named by the seed, which scripts know in advance. */
  readonly isTokenNew?: boolean
  readonly home: Home
  readonly result: TrialResult
  readonly finding: Finding | undefined
  readonly trace: ColumnarTrace
  readonly timeline: Timeline
  readonly story: readonly StoryStep[]
  /** What the story is about: `finding`, or else a known issue or an anomaly that the settings allow. */
  readonly subject?: Finding | undefined
  /** What the trial has sent to a user's code. */
  readonly inputs?: readonly SentInput[]
  readonly model: ReportModel
  /** Only for a pin that did not fail: what it asks for. A plan file of this run asks for the same. */
  readonly pinned?: { readonly faults: readonly number[]; readonly anomalyBits: number | undefined }
  readonly userCode?: UserCode | undefined
  /** Only of a run on real servers: the name of its folder, and all that they have logged, by host. */
  readonly realKafka?: Pick<KafkaRun, 'version' | 'logs'> & { readonly name: string; readonly address?: string }
}

/** The tests of the compiled program check each story that is published here. */
const STORIES = channel('kafka-trial:story')

function publishedStory(input: StoryInput): StoryStep[] {
  const story = buildStory(input)
  STORIES.publish({ story, input })
  return story
}

interface Told extends Partial<ReturnType<typeof explain>> {
  readonly story: StoryStep[]
  readonly warnings?: readonly string[]
}

/** A user's code may do anything. A mistake in its story must cost the user neither the report nor the exit code. */
function toldRun(
  subject: Finding | undefined,
  seen: Parameters<typeof explain>[1],
  input: Omit<StoryInput, 'finding'>,
  workload: Workload,
): Told {
  try {
    const explained = subject && explain(subject, seen, workload)
    const { told: finding, causes = [], difference } = explained ?? {}
    return { ...explained, story: publishedStory({ ...input, finding, causes, difference }) }
  } catch (error) {
    if (input.isShipped === true || error instanceof TrialError) throw error
    const warning = `The story and the cause are missing, which is a bug of Kafka Trial: ${String(error)}`
    return { story: checkerStorySteps(subject, input), warnings: [warning] }
  }
}

/** @throws TrialError('determinism') when the digests are not as expected */
export async function traceRun(
  request: ReportRequest,
  workload: Workload,
  observers: RunOptions['observers'] = [],
): Promise<TracedRun> {
  const { plan, expected } = request
  const trace = new ColumnarTrace()
  const made: TracedReference[] = []
  let continued: TracedContinuation | undefined
  let writes: readonly RecordedWrite[] | undefined
  const checkers = request.checkers === undefined ? {} : { checkers: request.checkers }
  const tell = (result: TrialResult): void => {
    const finding = findingOf(request, result)
    if (finding?.status === 'bad') request.onFailure?.({ plan, workload, result, finding })
  }
  const result = await runAttributed(plan, workload, {
    onWrites: recorded => void (writes = recorded),
    onContinued: run => void (continued = run),
    trace,
    ...(request.references === undefined && { references: made }),
    observers,
    ...checkers,
  }).catch(async (error: unknown) => {
    // The trace, or a traced reference run, may have caused the error.
    if (request.onFailure) await runAttributed(plan, workload, checkers).then(tell, () => {})
    throw error
  })
  if (
    expected !== undefined &&
    (expected.events !== result.digests.events || expected.history !== result.digests.history)
  ) {
    if (!isShipped(workload))
      throw new TrialError('determinism', `two runs of the same plan differ: ${await whereToLook(plan, workload)}`)
    throw new TrialError(
      'determinism',
      `running the plan again gave event checksum ${result.digests.events} instead of ${expected.events}`,
      'two identical runs differed, which is a bug of Kafka Trial: try `trial run --verify-determinism`',
    )
  }
  tell(result)
  const references = request.references ?? made
  const failed = { plan, workload, result, finding: findingOf(request, result) }
  const remaining = await withLastFaultTested(request.remaining ?? [], failed)
  return withControls(failed, workload, control =>
    describeRun({ ...request, remaining, references, control, continued, writes }, workload, result, trace),
  )
}

/** The report of a run that has a trace already. */
export function describeRun(
  request: ReportRequest,
  workload: Workload,
  ofTrial: TrialResult,
  traceOfTrial: ColumnarTrace,
): TracedRun {
  const { plan, token, expected, home = homeOf(workload, undefined), removed, followed } = request
  const finding = findingOf(request, ofTrial)
  const seenFor = seenRuns({ ...request, result: ofTrial, trace: traceOfTrial }, workload)
  const seen = { ...seenFor(finding, request.control), references: request.references }
  const { plan: applied, timeline, trace, history, inputs, references } = seen
  const result = trace === traceOfTrial ? ofTrial : { ...ofTrial, history }
  const damage = (finding ?? request.subject) || result.verdict !== 'valid' ? undefined : damageIn(result.results)[0]
  const subject = finding ?? request.subject ?? (damage ? riskFinding(plan.workload, damage) : excused(plan, result))
  const checked = { findings: result.findings, history }
  const userCode = asUserWorkload(workload)?.userCode
  const varied = inVariant(workload, plan.variant)
  const ofStory = { ...seen, ...checked, isShipped: isShipped(workload), ...faultsOf(request) }
  const { program, sideBySide, causes = [], story, warnings: untold = [] } = toldRun(subject, seen, ofStory, varied)
  const notes = shownNotes(result)
  const size = sizeOf(plan, result.virtualUs)
  const { before = size, after = size, executions = 0, cutShort = false, remaining = [] } = request
  const shown = { firstId: userCode?.firstId, isShrunk: remaining.length > 0 && !cutShort }
  const report = buildReport({
    plan,
    finding: subject,
    isValid: finding === undefined,
    whyUnknown: result.verdict === 'unknown' ? whyUnknown(result)?.reason : undefined,
    timeline,
    trace,
    story,
    program,
    sideBySide,
    referenceRuns: isService(workload) ? (references?.length ?? 0) : undefined,
    causes: causes.length > 0 ? causes.map(one => withStepNumbers(one, story)) : causesInKafka(subject, plan, result),
    ...checked,
    notes,
    warnings: untold,
    counterexample: counterexampleOf(applied, asUserWorkload(varied)?.input, subject, result.history, shown),
    owed: result.owed,
    checkers: result.checkers,
    marks: result.marks,
    digests: result.digests,
    firedFaults: result.faults.filter(({ isHold }) => isHold !== true),
    token,
    build: buildId(),
    // Expected digests come from an earlier run of the same plan.
    reproduced: expected === undefined ? 1 : 2,
    before: { ...before, virtualUs: before.virtualUs || result.virtualUs },
    after: { ...after, virtualUs: result.virtualUs },
    executions,
    cutShort,
    needsConditions: request.needsConditions,
    remaining: asInjected(remaining, { plan, result, userCode }),
    ...(removed && { removed }),
    ...(followed && { followed }),
    reproduce: reproduceSection(request, home, finding),
  })
  const run = { plan, token, home, result, finding, subject, inputs, trace, timeline, story, userCode }
  const model = withUserCode(
    withRepetition(
      withRisk(withClocks(report, run), request, result, damage ? limitFor(damage) : request.require),
      request,
    ),
    run,
  )
  return { ...run, model: withMaskSources(model, plan), ...passedOn(request) }
}

function reproduceSection({ plan, token, file, origin }: ReportRequest, home: Home, finding: Finding | undefined) {
  const expect = pinned(finding, plan, home)
  return {
    expect,
    ...(origin && seedFields(origin, home)),
    ...reproduceLines({ home, origin, file, target: token ?? file, anomaly: finding?.anomaly ?? 'valid', expect }),
  }
}

const faultsOf = ({ remaining = [], cutShort, origin, repeated }: ReportRequest) => ({
  isMinimal: (remaining.length > 0 && !cutShort) || origin?.options.scenario !== undefined || repeated !== undefined,
  needed: remaining.flatMap(({ element, without }) => (without === 'passes' ? element : [])),
})

const withClocks = (model: ReportModel, { plan, result, subject }: Omit<TracedRun, 'model'>): ReportModel => ({
  ...model,
  verdict: { ...model.verdict, ...(subject && neededClocks(plan, result, subject.anomaly)) },
})

function withRisk(model: ReportModel, { plan, repeated }: ReportRequest, result: TrialResult, require?: string) {
  if (require === undefined) return model
  // A recording does not list the cuts and delays of real processes, because the nemesis does not inject them.
  const faults = repeated?.injected?.length ? repeated.injected : model.firedFaults
  const mayLackFaults = plan.served !== undefined && repeated?.injected === undefined
  const hasRandomEvents = result.choicesFired.length > 0 || result.faults.some(({ isHold }) => isHold)
  const risk = riskSection(plan, { faults, hasRandomEvents, mayLackFaults, steps: model.verdict.whatHappened }, require)
  return { ...model, verdict: { ...model.verdict, risk } }
}

function withMaskSources(model: ReportModel, plan: Plan): ReportModel {
  const { verdict } = model
  const added = explainMasks(verdict, plan)
  return added.length === 0
    ? model
    : { ...model, verdict: { ...verdict, warnings: [...(verdict.warnings ?? []), ...added] } }
}

function withUserCode(model: ReportModel, run: Omit<TracedRun, 'model'>): ReportModel {
  const { subject, result, userCode } = run
  const findings = subject === undefined ? result.findings : [subject, ...result.findings]
  return {
    ...model,
    ...(subject && isUserAnomaly(subject) && { isOwnAnomaly: true }),
    ...(userCode && userCodeOf({ ...run, findings }, userCode)),
  }
}

/** The plan of a recording has none of the settings of its clients. */
const causesInKafka = (finding: Finding | undefined, plan: Plan, { marks, faults }: TrialResult): Cause[] =>
  finding === undefined || (plan.served !== undefined && finding.known === undefined)
    ? []
    : kafkaCauses({ finding, plan, marks, faults, config: guaranteeConfigOf(plan) })

function shownNotes({ results, verdict }: TrialResult): string[] {
  // What the input cannot show limits a pass, but would distract from a failure.
  const notes = notesOf(results).filter(({ kind }) => kind !== 'race' || verdict !== 'invalid')
  return noteTexts(notes)
}

const passedOn = ({
  file,
  origin,
  checkers,
  repeated,
  references,
  control,
  continued,
  writes,
}: ReportRequest): PassedOn => ({
  ...(writes && { writes }),
  ...(continued && { continued }),
  ...(control && { control }),
  ...(references && { references }),
  ...(origin && { origin }),
  ...(file !== undefined && { file }),
  ...(checkers && { checkers }),
  ...(repeated && { repeated }),
})

/** The test pins the experiment, because the recording would go on failing when the service is fixed. */
function withRepetition(model: ReportModel, { repeated, home = 'test' }: ReportRequest): ReportModel {
  if (repeated === undefined) return model
  const { faults: whichFaults, howFound, command, token, isolate } = repeated
  const { vitest } = reproduceLines({ home, target: token, isolate, anomaly: model.verdict.anomaly, expect: 'valid' })
  return {
    ...model,
    verdict: { ...model.verdict, whichFaults, howFound },
    reproduce: { ...model.reproduce, command, vitest },
  }
}

/** The finding of this run that the request asks for. */
function findingOf(request: ReportRequest, result: TrialResult): Finding | undefined {
  const { finding } = request
  if (finding === undefined)
    return request.choose?.(result.findings) ?? result.findings.find(({ status }) => status === 'bad')
  const isSame = ({ anomaly, status, isClusterBug }: Finding): boolean =>
    anomaly === finding.anomaly && status === finding.status && isClusterBug === finding.isClusterBug
  return result.findings.find(isSame) ?? finding
}

/** Without a failure or a risk, a report tells of a known issue, or of an anomaly that a served cluster allows. */
const excused = ({ served }: Plan, { findings }: TrialResult): Finding | undefined =>
  findings.find(({ status }) => status === 'known') ?? (served === undefined ? undefined : findings[0])
