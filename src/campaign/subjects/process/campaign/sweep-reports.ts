/**
 * Writes the reports for the failures, risks and stalls that a sweep of real processes has found. Each report replays
 * the run's recording with tracing on, which gives the same verdict again.
 */
import { dirname, resolve } from 'node:path'
import type { RiskReport, TestCase } from '../../../../../reports/report-model.ts'
import { earlyLine } from '../../../../replay/early-line.ts'
import { type ReportRequest, traceRun } from '../../../../replay/failure-report.ts'
import {
  type ReportedFailure,
  reportFailure,
  type ReportOptions,
  textsOf,
  withoutReport,
} from '../../../../replay/run-store/report-failure.ts'
import { homeOf, reproduceLines } from '../../../../replay/reproduce-lines.ts'
import { pathHere, trialCommand } from '../../../../replay/shell-command.ts'
import { DEFAULT_OUT, prepareReport } from '../../../../replay/run-store/write-artifacts.ts'
import { reasonOf } from '../../../../base/files/write-file.ts'
import { masked } from '../../../../base/secrets/secrets.ts'
import type { Sweep } from '../../../../plan/sweep/sweep.ts'
import { count } from '../../../../base/text/words.ts'
import { hasFaults } from '../shrink-candidates.ts'
import type { ProcessCandidate } from '../../../../plan/sweep/candidate.ts'
import type { ReportableViolation } from '../confirm.ts'
import { experimentText } from '../../../../plan/sweep/experiment.ts'
import { experimentToken } from '../../../../stored/tokens/experiment-token.ts'
import {
  referenceFormatOf,
  withLostReferences,
  withReferences,
} from '../../../../service/hosting/secrets/secret-references.ts'
import { isOfStart } from '../../../../config/injection-point.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import type { Failure } from '../sweep-failures.ts'
import { describeStall } from '../stalled-run.ts'
import { findConfigFile } from '../../../../trial/input/load-config.ts'
import { type ShrunkFailure, unshrunk } from '../../../../trial/shrink-failure.ts'
import type { CampaignOutput } from '../../core/output.ts'
import { requiredLine } from '../../../../plan/conditions/unstated.ts'
import type { Risk } from '../../../../plan/conditions/condition-results.ts'
import { shortIdOf } from '../../../../stored/run-folders/short-ids.ts'
import type { Switches } from '../../../../config/switches.ts'
import { type DamageRisk, limitFor, riskFinding } from '../../../../trial/users/damage-risks.ts'
import type { FoundDamage } from '../run-damage.ts'
import { riskFields, riskReport } from '../../../../replay/risk-fields.ts'
import type { Workload } from '../../../../../workloads/contract.ts'

/** The options of the campaign that affect reports. */
export interface SweepReports {
  readonly out: string
  readonly writesReports: boolean
  readonly keepsTraces: boolean
  readonly campaignPage?: string | undefined
  readonly configFile: string | undefined
  /** The test that defines the service. */
  readonly test?: TestCase | undefined
  readonly switches: Switches
  /** The command-line arguments that define the service, if no config file does. */
  readonly words?: readonly string[] | undefined
}

const describeExperiments = ({ experiments }: ProcessCandidate): string =>
  experiments.flat().length === 0 ? experimentText([]) : experiments.map(experimentText).join('; ')

/** If the report cannot be written, the error is printed and the failure is returned without one. */
export async function writeReport(
  failed: ShrunkFailure & Pick<ReportRequest, 'references'>,
  workload: Workload,
  settings: Pick<SweepReports, 'out' | 'writesReports' | 'keepsTraces' | 'campaignPage'> &
    Pick<ReportOptions, 'home' | 'repeated' | 'require' | 'isRenewed' | 'folderChoice'>,
  output: CampaignOutput,
): Promise<ReportedFailure> {
  const { out, writesReports, keepsTraces, home, repeated, folderChoice, isRenewed = false } = settings
  const options = {
    out,
    write: writesReports,
    trace: keepsTraces,
    campaignPage: settings.campaignPage,
    home,
    isRenewed,
    folderChoice,
    ...(repeated && { repeated }),
    require: settings.require,
  }
  const { failure, write } = await reportFailure(failed, workload, options)
  // The user needs no warning that a campaign has replaced its own report.
  return output.attempt(isRenewed ? () => void write() : write) ? failure : { ...failure, report: null }
}

/**
 * Writes the report of a failure that has just been seen, and names it in one line, since a user or a CI job may end the
 * campaign during its confirmation. The story is printed only later, so that the log has it once.
 * @returns the path of the report
 */
