/**
 * Connects the sweep of a service with a `command` to `trial run`. It adds worker threads, terminal output and reports,
 * and summarises the whole sweep as one trial of the campaign.
 */
import type { Finding } from '../../../../../checkers/contract.ts'
import type { Workload } from '../../../../../workloads/contract.ts'
import { causesOf, type ReportedFailure } from '../../../../replay/run-store/report-failure.ts'
import { count } from '../../../../base/words.ts'
import { masked } from '../../../../base/secrets/secrets.ts'
import { harnessLimitsHit, secretsInData } from '../recording-warnings.ts'
import type { ProcessRun } from '../run-processes.ts'
import { runSubjects } from '../../core/run-subjects.ts'
import type { SubjectResult } from '../../core/subject.ts'
import { ProcessSubject } from '../process-subject.ts'
import { clusterBugOf } from '../sweep-results.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { hasStalled } from '../stalled-run.ts'
import { commandOf } from '../../../../service/workload/command-workload.ts'
import { reasonOf } from '../../../../trial/same-failure.ts'
import type { ShrunkFailure } from '../../../../trial/shrink-failure.ts'
import { mergeTrialNotes, NOTE_LEVELS } from '../../../../trial/users/notes.ts'
import { addSinkCounts } from '../../../../trial/users/sink-counts.ts'
import { type TrialSummary, summaryOf } from '../../trial-summary.ts'
import { type CampaignOutput, printStep } from '../../core/output.ts'
import { unshrunk } from '../../../../trial/shrink-failure.ts'
import {
  replayOf,
  reportConfirmed,
  reportRisk,
  reportStall,
  reportUnconfirmed,
  type SweepReports,
} from './sweep-reports.ts'
import { SweepThreads } from './sweep-threads.ts'
import type { CommandSurvey } from '../survey-result.ts'
import { surveyOf } from '../run-survey.ts'
import { damageIn, worstDamage } from '../../../../trial/users/damage-risks.ts'
import { wholeRunCandidate } from '../shrink-candidates.ts'
import { reasonIn, reworded } from '../../../../../checkers/verdict.ts'
import { conditionResultsOf } from './condition-results.ts'

export interface CommandRun
  extends
    Omit<SweepOptions, 'note' | 'warn' | 'onExperiment' | 'onUnconfirmed' | 'onConfirmed' | 'shareRunners' | 'causeOf'>,
    SweepReports {
  /** Receives a failure early, before it is repeated further. The summary has it again, with the final counts. */
  readonly onFailure?: (failure: ReportedFailure) => void
  /** Receives the survey of a service that fails without faults. If it is set, the service's output is not printed. */
  readonly onFailedBaseline?: ((workload: Workload, survey: CommandSurvey) => void) | undefined
  /** Receives the result of the failing run, or else of the last run. */
  readonly onResult?: (result: ProcessRun['result']) => void
}

const SHOWN_LINES = 15

type SweepSummary = Omit<TrialSummary, 'index'>

const warner = (name: string, output: CampaignOutput) => (sentence: string) =>
  output.warn(`warning: ${name}: ${masked(sentence)}`)

export function processSubject(
  workload: Workload,
  run: CommandRun,
  output: CampaignOutput,
  onSummary?: (summary: SweepSummary) => void,
): ProcessSubject {
  const { name } = workload
  const threads = new SweepThreads(name, run.configFile)
  const told = new Set<Finding>()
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
      told.add(failure.finding)
    },
    onRequiredRunsPassed: sentence => output.note(`${name}: ${sentence}`),
    warn: warner(name, output),
    note: sentence => printStep(`${name}: ${masked(sentence)}`, output),
    onExperiment: text => output.progress(`${name}: ${text}`, true),
  })
  return Object.assign(subject, {
    report: async (result: SubjectResult) => onSummary?.(await summarise(subject, result, run, output, told)),
    // The threads must end their processes first.
    close: () => subject.parallelRuns.stop().then(() => threads.close()),
  })
}

/** Runs a campaign with only this service and no limits, to replay a token. @throws TrialError */
export async function runCommand(
  workload: Workload,
  run: CommandRun,
  output: CampaignOutput,
): Promise<SweepSummary & { readonly hasMissedFaults: boolean }> {
  const subject = processSubject(workload, run, output)
  const [result] = await runSubjects([subject], { signal: run.signal, onProgress: line => output.progress(line, true) })
  return { ...(await summarise(subject, result!, run, output)), hasMissedFaults: subject.pinned?.isMoved === true }
}

/**
 * Writes the reports of a finished sweep, and returns its summary.
 * @param told the findings that were already reported early
 */
