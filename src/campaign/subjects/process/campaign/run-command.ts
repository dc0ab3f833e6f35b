/**
 * Connects the sweep of a service that runs as real processes (its definition has a `command`) to `trial run`. It adds
 * worker threads, terminal output and reports, and summarizes the whole sweep as one trial of the campaign.
 */
import type { Finding } from '../../../../../checkers/contract.ts'
import { causesOf, type ReportedFailure } from '../../../../replay/run-store/report-failure.ts'
import { count } from '../../../../base/text/words.ts'
import { maskedSentences } from '../../../../base/secrets/secrets.ts'
import { withSecretValues } from '../../../../service/hosting/secrets/secret-references.ts'
import { harnessLimitsHit, secretsInData } from '../../../../trial/process/recording-warnings.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import { runSubjects } from '../../core/run-subjects.ts'
import type { SubjectResult } from '../../core/subject.ts'
import { ProcessSubject } from '../process-subject.ts'
import type { MarkCounts } from '../../../../trial/coverage/coverage.ts'
import { marksOfNeededEntries } from '../../../../trial/expected/needed-entries.ts'
import { clusterBugOf, failuresOf } from '../sweep-results.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { hasStalled } from '../stalled-run.ts'
import { commandOf } from '../../../../service/hosting/workload/command-workload.ts'
import { reasonOf } from '../../../../trial/same-failure.ts'
import type { ShrunkFailure } from '../../../../trial/shrink-failure.ts'
import { mergeTrialNotes } from '../../../../trial/users/notes.ts'
import { addSinkCounts } from '../../../../trial/users/sink-counts.ts'
import { summaryOf, type TrialSummary } from '../../trial-summary.ts'
import { type CampaignOutput, printStep } from '../../core/output.ts'
import { unshrunk } from '../../../../trial/shrink-failure.ts'
import {
  replayOf,
  reportConfirmed,
  reportDamage,
  reportRisk,
  reportStall,
  reportUnconfirmed,
  type SweepReports,
} from './sweep-reports.ts'
import { SweepThreads } from './sweep-threads.ts'
import type { CommandSurvey } from '../../../../trial/process/survey-result.ts'
import { surveyOf } from '../run-survey.ts'
import { worstDamage } from '../../../../trial/users/damage-risks.ts'
import { damageOfRun } from '../run-damage.ts'
import { reasonIn, reworded } from '../../../../../checkers/verdict.ts'
import { conditionResultsOf } from './condition-results.ts'
import type { CommandWorkload } from '../../../../../workloads/kinds.ts'
import { assumptionsIn } from '../../../../../checkers/assumptions.ts'

export interface CommandRun
  extends
    Omit<SweepOptions, 'note' | 'warn' | 'onExperiment' | 'onUnconfirmed' | 'onConfirmed' | 'shareRunners' | 'causeOf'>,
    SweepReports {
  /** Receives a failure early, before it is repeated further. The summary has it again, with the final counts. */
  readonly onFailure?: (failure: ReportedFailure) => void
  /**
   * Receives a survey (a description of the run without faults) if the service fails already there. If this is set, the
   * service's output is not printed.
   */
  readonly onFailedBaseline?: ((workload: CommandWorkload, survey: CommandSurvey) => void) | undefined
  /** Receives the result of the failing run, or else of the last run. */
  readonly onResult?: (result: ProcessRun['result']) => void
}

/** This many of the service's last lines are printed if the verdict is unknown. */
const SHOWN_OUTPUT_LINES = 15

type SweepSummary = Omit<TrialSummary, 'index'>
type Writable<T> = { -readonly [Key in keyof T]: T[Key] }

const warningPrinter = (name: string, output: CampaignOutput) => (sentence: string) =>
  output.warn(`warning: ${name}: ${maskedSentences(sentence)}`)

/** Creates the subject that a campaign runs for this service. `onSummary` gets its summary at the end. */
export function processSubject(
  workload: CommandWorkload,
  run: CommandRun,
  output: CampaignOutput,
  onSummary?: (summary: SweepSummary) => void,
): ProcessSubject {
  const { name } = workload
  const threads = new SweepThreads(name, run.configFile)
  const reportedFindings = new Set<Finding>()
  const subject = new ProcessSubject(workload, {
    ...run,
    shareRunners: threads.runners,
    referenceThread: threads.references,
    causeOf: async ({ plan, result }, finding) =>
      (await causesOf(unshrunk({ plan, result, finding, workload }), workload, {}))[0]?.code,
    onUnconfirmed: run.onFailure && (failure => reportUnconfirmed(failure, workload, run, output)),
    onConfirmed: async failure => {
      if (run.onFailure === undefined) return
      run.onFailure((await reportConfirmed(failure, workload, run, output, 'early')).reported)
      reportedFindings.add(failure.finding)
    },
    onRequiredRunsPassed: sentence => printStep(`${name}: ${sentence}`, output),
    warn: warningPrinter(name, output),
    note: sentence => printStep(`${name}: ${maskedSentences(sentence)}`, output),
    onExperiment: text => output.progress(`${name}: ${text}`, true),
  })
  return Object.assign(subject, {
    report: async (result: SubjectResult) =>
      onSummary?.(await summarize(subject, result, run, output, reportedFindings)),
    // The worker threads must stop their processes before they are terminated.
    close: () => subject.parallelRuns.stop().then(() => threads.close()),
  })
}

