/** Runs the campaign of a client library, and writes the reports of its failures. */
import { asRunName } from '../../../base/secrets/run-names.ts'
import { librariesAtFault } from '../../../../checkers/clients/client-causes.ts'
import { evidenceOf } from '../../../../checkers/evidence/evidence.ts'
import { count, listed } from '../../../base/text/words.ts'
import type { CampaignOutput } from '../core/output.ts'
import { runSubjects } from '../core/run-subjects.ts'
import { describeConditions } from '../../../plan/conditions/describe-conditions.ts'
import { trialCommand } from '../../../replay/shell-command.ts'
import type { ReportedFailure } from '../../../replay/run-store/report-failure.ts'
import { prepareOut } from '../../../replay/run-store/write-artifacts.ts'
import { masked, maskedSentences } from '../../../base/secrets/secrets.ts'
import { unshrunk } from '../../../trial/shrink-failure.ts'
import { writeReport } from '../process/campaign/sweep-reports.ts'
import type { LibraryRequest } from './library-request.ts'
import { libraryWorkload } from './library-workload.ts'
import { chooseLibraryNetwork } from './live/library-network.ts'
import { type LibraryFailure, LibrarySubject, roundText } from './live/library-subject.ts'
import { libraryToken } from './live/library-token.ts'
import { ROLES } from './verifiable-protocol.ts'

/** @param onFailure gets each failure as soon as its report is written */
export async function testLibrary(
  request: LibraryRequest,
  output: CampaignOutput,
  onFailure?: (failure: ReportedFailure) => void,
) {
  const warned = new Set<string>()
  const network = await chooseLibraryNetwork(request.switches, sentence => {
    if (!warned.has(sentence)) output.warn(`warning: the client: ${maskedSentences(sentence)}`)
    warned.add(sentence)
  })
  if (request.writesReports) prepareOut(request.out)
  const found: LibraryFailure[] = []
  const failures: ReportedFailure[] = []
  const onProgress = (line: string): void => output.progress(line, true)
  const subject = new LibrarySubject({
    ...request,
    ...network,
    onExperiment: onProgress,
    async onFailure(failure) {
      found.push(failure)
      failures.push(await reportOf(failure, request, output))
      onFailure?.(failures.at(-1)!)
    },
    async onUnconfirmed(failure) {
      const { report } = await reportOf(failure, request, output)
      if (report !== null) output.line(`note: ${failure.finding.anomaly} did not come back. Its report is ${report}`)
    },
  })
  const { verdict, reason, reasonCode } = (await runSubjects([subject], { ...request, onProgress }))[0]!
  const { sweep, lastRun, clusterBug } = subject
  const { isIdempotent = true, acks = -1 } = lastRun ?? {}
  const { calls = [] } = request
  const unmade = calls.filter(call => !subject.calls.has(call))
  const hasAborts = sweep.tried.some(({ round }) => subject.conditions.get(round)?.abortedRecords !== undefined)
  const warnings = [
    ...(hasAborts && lastRun?.readsUncommitted === true
      ? ['the consumer fetches with read_uncommitted, so a delivery of an aborted record is no failure']
      : []),
    ...(unmade.length === 0
      ? []
      : [`no consumer has reported these calls, so they were not tested: ${unmade.join(', ')}`]),
    ...(isIdempotent
      ? []
      : ['the producer is not idempotent, so duplicates and the order of its records were not checked']),
    ...(acks === -1 ? [] : [`the producer sends acks=${acks} despite --acks -1, so a lost record is no failure`]),
  ]
  if (verdict === 'unknown') for (const line of lastRun?.output ?? []) output.note(`  | ${line}`)
  const atFault = librariesAtFault(found.map(({ finding }) => finding))
  return {
    name: lastRun?.software.join(' and ') || subject.name,
    verdict,
    reason: maskedSentences(reason),
    reasonCode,
    sweep,
    conditions: subject.conditions,
    calls: calls.filter(call => subject.calls.has(call)),
    warnings,
    failures,
    /** In the order of `failures`. */
    failedUnder: found.map(({ run }) => run.plan.conditions),
    blame: atFault.length === 0 ? undefined : `${atFault.join(' and ')} ${atFault.length > 1 ? 'are' : 'is'} at fault`,
    clusterBug: clusterBug && (await reportOf(clusterBug, request, output)),
    result: (found[0]?.run ?? lastRun)?.result,
  }
}

async function reportOf(
  failure: LibraryFailure,
  request: LibraryRequest,
  output: CampaignOutput,
): Promise<ReportedFailure> {
  const { run, finding, experiments, failed, runs } = failure
  const { plan, result } = run
  const metadata = plan.cluster.metadata ?? 'kraft'
  const started = ROLES.filter(role => request.programs.some(({ name }) => name === role))
  const atFault = started.filter(role => role === evidenceOf(finding).role)
  const roles = atFault.length > 0 ? atFault : started
  const { seed, conditions } = plan
  const calls = roles.includes('consumer') ? (request.calls ?? []).filter(call => run.calls.includes(call)) : []
  const token = asRunName(
    libraryToken({ anomaly: finding.anomaly, seed, metadata, experiments, roles, conditions, calls }),
  )
  const round = roundText(experiments, conditions)
  // The terminal leaves out the line of the faults if the story has them, so these go beside the repetitions.
  const when = conditions === undefined ? '' : `In this run ${describeConditions(conditions)}. `
  const called = calls.length === 0 ? '' : `The consumers call ${listed(calls)}. `
  const howOften = runs === 0 ? 'It was seen once.' : `It failed again in ${failed} of ${count(runs, 'run')}.`
  const noFault = conditions === undefined ? 'None: it happens without any fault' : 'None beyond its conditions'
  const repeated = {
    token,
    command: trialCommand('client', token, ...masked(request.words)),
    faults: `${roundText(experiments, undefined) || noFault}.`,
    howFound:
      when +
      called +
      `${howOften} The token repeats that experiment; the folder of the report replays this run exactly.`,
  }
  const isOfClient = finding.isClusterBug !== true
  const recording = unshrunk({ plan, result, finding, workload: libraryWorkload })
  const settings = { ...request, home: 'package', ...(isOfClient && { repeated }) } as const
  return {
    ...(await writeReport(recording, libraryWorkload, settings, output)),
    ...(isOfClient && { token }),
    repetition: { round, faults: experiments.length, failed, runs },
  }
}
