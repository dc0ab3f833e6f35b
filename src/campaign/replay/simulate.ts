/** Replays a plan or a recording in the simulation, compares it with the recorded run, and prepares its report. */
import { printedTexts } from '../../../reports/text/short-lines.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { prepareOut, prepareReport } from '../../replay/run-store/write-artifacts.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import { besideClusterBugs } from '../../trial/attribution/cluster-bugs.ts'
import { type TrialResult, whyUnknown } from '../../trial/trial-result.ts'
import { compareRun, type Likeness, whereToLook } from '../../replay/compare-run.ts'
import type { TracedRun } from '../../replay/failure-report.ts'
import { findRegressionPoint } from '../../replay/regression-point.ts'
import { asUnknown, replayPin } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import { versionNoteOf } from '../../replay/version-note.ts'
import { runWhatIf } from '../../replay/what-if.ts'
import { reasonOf as errorText } from '../../base/files/write-file.ts'
import { withoutReport } from '../../replay/run-store/report-failure.ts'
import { type FailedTrial, unshrunk } from '../../trial/shrink-failure.ts'
import { ReplayProgress } from './replay-progress.ts'
import { type Replayed, type ReplaySettings, shows, writesReport } from './replayed.ts'
import { damageIn, damageLines } from '../../trial/users/damage-risks.ts'
import { reasonIn } from '../../../checkers/verdict.ts'
import { isService } from '../../config/workload-kind.ts'

export async function simulate(
  reproduction: Reproduction,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  const { workload } = reproduction
  const { expect, out, whatIfRuns: runs } = settings
  const replayed = await runKeepingVerdict(reproduction, settings, output)
  const { run, failures, excusesClusterBug } = replayed
  if (run === undefined || !writesReport(settings)) return replayed
  const isTest = expect !== undefined
  if (isTest && (failures.length === 0 || shows(replayed, expect) || excusesClusterBug)) return replayed
  prepareOut(out)
  const options = { trace: settings.detail === 'report and trace', isReplay: true, isRenewed: runs !== undefined }
  let prepared!: ReturnType<typeof prepareReport>
  if (!output.attempt(() => void (prepared = prepareReport(run, out, options)))) return replayed
  const write = async (): Promise<void> => {
    // A number that the user gives is not cut short for long runs.
    const budget = runs === undefined ? undefined : { runs, events: Number.POSITIVE_INFINITY }
    // A test shows its failure only afterwards, and further runs would stop at the user's breakpoints.
    // Those of a service take longer than the replay itself, so they are made only on request.
    const runsFurther = !prepared.isKept && !isTest && (!isService(workload) || runs !== undefined)
    const whatIf = runsFurther ? await runWhatIf(run, workload, budget) : undefined
    const point = runsFurther ? await findRegressionPoint(run, workload) : undefined
    output.attempt(() => prepared.write(whatIf, point))
  }
  const shown = { ...run, model: prepared.model }
  const path = prepared.report
  return { ...replayed, run: shown, failures: failuresOf(shown, path), pendingReport: { path, write } }
}

/** An error in the explanation of a failure costs only its story. */
async function runKeepingVerdict(
  reproduction: Reproduction,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  const { workload } = reproduction
  const progress = new ReplayProgress(workload, output)
  let failed: FailedTrial | undefined
  const onFailure = (found: FailedTrial): void => {
    if (besideClusterBugs(found.result) !== undefined) return
    failed = found
    settings.onFound?.(found.finding.anomaly)
    if (found.finding.anomaly !== settings.expect) progress.found(found.finding, found.plan)
  }
  try {
    return await runPlan(reproduction, settings, onFailure)
  } catch (error) {
    if (failed === undefined || settings.signal?.aborted === true) throw error
    const failure = withoutReport(unshrunk(failed), workload, homeOf(workload, settings.configFile, settings.test))
    output.warn(`warning: the failure has no story and no report: ${errorText(error)}`)
    const verdict = { verdict: 'invalid', reason: undefined, excusesClusterBug: false } as const
    return { ...verdict, workload: workload.name, result: failed.result, failures: [failure], warnings: [] }
  } finally {
    progress.end()
  }
}

async function verdictOf({ plan, workload, outdated }: Reproduction): Promise<TrialResult> {
  const result = await runAttributed(plan, workload, {})
  return outdated !== undefined && result.verdict === 'valid' ? asUnknown(result, outdated) : result
}

async function runPlan(
  reproduction: Reproduction,
  settings: ReplaySettings,
  onFailure: (failed: FailedTrial) => void,
): Promise<Replayed> {
  const { workload, isWitness } = reproduction
  const { expect, fixes = [] } = settings
  const request = {
    ...settings,
    onFailure,
    home: homeOf(workload, settings.configFile, settings.test),
    ...(expect && { anomaly: expect }),
  }
  const traced = settings.detail === 'verdict' ? undefined : await replayPin(reproduction, request)
  const result = traced?.run.result ?? (await verdictOf(reproduction))
  const likeness = traced?.likeness ?? (await compareRun(reproduction, result))
  const beside = settings.switches.failOnClusterBug ? undefined : besideClusterBugs(result)
  return {
    ...traced,
    workload: workload.name,
    verdict: beside?.verdict ?? result.verdict,
    reason: undefined,
    ...(result.verdict === 'unknown' ? whyUnknown(result) : reasonIn(beside)),
    result,
    failures: traced === undefined ? [] : failuresOf(traced.run, null),
    excusesClusterBug: beside !== undefined,
    isWitnessed: traced?.run.finding && isWitness?.(traced.run.finding.anomaly),
    warnings: result.verdict === 'valid' ? damageLines(workload.name, damageIn(result.results)) : [],
    likeness,
    divergence: await divergenceOf(likeness, reproduction, result),
    versionNote: fixes.length > 0 || result.expected ? undefined : versionNoteOf(reproduction, result),
  }
}

async function divergenceOf(likeness: Likeness, expected: Reproduction, { digests }: TrialResult) {
  const { plan, workload, expectedEvents = 'another' } = expected
  if (likeness === 'unsteady') return whereToLook(plan, workload)
  return likeness === 'diverged' ? `event checksum ${digests.events}, expected ${expectedEvents}` : undefined
}

function failuresOf({ finding, model }: TracedRun, report: string | null): Replayed['failures'] {
  if (finding === undefined) return []
  const { token, command } = model.reproduce
  return [{ anomaly: finding.anomaly, title: finding.title, ...printedTexts(model, report), token, command, report }]
}