/** Runs a campaign with only this service and no limits, to replay a token. @throws TrialError */
export async function runCommand(
  workload: CommandWorkload,
  run: CommandRun,
  output: CampaignOutput,
): Promise<SweepSummary & { readonly hasMissedFaults: boolean }> {
  const only = run.only && withSecretValues(workload.name, run.only)
  const subject = processSubject(workload, { ...run, ...(only && { only }) }, output)
  const [result] = await runSubjects([subject], { signal: run.signal, onProgress: line => output.progress(line, true) })
  return { ...(await summarize(subject, result!, run, output)), hasMissedFaults: subject.pinned?.isMoved === true }
}

/**
 * Writes the reports of a finished sweep, and returns its summary.
 * @param reportedFindings the findings that were already reported early
 */
async function summarize(
  subject: ProcessSubject,
  result: SubjectResult,
  run: CommandRun,
  output: CampaignOutput,
  reportedFindings: ReadonlySet<Finding> = new Set(),
): Promise<SweepSummary> {
  const { name, workload, sweep, runs, startedAt } = subject
  const { verdict } = result
  const failures = subject.failures.confirmed
  const warn = warningPrinter(name, output)
  if (verdict === 'unknown' && run.signal?.aborted !== true) explainUnknown(subject, result, run, output)
  const decidingRun = failures[0]?.run ?? runs.at(-1)
  if (decidingRun !== undefined) run.onResult?.(decidingRun.result)
  subject.warnings.forEach(warn)
  const clusterBug = failures.length === 0 ? firstClusterBug(runs, workload) : undefined
  const reports = []
  for (const failure of failures) {
    const { finding, failed, runs: repetitions } = failure
    const wasReported = reportedFindings.has(finding)
    reports.push(await reportConfirmed(failure, workload, run, output, wasReported ? 'renewed' : 'final'))
    // If a failure is intermittent, the user must know that one passing replay does not prove a fix.
    if (wasReported && (failed < repetitions || output.verbose === true))
      output.note(`${name}: ${finding.anomaly} came back in ${failed} of ${count(repetitions, 'run')}`)
  }
  const stalled = failures.some(one => one.finding.anomaly === 'no-progress') ? undefined : runs.find(hasStalled)
  const stall = stalled && (await reportStall(stalled, workload, run, output))
  const confirmedRisks = [...subject.variants.risks, ...(subject.conditions?.risks ?? [])]
  const risks = []
  for (const risk of confirmedRisks) risks.push(await reportRisk(risk, workload, run, output))
  const allowed = allowedDamage(subject, run)
  const damage = []
  for (const { found, ...one } of allowed)
    damage.push(run.writesReports ? await reportDamage(one, found, workload, run, output) : one)
  const conditionResults = conditionResultsOf(subject)
  new Set(runs.flatMap(({ plan }) => harnessLimitsHit(plan))).forEach(warn)
  if (run.writesReports) {
    const stored = [
      ...[...failures, ...confirmedRisks, ...allowed.map(({ found }) => found)].map(one => one.run),
      ...subject.failures.reportedEarly,
      stalled,
      clusterBug,
    ]
    new Set(stored.flatMap(one => (one ? secretsInData(one.plan, commandOf(workload)) : []))).forEach(warn)
  }
  const failsOnClusterBug = clusterBug !== undefined && run.switches.failOnClusterBug
  const summary: Writable<SweepSummary> = {
    ...totalsOf(subject, await neededEntriesOf(subject)),
    ...(damage.length > 0 && { damage }),
    seed: run.seed,
    workload: name,
    verdict: failsOnClusterBug ? 'invalid' : verdict,
    wallMs: performance.now() - startedAt,
    pass: stall ? { ...sweep, stall: stall.fields } : { ...sweep },
  }
  if (conditionResults !== undefined) summary.conditions = { ...maskedSentences(conditionResults), risks }
  const unknownReason = reworded(reasonIn(result), reason => [reason, ...(stall?.lines ?? [])].join('\n'))
  Object.assign(summary, unknownReason)
  if (failsOnClusterBug) summary.failure = clusterBug
  else if (clusterBug !== undefined) summary.clusterBug = clusterBug
  const [firstReport, ...otherReports] = reports
  Object.assign(summary, firstReport)
  if (otherReports.length > 0)
    summary.furtherFailures = otherReports.map(({ failure, reported }) => ({
      ...reported,
      reason: reasonOf(name, failure.finding, reported.causes?.[0]?.code),
      isRepeated: false,
    }))
  return summary
}