async function summarise(
  swept: ProcessSubject,
  result: SubjectResult,
  run: CommandRun,
  output: CampaignOutput,
  told: ReadonlySet<Finding> = new Set(),
): Promise<SweepSummary> {
  const { name, workload, sweep, runs, began } = swept
  const { verdict } = result
  const failures = swept.failures.confirmed
  const warn = warner(name, output)
  if (verdict === 'unknown' && run.signal?.aborted !== true) explainUnknown(swept, result, run, output)
  const deciding = failures[0]?.run ?? runs.at(-1)
  if (deciding !== undefined) run.onResult?.(deciding.result)
  swept.warnings.forEach(warn)
  const bug = failures.length === 0 ? firstClusterBug(runs, workload) : undefined
  const reports = []
  for (const failure of failures) {
    const { finding, failed, runs: repetitions } = failure
    const isTold = told.has(finding)
    reports.push(await reportConfirmed(failure, workload, run, output, isTold ? 'renewed' : 'final'))
    // If a failure is intermittent, the user must know that one passing replay does not prove a fix.
    if (isTold && (failed < repetitions || output.verbose === true))
      output.note(`${name}: ${finding.anomaly} came back in ${failed} of ${count(repetitions, 'run')}`)
  }
  const stalled = failures.some(one => one.finding.anomaly === 'no-progress') ? undefined : runs.find(hasStalled)
  const stall = stalled && (await reportStall(stalled, workload, run, output))
  const risky = [...swept.variants.risks, ...(swept.conditions?.risks ?? [])]
  const risks = []
  for (const risk of risky) risks.push(await reportRisk(risk, workload, run, output))
  const tried = conditionResultsOf(swept)
  const stored = run.writesReports
    ? [...[...failures, ...risky].map(one => one.run), ...swept.failures.reportedEarly, stalled, bug]
    : []
  new Set(runs.flatMap(({ plan }) => harnessLimitsHit(plan))).forEach(warn)
  new Set(stored.flatMap(one => (one ? secretsInData(one.plan, commandOf(workload)!) : []))).forEach(warn)
  const [first, ...others] = reports
  const furtherFailures = others.map(({ failure, reported }) => ({
    ...reported,
    reason: reasonOf(name, failure.finding, reported.causes?.[0]?.code),
    isRepeated: false,
  }))
  return {
    ...sumOf(swept),
    ...allowedDamage(swept, run),
    seed: run.seed,
    workload: name,
    verdict: bug !== undefined && run.switches.failOnClusterBug ? 'invalid' : verdict,
    wallMs: performance.now() - began,
    pass: { ...sweep, ...(stall && { stall: stall.fields }) },
    ...(tried && { conditions: { ...masked(tried), risks } }),
    ...reworded(reasonIn(result), reason => [reason, ...(stall?.lines ?? [])].join('\n')),
    ...(bug && (run.switches.failOnClusterBug ? { failure: bug } : { clusterBug: bug })),
    ...first,
    ...(furtherFailures.length > 0 && { furtherFailures }),
  }
}

function allowedDamage(
  { runs, parallelRuns, workload }: ProcessSubject,
  options: CommandRun,
): Pick<SweepSummary, 'damage'> {
  const all = [...parallelRuns.results, ...runs.map(run => ({ result: run.result, candidate: wholeRunCandidate(run) }))]
  const damage = all.flatMap(({ result, candidate }) =>
    (result?.verdict === 'valid' ? masked(damageIn(result.results)) : []).map(one => ({
      ...one,
      ...replayOf(candidate!, 'limit-exceeded', workload, options),
    })),
  )
  return damage.length === 0 ? {} : { damage: worstDamage(damage) }
}

function explainUnknown(swept: ProcessSubject, result: SubjectResult, run: CommandRun, output: CampaignOutput): void {
  const last = swept.runs.findLast(one => one.result.verdict !== 'valid')
  const isOfBaseline = last?.finished.length === 0 || last?.result.results.some(({ isHopeless }) => isHopeless)
  if (run.onFailedBaseline !== undefined && isOfBaseline && swept.runs.length === 1)
    run.onFailedBaseline(swept.workload, surveyOf(swept, result))
  else for (const line of last?.output.slice(-SHOWN_LINES) ?? []) output.note(`  | ${line}`)
}

function sumOf({ runs, parallelRuns }: ProcessSubject) {
  const all = [...parallelRuns.results, ...runs].flatMap(({ result }) => (result ? summaryOf(result, 0) : []))
  const added = (counts: readonly (Readonly<Record<string, number>> | undefined)[]) => {
    const sums: Record<string, number> = {}
    for (const [name, times] of counts.flatMap(one => Object.entries(one ?? {}))) sums[name] = (sums[name] ?? 0) + times
    return sums
  }
  const [places, ...further] = all.flatMap(({ sideEffects }) => sideEffects ?? [])
  // Notes about waits and early crashes are left out, because they would depend on the load of the machine.
  const notes = mergeTrialNotes(all.flatMap(one => one.notes ?? [])).filter(
    ({ kind }) => kind === 'race' || NOTE_LEVELS[kind] === 'warning',
  )
  return {
    ...(notes.length > 0 && { notes: masked(notes) }),
    virtualUs: all.reduce((sum, { virtualUs }) => sum + virtualUs, 0),
    events: all.reduce((sum, { events }) => sum + events, 0),
    digest: all.at(-1)?.digest ?? '',
    marks: added(all.map(({ marks }) => marks)),
    anomalies: added(all.map(({ anomalies }) => anomalies)),
    allowedOfUsers: added(all.map(({ allowedOfUsers }) => allowedOfUsers)),
    known: all.flatMap(({ known }) => known),
    owed: all.at(-1)?.owed ?? [],
    ...(places && { sideEffects: further.reduce(addSinkCounts, places) }),
  }
}

function firstClusterBug(runs: readonly ProcessRun[], workload: Workload): ShrunkFailure | undefined {
  for (const { plan, result } of runs) {
    const finding = clusterBugOf({ result })
    if (finding !== undefined) return unshrunk({ plan, result, finding, workload })
  }
  return undefined
}
