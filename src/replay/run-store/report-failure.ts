/** Turns a checked failure into its output for people and machines: digest, command, token, and the report on disk. */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import { neededClocks } from '../../../reports/clock-sentence.ts'
import { clusterNoteOf, NOT_YOUR_CODE } from '../../../reports/cluster-bug-words.ts'
import { failureConditions } from '../../../reports/condition-sentence.ts'
import { labelled, withLabels } from '../../../reports/host-labels.ts'
import type { FailureConditions, ReportModel, VerdictSection } from '../../../reports/report-model.ts'
import { acceptingSetting } from '../../../reports/story/finding-fields.ts'
import { acceptLines, causeLines, closingLines, field } from '../../../reports/text/cause-lines.ts'
import { withLine } from '../../../reports/callers.ts'
import { printedTexts } from '../../../reports/text/short-lines.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { Repetition } from '../../plan/sweep/sweep.ts'
import type { Needs } from '../../config/needs.ts'
import type { NeededClocks } from '../../config/wrong-clocks.ts'
import { needsOf } from '../../plan/needs.ts'
import { explainMasks } from '../../service/hosting/secrets/explain-masks.ts'
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import { type ReportRequest, traceRun } from '../failure-report.ts'
import { findRegressionPoint } from '../regression-point.ts'
import { homeOf, reproduceLines, seedWithOptions } from '../reproduce-lines.ts'
import type { SeedOrigin } from '../../stored/seeds/seed-origin.ts'
import { runWhatIf, WHAT_IF_BUDGET } from '../what-if.ts'
import { type ArtifactOptions, prepareReport } from './write-artifacts.ts'
import { hasUserCode } from '../../config/workload-kind.ts'
import { withSafeFix } from '../../../checkers/catalogue/repeating-fixes.ts'

/** The failure of a campaign knows how its trial was generated. */
export type SeededFailure = ShrunkFailure & { readonly origin?: SeedOrigin }

/** A failing trial as reporters receive it. */
export interface ReportedFailure {
  readonly token: string | null
  readonly anomaly: string
  /** The finding is about the simulated servers alone, in a trial of a user's code. */
  readonly isClusterBug?: true
  /** As in `VerdictSection`. */
  readonly clusterNote?: string
  /** Hash of all events of the run. */
  readonly digest: string
  readonly title: string
  /** The partition that the finding concerns, as `topic-index`; null: no single partition. */
  readonly key: string | null
  readonly workload: string
  readonly seed: string
  readonly origin?: SeedOrigin
  readonly command: string
  /** Path of the HTML report; null when none was written. */
  readonly report: string | null
  /** Text for the terminal. */
  readonly text: string
  /** The text for `--verbose`; absent: it is the same. */
  readonly verboseText?: string
  /**
   * The steps that explain the failure best. `story`, `why` and `faults` are absent if no report was made, or if an
   * older version of the program found the failure.
   */
  readonly story?: readonly string[]
  /** Why the steps of `story` contradict what was guaranteed. */
  readonly why?: string
  readonly faults?: string
  /** Which of several programs is at fault; absent: the run does not show one. */
  readonly program?: string
  /** Why the user's code has failed; absent: no cause is known. */
  readonly causes?: readonly Cause[]
  /** These fields as the terminal shows them, with the user's labels for hosts and with source lines. */
  readonly labelled?: Required<Pick<ReportedFailure, 'story' | 'why' | 'faults' | 'causes'>>
  /** The entry of `sinks` that would accept the failure. Empty: none is offered, because it would hide a loss. */
  readonly accept?: string
  /** Absent: shrinking has not tested the settings. */
  readonly needs?: Needs
  readonly when?: FailureConditions
  /** As in `VerdictSection`, but hosts have the user's labels. */
  readonly wrongClocks?: NeededClocks
  /** Only of a risk: what would have to happen in production. Hosts have the user's labels. */
  readonly inProduction?: string
  /** Only of a service with a `command`. */
  readonly repetition?: Repetition
}

export interface ReportOptions
  extends
    Pick<ReportRequest, 'checkers' | 'home' | 'repeated' | 'require'>,
    Pick<ArtifactOptions, 'folderChoice' | 'campaignPage'> {
  readonly out: string
  /** True: write the report to disk. False: only return its text. */
  readonly write: boolean
  /** True: the report on disk includes the trace of the run. */
  readonly trace: boolean
  /** True: it replaces the report that this campaign has written of the same run. */
  readonly isRenewed?: boolean
}

/** The failure, ready to be printed, and a function that then writes its report. */
interface FailureReport {
  readonly failure: ReportedFailure
  /** As `PreparedReport#write`. */
  readonly write: () => string | undefined
  /**
   * Tries the regression test that the report offers, and makes the what-if runs. These runs come after `write`,
   * because the printed text names the report and must not wait.
   * @returns a function that adds their results to the report; undefined if there are none
   */
  readonly runFurther: (options: FurtherRuns) => Promise<(() => void) | undefined>
}

interface FurtherRuns {
  readonly skipsWhatIf: boolean | undefined
  readonly isInterrupted?: (() => boolean) | undefined
}

