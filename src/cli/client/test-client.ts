/** Runs the sweep of a client library, and prints its failures as they come, its table and its verdict. */
import { librariesAtFault } from '../../../checkers/clients/client-causes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { reportFailure, type ReportedFailure } from '../../run-store/report-failure.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { prepareOut } from '../../run-store/write-artifacts.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { masked } from '../../secrets/secrets.ts'
import type { Sweep } from '../../sweep/sweep.ts'
import { type SweepTable, sweepTable } from '../../sweep/sweep-table.ts'
import { count } from '../../base/words.ts'
import { recorded } from '../../subjects/process/campaign/sweep-reports.ts'
import { libraryExperimentText } from '../../subjects/client/live/library-experiment.ts'
import { type LibraryFailure, LibrarySweep, type LibrarySweepResult } from '../../subjects/client/live/library-sweep.ts'
import { libraryToken } from '../../subjects/client/live/library-token.ts'
import { libraryWorkload } from '../../subjects/client/library-workload.ts'
import { correctionNotes } from '../../trial/released/corrections.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { printFailure } from '../print-failure.ts'
import { sweepLines } from '../run/sweep-lines.ts'
import type { ClientRequest } from './client-request.ts'

export async function testClient(request: ClientRequest, output: CliOutput): Promise<ExitCode> {
  prepareOut(request.out)
  const failures: ReportedFailure[] = []
  const findings: Finding[] = []
  const interrupt = onInterrupt(output, 'interrupted: stopping the processes')
  output.note(`seed ${request.seed}`)
  const swept = await new LibrarySweep({
    ...request,
    signal: interrupt.signal,
    onExperiment: text => output.progress(text, true),
    async onFailure(failure) {
      findings.push(failure.finding)
      failures.push(await report(failure, request, output))
    },
    async onUnconfirmed(failure) {
      const { report: path } = await writeReport(failure, request, output)
      if (path !== null) output.line(`note: ${failure.finding.anomaly} did not come back. Its report is ${path}`)
    },
  })
    .run()
    .finally(() => interrupt.done())
  const { verdict, sweep, lastRun, clusterBug } = swept
  const name = lastRun?.software.join(' and ') || 'the client'
  if (sweep.tried.length > 0) for (const line of sweepLines(tableOf(name, sweep, failures))) output.line(line)
  if (clusterBug !== undefined) await report({ ...clusterBug, experiments: [], failed: 0, runs: 0 }, request, output)
  printVerdict(swept, verdict === 'invalid' ? librariesAtFault(findings) : [name], request, output)
  return interrupt.code ?? { valid: ExitCode.Valid, invalid: ExitCode.Invalid, unknown: ExitCode.Unknown }[verdict]
}

/** The table of a service takes an experiment without aimed faults for one without any. */
function tableOf(name: string, sweep: Sweep, failures: readonly ReportedFailure[]): SweepTable {
  const table = sweepTable(name, { ...sweep, tried: sweep.tried.filter(({ faults }) => faults > 0) }, failures)
  const random = sweep.tried.flatMap(one => (one.faults === 0 ? `${one.round}: ${one.anomaly ?? one.verdict}` : []))
  return { ...table, notes: [...table.notes, ...random] }
}

function printVerdict(
  swept: LibrarySweepResult,
  names: readonly string[],
  request: ClientRequest,
  output: CliOutput,
): void {
  const { verdict, reason, sweep, lastRun } = swept
  const [name, is] = [names.join(' and '), names.length > 1 ? 'are' : 'is']
  const injected = sweep.tried.filter(({ isInjected }) => isInjected).length
  const scope = injected === 0 ? 'without faults' : `in ${count(injected, 'experiment')}`
  if (lastRun?.isIdempotent === false)
    output.line('note: the producer is not idempotent, so duplicates and the order of its records were not checked')
  if (lastRun !== undefined && lastRun.acks !== -1)
    output.line(`note: the producer sends acks=${lastRun.acks} despite --acks -1, so a lost record is no failure`)
  if (verdict === 'valid' && request.token !== undefined)
    for (const note of correctionNotes(request.token.anomaly)) output.note(note)
  if (verdict === 'unknown') {
    for (const line of lastRun?.output ?? []) output.note(`  | ${line}`)
    output.line(output.style('yellow', `unknown: ${masked(reason)}`))
  } else if (verdict === 'invalid') output.line(output.style('red', `invalid: ${name} ${is} at fault`))
  else if (request.token !== undefined) output.line(`valid: ${request.token.anomaly} did not occur in this run`)
  else output.line(output.style('green', `valid: ${name} kept its guarantees ${scope}`))
}

async function report(failure: LibraryFailure, request: ClientRequest, output: CliOutput): Promise<ReportedFailure> {
  const reported = await writeReport(failure, request, output)
  printFailure({ text: reported.text, token: null, report: reported.report }, output)
  return reported
}

async function writeReport(
  failure: LibraryFailure,
  request: ClientRequest,
  output: CliOutput,
): Promise<ReportedFailure> {
  const { run, finding, experiments, failed, runs } = failure
  const { plan, result } = run
  const metadata = plan.cluster.metadata ?? 'kraft'
  const token = libraryToken({ anomaly: finding.anomaly, seed: plan.seed, metadata, experiments })
  const round = experiments.map(libraryExperimentText).join('; ')
  const howOften = runs === 0 ? 'It was seen once.' : `It failed again in ${failed} of ${count(runs, 'run')}.`
  const repeated = {
    token,
    command: trialCommand('client', token, ...masked(request.words)),
    faults: experiments.length === 0 ? 'None: it happens without any fault.' : `${round}.`,
    howFound: `${howOften} The token repeats that experiment; the folder of the report replays this run exactly.`,
  }
  const options = { out: request.out, write: true, trace: true, home: 'package' } as const
  const { failure: reported, write } = await reportFailure(
    recorded({ plan, result, finding, workload: libraryWorkload }),
    libraryWorkload,
    finding.isClusterBug === true ? options : { ...options, repeated },
  )
  const report = output.attempt(write) ? reported.report : null
  return { ...reported, report, repetition: { round, faults: experiments.length, failed, runs } }
}