/** A confirmed run has only the faults that its failure needs, so it comes first, and decides what an entry says. */
function neededEntriesOf({ workload, runs, failures: { confirmed } }: ProcessSubject) {
  const failing = confirmed.length === 0 ? [] : runs.filter(run => failuresOf(run).length > 0)
  const plans = [...confirmed.map(({ run }) => run.plan), ...failing.map(({ plan }) => plan)]
  return marksOfNeededEntries(workload, plans)
}

/** Collects the worst damage, such as dead letters, that valid runs had within the definition's `limits`. */
function allowedDamage({ runs, parallelRuns, workload }: ProcessSubject, options: CommandRun) {
  const all = [...parallelRuns.results.flatMap(({ damage = [] }) => damage), ...runs.flatMap(damageOfRun)]
  return worstDamage(
    all.map(found => ({
      ...maskedSentences(found.damage),
      ...replayOf(found.candidate, 'limit-exceeded', workload, options),
      found,
    })),
  )
}

/** Hands a failed baseline to `onFailedBaseline`. Otherwise it prints the service's last output. */
function explainUnknown(subject: ProcessSubject, result: SubjectResult, run: CommandRun, output: CampaignOutput): void {
  const last = subject.runs.findLast(one => one.result.verdict !== 'valid')
  const failedInBaseline = last?.finished.length === 0 || last?.result.results.some(({ isHopeless }) => isHopeless)
  if (run.onFailedBaseline !== undefined && failedInBaseline && subject.runs.length === 1)
    run.onFailedBaseline(subject.workload, surveyOf(subject, result))
  else for (const line of last?.output.slice(-SHOWN_OUTPUT_LINES) ?? []) output.note(`  | ${line}`)
}

/** Adds up the statistics of all runs, including those of worker threads. */
function totalsOf({ runs, parallelRuns }: ProcessSubject, neededEntries: MarkCounts) {
  const all = [...parallelRuns.results, ...runs].flatMap(({ result }) => (result ? summaryOf(result, 0) : []))
  const sumByKey = (counts: readonly (Readonly<Record<string, number>> | undefined)[]) => {
    const sums: Record<string, number> = {}
    for (const [name, times] of counts.flatMap(one => Object.entries(one ?? {}))) sums[name] = (sums[name] ?? 0) + times
    return sums
  }
  const [firstSinkCounts, ...otherSinkCounts] = all.flatMap(({ sideEffects }) => sideEffects ?? [])
  // Notes about waits and early crashes are left out, because they would depend on the load of the machine.
  const notes = mergeTrialNotes(all.flatMap(one => one.notes ?? [])).filter(
    ({ kind }) => kind !== 'wait' && kind !== 'call' && kind !== 'crash',
  )
  const assumptions = assumptionsIn(all)
  return {
    ...(assumptions.length > 0 && { assumptions }),
    ...(notes.length > 0 && { notes: maskedSentences(notes) }),
    virtualUs: all.reduce((sum, { virtualUs }) => sum + virtualUs, 0),
    events: all.reduce((sum, { events }) => sum + events, 0),
    digest: all.at(-1)?.digest ?? '',
    marks: sumByKey([...all.map(({ marks }) => marks), neededEntries]),
    anomalies: sumByKey(all.map(({ anomalies }) => anomalies)),
    allowedOfUsers: sumByKey(all.map(({ allowedOfUsers }) => allowedOfUsers)),
    known: all.flatMap(({ known }) => known),
    owed: all.at(-1)?.owed ?? [],
    ...(firstSinkCounts && { sideEffects: otherSinkCounts.reduce(addSinkCounts, firstSinkCounts) }),
  }
}

function firstClusterBug(runs: readonly ProcessRun[], workload: CommandWorkload): ShrunkFailure | undefined {
  for (const { plan, result } of runs) {
    const finding = clusterBugOf({ result })
    if (finding !== undefined) return unshrunk({ plan, result, finding, workload })
  }
  return undefined
}