/** Runs the reduced plan once more with the trace on. @throws TrialError('determinism' | 'usage') */
export async function reportFailure(
  failure: SeededFailure,
  workload: Workload,
  options: ReportOptions,
): Promise<FailureReport> {
  const { out, write, trace, folderChoice, campaignPage, isRenewed = false, ...request } = options
  const traced = await traceRun({ ...failure, ...request, expected: failure.result.digests }, workload)
  const prepared = prepareReport(traced, out, { trace, isRenewed, folderChoice, campaignPage })
  const [model, report] = write ? [prepared.model, prepared.report] : [traced.model, null]
  return {
    failure: {
      ...summaryOf(failure),
      ...textsOf(model, report),
      ...(model.verdict.program && { program: model.verdict.program.name }),
      ...(model.verdict.causes === undefined ? {} : { causes: model.verdict.causes }),
    },
    write: () => (write ? prepared.write() : undefined),
    async runFurther({ skipsWhatIf, isInterrupted }) {
      if (!write || prepared.isKept) return undefined
      const point = await findRegressionPoint(traced, workload, isInterrupted)
      const whatIf = skipsWhatIf ? undefined : await runWhatIf(traced, workload, { ...WHAT_IF_BUDGET, isInterrupted })
      if ((whatIf ?? point) === undefined || isInterrupted?.() === true) return undefined
      return () => void prepareReport(traced, out, { trace, isRenewed: true, campaignPage }).write(whatIf, point)
    },
  }
}

/** The fields of a failure that come from its report. `report` is the path of the page, if it is written. */
export function textsOf(model: ReportModel, report: string | null) {
  const { accept, wrongClocks, risk, whatHappened, whyImpossible, whichFaults, causes = [] } = withLabels(model).verdict
  return {
    report,
    command: model.reproduce.command,
    ...printedTexts(model, report),
    ...(accept !== undefined && { accept }),
    ...(wrongClocks && { wrongClocks }),
    ...(risk && { inProduction: risk.text }),
    story: model.verdict.whatHappened.map(({ text }) => text),
    why: model.verdict.whyImpossible,
    faults: model.verdict.whichFaults,
    ...(model.hostLabels && {
      labelled: { story: whatHappened.map(withLine), why: whyImpossible, faults: whichFaults, causes },
    }),
  }
}

/** Runs the plan once more with the trace on. Hosts have the user's labels. */
export async function explainFailure(
  failure: ShrunkFailure & Pick<ReportRequest, 'references'>,
  workload: Workload,
  { checkers }: Pick<ReportOptions, 'checkers'>,
): Promise<VerdictSection> {
  const { model } = await traceRun({ ...failure, checkers }, workload)
  return withLabels(model).verdict
}

/** The known causes of a failure that has no report yet. */
export const causesOf = async (...[failure, ...rest]: Parameters<typeof explainFailure>) =>
  (await explainFailure({ ...failure, references: [] }, ...rest)).causes ?? []

/** A campaign may store thousands of unshrunk repeats of a failure, and their seeds replay the same plans. */
const LONGEST_UNSHRUNK_TOKEN = 800

/** The output for a failure without a report. */
export function withoutReport(
  failure: SeededFailure,
  workload: Workload,
  home = homeOf(workload, undefined),
): ReportedFailure {
  const { finding, plan, origin, executions, followed } = failure
  const isNamedBySeed = origin !== undefined && executions === 0 && (followed ?? plan.lateFixes) === undefined
  const token = isNamedBySeed && (failure.token?.length ?? 0) > LONGEST_UNSHRUNK_TOKEN ? undefined : failure.token
  const { command } = reproduceLines({ home, origin, target: token, anomaly: finding.anomaly, expect: finding.anomaly })
  const summary = summaryOf({ ...failure, token })
  const labels = hasUserCode(workload) ? { hosts: workload.userCode.hosts, verbatim: [] } : undefined
  const clocks = labelled(neededClocks(plan, failure.result, finding.anomaly), labels)
  const text = [
    `${wordFor(summary)} ${finding.anomaly}  ${finding.title}   workload ${plan.workload}`,
    ...field('why', finding.contradiction),
    ...causeLines(summary.causes),
    ...field('clock', clocks.wrongClocks?.text),
    ...field('when', summary.when?.text),
    ...acceptLines(summary.accept),
    ...field('note', summary.clusterNote),
    ...field('warning', ...explainMasks([finding.title, finding.contradiction], plan)),
    ...field('seed', origin && seedWithOptions(origin, home)),
    ...closingLines(null, command),
  ].join('\n')
  return { ...summary, ...clocks, report: null, command, text }
}

/** The first word of the text of a failure. */
export const wordFor = ({ isClusterBug }: Pick<ReportedFailure, 'isClusterBug'>): string =>
  isClusterBug === true ? NOT_YOUR_CODE : 'FAIL'

function summaryOf({
  token,
  finding,
  plan,
  result,
  origin,
  needsConditions,
}: SeededFailure): Omit<ReportedFailure, 'report' | 'command' | 'text'> {
  const accept = acceptingSetting(finding)
  const needs = needsOf(plan, finding.anomaly)
  const clusterNote = clusterNoteOf(finding, result.findings, plan)
  return {
    token: token ?? null,
    anomaly: finding.anomaly,
    ...(finding.isClusterBug === true ? { isClusterBug: true } : {}),
    ...(clusterNote === undefined ? {} : { clusterNote }),
    ...(finding.causes === undefined ? {} : { causes: finding.causes.map(withSafeFix) }),
    ...(accept !== undefined && { accept }),
    ...(needs && { needs }),
    ...failureConditions(plan, needsConditions),
    digest: result.digests.events,
    title: finding.title,
    key: finding.key ?? null,
    workload: plan.workload,
    seed: plan.seed,
    ...(origin && { origin }),
  }
}