export async function reportUnconfirmed(
  failure: Failure,
  workload: Workload,
  options: SweepReports,
  output: CampaignOutput,
): Promise<string | undefined> {
  const { run, finding } = failure
  // The final report will show the error, if no report can be built.
  const report = await reportConfirmed(failure, workload, options, output, 'unconfirmed').then(
    ({ reported }) => reported.report ?? undefined,
    () => undefined,
  )
  // The report may be lost with the machine of a CI job, so the line has the token too.
  const { token, command } = reproductionOf(failure, finding.anomaly, '', workload, options)
  output.printedTokens?.add(token)
  const kept = report === undefined ? '' : ` (${report})`
  const name = `unconfirmed, with ${describeExperiments(failure)}`
  output.warn(`${earlyLine({ plan: run.plan, finding }, workload, name)}${kept} Replay: ${command}`)
  return report
}

/**
 * How far the confirmation of a failure has come when its report is written.
 * - `unconfirmed`: the failure was seen once.
 * - `early`: it has recurred, and more repetitions follow.
 * - `renewed`: the confirmation has ended, and the report replaces an early one.
 * - `final`: the confirmation has ended, and there was no early report.
 */
type ConfirmationStage = 'unconfirmed' | 'early' | 'renewed' | 'final'

function describeRepetitions({ failed, runs, cutShort }: Failure, stage: ConfirmationStage): string {
  if (stage === 'unconfirmed') return 'it failed once. That is unconfirmed so far'
  if (stage === 'early') return 'it failed again when the experiment was repeated'
  if (failed > 0) return `it failed again in ${failed} of ${count(runs, 'run')}`
  if (runs > 0) return `it failed once. That is unconfirmed: it did not recur in ${count(runs, 'more run')}`
  if (cutShort === undefined) return 'it failed once'
  const limit = cutShort === 'time' ? '--time' : 'an interrupt'
  return `it failed once. That is unconfirmed, because ${limit} has prevented its repetition`
}

/** Reports a failure with the result of its repetitions so far. All reports of one failure have the same path. */
export async function reportConfirmed(
  confirmed: Failure,
  workload: Workload,
  options: SweepReports & Pick<ReportOptions, 'require'>,
  output: CampaignOutput,
  stage: ConfirmationStage,
): Promise<{ readonly failure: ShrunkFailure; readonly reported: ReportedFailure }> {
  const { run, finding, experiments, instances, failed, runs, firstReport } = confirmed
  const howOften =
    `With ${count(instances, 'real process', 'real processes')}, ` + `${describeRepetitions(confirmed, stage)}.`
  const repeated = reproductionOf(confirmed, finding.anomaly, howOften, workload, options)
  const failure = unshrunk({ plan: run.plan, result: run.result, finding, workload })
  const home = homeOf(workload, options.configFile, options.test)
  const isRenewed = stage === 'renewed' || firstReport !== undefined
  let folderChoice: ReportOptions['folderChoice']
  if (stage === 'unconfirmed') folderChoice = 'new'
  else if (firstReport) folderChoice = { replaces: dirname(firstReport) }
  const reported = await writeReport(
    { ...failure, references: run.references, needsConditions: confirmed.needsConditions },
    workload,
    { ...options, home, repeated, isRenewed, folderChoice },
    output,
  )
  const repetition = { round: describeExperiments(confirmed), faults: experiments.flat().length, failed, runs }
  return { failure, reported: { ...reported, token: repeated.token, repetition } }
}

/** A risk whose report cannot be made is still listed, with its command. */
function warnOfMissingReport(anomaly: string, { name }: Workload, error: unknown, output: CampaignOutput): void {
  output.warn(`warning: the risk ${anomaly} of ${name} has no report: ${masked(reasonOf(error))}`)
}

/** Reports a risk, which is a violation that does not change the verdict. */
export async function reportRisk(
  risk: ReportableViolation,
  workload: Workload,
  options: SweepReports,
  output: CampaignOutput,
): Promise<Risk & RiskReport> {
  const { variant } = risk.run.plan
  const require = requiredLine({ ...risk, variant })
  const { reported } = await reportConfirmed(risk, workload, { ...options, require }, output, 'final').catch(error => {
    const { run, finding } = risk
    warnOfMissingReport(finding.anomaly, workload, error, output)
    const { token, command } = reproductionOf(risk, finding.anomaly, '', workload, options)
    const failure = unshrunk({ plan: run.plan, result: run.result, finding, workload })
    return { reported: { ...withoutReport(failure, workload), token, command } }
  })
  const { anomaly, title, token, command, report, causes: [cause] = [] } = reported
  // The command is printed on the line of the risk, so it uses a short id: a token may hold all records.
  const out = resolve(options.out) === resolve(DEFAULT_OUT) ? [] : ['--out', pathHere(options.out)]
  const shortCommand = report === null ? undefined : trialCommand('replay', shortIdOf(token!), ...out)
  // Each of these fields is left out of the JSON output unless it applies.
  const variantField = variant === undefined ? {} : { variant }
  const faultsField = hasFaults(risk) ? { faults: describeExperiments(risk) } : {}
  const requireField = risk.require === undefined ? {} : { require: risk.require }
  return {
    conditions: risk.conditions ?? {},
    ...variantField,
    anomaly,
    title,
    ...riskFields(risk.finding, cause),
    ...faultsField,
    ...requireField,
    token,
    command: command.replace(trialCommand('replay', token!), longCommand => shortCommand ?? longCommand),
    ...riskReport(reported),
  }
}

