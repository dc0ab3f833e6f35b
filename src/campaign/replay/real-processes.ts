/** Runs the experiments of a token on the current code of a service with a `command`, or of a client library. */
import { whyOtherRows } from '../../service/hosting/secrets/secret-references.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { libraryRequestOf } from '../subjects/client/library-request.ts'
import { readLibraryToken } from '../subjects/client/live/library-token.ts'
import { testLibrary } from '../subjects/client/test-library.ts'
import { runCommand } from '../subjects/process/campaign/run-command.ts'
import { writeReport } from '../subjects/process/campaign/sweep-reports.ts'
import { readExperimentToken } from '../../stored/tokens/experiment-token.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { noteTexts } from '../../trial/users/notes.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { type Replayed, type ReplaySettings, writesReport } from './replayed.ts'
import { damageLines } from '../../trial/users/damage-risks.ts'

/** The verdict is valid only if each fault was injected, at its own injection point or at the current ones. */
export async function replayService(
  token: string,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  const { ownService, configFile, test, switches } = settings
  const only = readExperimentToken(token)
  const workload = ownService?.workload ?? settings.workloads.find(({ name }) => name === only.workload)
  if (workload?.kind !== 'command')
    throw new TrialError(
      'config',
      `no service '${only.workload}' with a \`command\` is known here`,
      'give --config the file that defines it, or add its flags and -- COMMAND',
    )
  const home = homeOf(workload, configFile, test)
  let result: TrialResult | undefined
  const run = {
    ...prepareRun(settings),
    seed: 'again',
    faults: [],
    only,
    switches,
    configFile,
    test,
    words: ownService?.words,
    onResult: (deciding: TrialResult) => (result = deciding),
  }
  const summary = await runCommand(workload, run, output)
  const { verdict, reported, sideEffects, clusterBug } = summary
  const failures = reported === undefined ? [] : [reported]
  // A sweep reports only the failures of the service, and leaves a cluster bug to its caller.
  const bug = reported === undefined ? (summary.failure ?? clusterBug) : undefined
  if (bug !== undefined) failures.push(await writeReport(bug, workload, { ...run, home }, output))
  const outdated = verdict === 'valid' ? whyOtherRows(workload.name, only) : undefined
  const tried = summary.pass?.tried.flatMap(one => (one.isInjected ? one.round : [])).join('; ') || experimentText([])
  return {
    workload: workload.name,
    verdict,
    reason: verdict === 'valid' ? `'${tried}' did not lead to ${only.anomaly} in this run` : summary.reason,
    reasonCode: summary.reasonCode,
    ...(outdated && { verdict: 'unknown', ...outdated }),
    hasMissedFaults: summary.hasMissedFaults,
    result,
    sideEffects,
    assumptions: summary.assumptions,
    failures,
    excusesClusterBug: clusterBug !== undefined,
    warnings: [...noteTexts(summary.notes).map(text => `note: ${text}`), ...damageLines(only.workload, summary.damage)],
  }
}

export async function replayLibrary(
  token: string,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  const { programs = {}, out, switches } = settings
  const { anomaly } = readLibraryToken(token)
  if (programs.producer === undefined && programs.consumer === undefined)
    throw new TrialError(
      'usage',
      'the token of a client library holds no command, so a replay needs the programs to start',
      settings.expect === undefined
        ? "add --producer 'COMMAND', --consumer 'COMMAND' or both; the folder of the report replays without them"
        : "give replayToken the option client: { producer: 'COMMAND', consumer: 'COMMAND' }",
    )
  const tested = await testLibrary(
    { ...libraryRequestOf(token, { ...programs, out, switches }), ...prepareRun(settings) },
    output,
  )
  const { clusterBug } = tested
  const verdict = clusterBug !== undefined && switches.failOnClusterBug ? 'invalid' : tested.verdict
  return {
    workload: tested.name,
    verdict,
    reason: { valid: `${anomaly} did not occur in this run`, invalid: tested.blame, unknown: tested.reason }[verdict],
    reasonCode: verdict === 'unknown' ? tested.reasonCode : undefined,
    result: tested.result,
    failures: tested.failures.concat(clusterBug ?? []),
    excusesClusterBug: clusterBug !== undefined && verdict !== 'invalid',
    warnings: tested.warnings.map(warning => `note: ${warning}`),
  }
}

/** Creates the folder for reports, so that a wrong path fails before any process starts. */
function prepareRun(settings: ReplaySettings) {
  const { out, detail, signal } = settings
  const writesReports = writesReport(settings)
  if (writesReports) prepareOut(out)
  return { out, writesReports, keepsTraces: detail === 'report and trace', ...(signal && { signal }) }
}
