/** Tests a client library, and prints its failures as they come, the faults that were tried, and its verdict. */
import { sweepPage } from '../../../reports/html/campaign-html.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { OutcomeCase } from '../../base/outcome.ts'
import { count } from '../../base/text/words.ts'
import type { Conditions } from '../../config/conditions.ts'
import { conditionsText } from '../../plan/conditions/named-conditions.ts'
import { keepCampaignPage, linkFrom } from '../../stored/run-folders/campaign-page.ts'
import type { ReportedFailure } from '../../replay/run-store/report-failure.ts'
import type { LibraryRequest } from '../../campaign/subjects/client/library-request.ts'
import { testLibrary } from '../../campaign/subjects/client/test-library.ts'
import { type SweepTable, sweepTable } from '../../plan/sweep/sweep-table.ts'
import type { Sweep } from '../../plan/sweep/sweep.ts'
import { packageVersion } from '../command-context.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { printFailure } from '../print-failure.ts'
import type { Reporters } from '../reporters/reporter-option.ts'
import { failureCase } from '../run/campaign-cases.ts'
import { printDetails, printFaults, printField, printGaps } from '../../campaign/summary/service-summary.ts'
import { untriedFaults } from '../../campaign/summary/service-gaps.ts'
import { sweepLines } from '../../campaign/summary/sweep-lines.ts'
import { incompleteSweep } from '../../campaign/summary/totals-line.ts'
import { reasonLine } from '../../../checkers/verdict.ts'

const COLORS = { valid: 'green', invalid: 'red', unknown: 'yellow' } as const

export async function testClient(request: LibraryRequest, reporters: Reporters, output: CliOutput): Promise<ExitCode> {
  const print = (failure: ReportedFailure): void => printFailure(failure, output)
  const interrupt = onInterrupt(output, 'interrupted: stopping the processes')
  if (request.faultWarning !== undefined) output.warn(`warning: ${request.faultWarning}`)
  const roles = request.programs.map(({ name }) => name).join(' and ')
  output.note(`kafka-trial ${packageVersion()}: ${roles} of a client library, seed ${request.seed}`)
  const testing = testLibrary({ ...request, signal: interrupt.signal }, output, print).finally(() => interrupt.done())
  const { reason, reasonCode, ...tested } = await testing
  const { name, verdict, sweep, conditions, calls, warnings, failures, failedUnder, blame, clusterBug } = tested
  const table = tableOf(name, sweep, failures)
  if (clusterBug !== undefined) print(clusterBug)
  if (sweep.tried.length > 0) {
    if (output.verbose) printDetails(sweepLines(table), output)
    const page = request.writesReports
      ? keepCampaignPage(request.out, sweepPage(table, linkFrom(request.out)), sentence => output.warn(sentence))
      : undefined
    if (verdict !== 'invalid') {
      printFaults(table, undefined, output)
      printGaps(untriedFaults(table), output)
    }
    const met = sweep.tried.flatMap(({ round, isInjected }) => (isInjected ? (conditions.get(round) ?? []) : []))
    if (verdict !== 'invalid') printField('conditions', met.map(conditionsText), output)
    if (page !== undefined && (verdict !== 'invalid' || output.verbose)) printField('report', [page], output)
  }
  printField('calls', calls, output)
  for (const warning of warnings) output.line(`note: ${warning}`)
  const injected = sweep.tried.filter(({ isInjected }) => isInjected).length
  const message = {
    valid: `${name} kept its guarantees ${injected === 0 ? 'without faults' : `in ${count(injected, 'experiment')}`}`,
    invalid: blame,
    unknown: reason,
  }[verdict]
  const summary = `${verdict}: ${message}`
  output.line(
    output.style(COLORS[verdict], [reasonLine({ reason: summary, reasonCode }), ...incompleteSweep(sweep)].join('; ')),
  )
  const failed = failures.map((one, at) => ({ ...failureCase(one), conditions: failedUnder[at] }))
  const ofTime = sweep.cutShort === 'time' && reasonCode === 'ended-early' && { exitCode: ExitCode.NothingRun }
  const cases: OutcomeCase[] = [
    ...(verdict === 'invalid' ? failed : [{ name, status: verdict, message, reasonCode, ...ofTime }]),
    ...(clusterBug === undefined ? [] : [{ ...failureCase(clusterBug), status: 'warning' } as const]),
    ...experimentCases(sweep, conditions),
    ...(verdict === 'valid' ? calls.map(call => ({ name: `call ${call}`, status: verdict })) : []),
  ]
  return reporters.deliver({ summary, cases, warnings }, interrupt.code)
}

/** The experiments that have passed or tested nothing. A failure is a case only once, however many have shown it. */
function experimentCases(
  { tried, untried = [] }: Sweep,
  conditions: ReadonlyMap<string, Conditions>,
): readonly OutcomeCase[] {
  const skipped = (name: string, message: string): OutcomeCase => ({ name, status: 'skipped', message })
  const unmet = [...conditions.keys()].filter(name => !tried.some(({ round }) => round === name))
  return [
    ...tried
      .filter(({ verdict }) => verdict === 'valid')
      .map(({ round: name, verdict: status, isInjected }) =>
        isInjected ? { name, status } : skipped(name, 'the fault did not fire'),
      ),
    ...[...untried, ...unmet].map(name => skipped(name, 'not tried')),
  ].map(one => ({ ...one, conditions: conditions.get(one.name) }))
}

/** The table of a service takes an experiment without aimed faults for one without any. */
function tableOf(name: string, sweep: Sweep, failures: readonly ReportedFailure[]): SweepTable {
  const table = sweepTable(name, { ...sweep, tried: sweep.tried.filter(({ faults }) => faults > 0) }, failures)
  const others = sweep.tried
    .filter(({ faults }) => faults === 0)
    .map(({ round, anomaly, verdict, isInjected }) => `${round}: ${anomaly ?? (isInjected ? verdict : 'missed')}`)
  return { ...table, title: sweepTable(name, sweep, failures).title, notes: [...table.notes, ...others] }
}