/** Reports the damage that a valid run has allowed. */
export async function reportDamage(
  damage: DamageRisk,
  { run, candidate }: Pick<FoundDamage, 'run' | 'candidate'>,
  workload: Workload,
  options: SweepReports,
  output: CampaignOutput,
): Promise<DamageRisk> {
  const subject = riskFinding(workload.name, damage)
  const { out, keepsTraces: trace, campaignPage } = options
  try {
    const repeated = reproductionOf({ ...candidate, run }, subject.anomaly, 'It was seen once.', workload, options)
    const home = homeOf(workload, options.configFile, options.test)
    const request = { plan: run.plan, token: undefined, subject, require: limitFor(damage), home, repeated }
    const traced = await traceRun(request, workload)
    const prepared = prepareReport(traced, out, { trace, campaignPage, keepsLatest: true, folderChoice: 'new' })
    prepared.write()
    return { ...damage, ...riskReport(textsOf(prepared.model, prepared.report)) }
  } catch (error) {
    warnOfMissingReport(subject.anomaly, workload, error, output)
    return damage
  }
}

/** Reports a run whose last experiment has stalled the service, without enough evidence for a failure. */
export async function reportStall(
  run: ProcessRun,
  workload: Workload,
  options: SweepReports,
  output: CampaignOutput,
): Promise<{ readonly fields: NonNullable<Sweep['stall']>; readonly lines: readonly string[] }> {
  const { subject, candidate, experiment } = describeStall(run)
  const repeated = reproductionOf({ ...candidate, run }, subject.anomaly, 'It was seen once.', workload, options)
  let report: string | null = null
  if (options.writesReports) {
    const { finding: _, ...request } = unshrunk({ plan: run.plan, result: run.result, finding: subject, workload })
    const home = homeOf(workload, options.configFile, options.test)
    const traced = await traceRun({ ...request, subject, home, repeated }, workload)
    const prepared = prepareReport(traced, options.out, { trace: options.keepsTraces })
    if (output.attempt(() => prepared.write(undefined))) report = prepared.report
  }
  return {
    fields: { round: experimentText(experiment), token: repeated.token, report },
    lines: [...(report === null ? [] : [`  report  ${report}`]), `  replay  ${repeated.command}`],
  }
}

/** Returns the token that repeats these experiments, and the command that replays the token. */
export function replayOf(
  { experiments, instances, input, metadata, conditions, variant }: ProcessCandidate,
  anomaly: string,
  workload: Workload,
  { configFile, test, words, switches: { isolate = false } }: SweepReports,
): { readonly token: string; readonly command: string } {
  const stored = withLostReferences(withReferences(workload.name, input))
  const pinned = { workload: workload.name, anomaly, instances, experiments, metadata, conditions, variant }
  const token = experimentToken({ ...pinned, input: stored }, referenceFormatOf(stored))
  const isDefaultConfig = configFile === undefined || resolve(configFile) === findConfigFile(process.cwd())
  const home = homeOf(workload, configFile, test)
  const definitionArguments = masked(words) ?? (isDefaultConfig ? [] : ['--config', pathHere(configFile)])
  const command =
    (home === 'test' || test !== undefined) && words === undefined
      ? reproduceLines({ home, target: token, anomaly, expect: 'valid' }).command
      : trialCommand('replay', token, ...(isolate ? ['--isolate'] : []), ...definitionArguments)
  return { token, command }
}

/** Builds the part of a report that names the faults, says how often they failed, and shows how to replay them. */
function reproductionOf(
  candidate: ProcessCandidate & Pick<Failure, 'run'>,
  anomaly: string,
  howOften: string,
  workload: Workload,
  options: SweepReports,
): NonNullable<ReportRequest['repeated']> {
  const { experiments, run } = candidate
  const { conditions, variant, cluster } = run.plan
  const faults = experiments.flat().length
  const startPoints = (run.baseline?.points ?? []).filter(isOfStart).map(({ name }) => name)
  const restart = experiments.flat().some(({ point }) => startPoints.includes(point)) ? ', after a kill' : ''
  return {
    ...replayOf({ ...candidate, conditions, variant, metadata: cluster.metadata }, anomaly, workload, options),
    isolate: options.switches.isolate ?? false,
    injected: experiments.flat().map(fault => experimentText([fault])),
    faults:
      faults === 0
        ? 'None: it happens without any fault.'
        : `${faults === 1 ? 'One fault' : `${faults} faults`}: ${describeExperiments(candidate)}${restart}.`,
    howFound: howOften,
  }
}
