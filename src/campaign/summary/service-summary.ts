/** Prints in full what the verdict on a service without failures covers, and what it does not. */
import { causeLines } from '../../../reports/text/cause-lines.ts'
import { count, listed } from '../../base/text/words.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { distinctRisks } from '../campaign-risks.ts'
import { notesIn, shownFaults } from '../subjects/totals.ts'
import { TRIALS_WITH_PROBES } from '../subjects/simulation/schedule.ts'
import type { Sweep } from '../../plan/sweep/sweep.ts'
import type { SweepTable } from '../../plan/sweep/sweep-table.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { noteTexts } from '../../trial/users/notes.ts'
import { checkedParts } from '../../trial/users/sink-counts.ts'
import type { SummaryOutput } from './summary-output.ts'
import { triedConditions } from './condition-tables.ts'
import { type Fact, LABEL_WIDTH } from './fit-fields.ts'
import { firedFaults, hasFired, sweepTablesOf } from './sweep-lines.ts'
import { processSweeps } from './totals-line.ts'
import { gapsOf } from './service-gaps.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { resultOf } from './workload-table.ts'
import { assumedTexts } from '../../../checkers/assumptions.ts'

/** Prints nothing if there are no parts. */
export function printField(label: string, parts: readonly string[], output: SummaryOutput): void {
  if (parts.length > 0) output.line(`  ${output.style('dim', label.padEnd(LABEL_WIDTH))}  ${parts.join('; ')}`)
}

export function printGaps(gaps: readonly Fact[], output: SummaryOutput): void {
  for (const { full } of gaps) printField('not tested', [full], output)
}

/** Wraps the sentences among these lines, but not the rows of tables, which have several spaces between cells. */
export function printDetails(lines: readonly string[], output: SummaryOutput): void {
  for (const line of lines) output[/\S {2}/.test(line) ? 'row' : 'line'](line)
}

/** Whether the trials of this workload have recorded more than their verdicts. */
function isService(name: string, outcome: CampaignOutcome): boolean {
  const { sideEffects, faultsAtWork, notes, conditions, stats } = outcome.workloads[name]!
  return (sideEffects ?? faultsAtWork ?? notes ?? conditions ?? stats ?? sweepTablesOf(outcome).get(name)) !== undefined
}

/** @returns whether it has printed a service */
export function printServices(outcome: CampaignOutcome, output: SummaryOutput): boolean {
  const tables = sweepTablesOf(outcome)
  const services = Object.entries(outcome.workloads).filter(
    ([name, one]) => one.invalid === 0 && isService(name, outcome),
  )
  for (const [name, totals] of services) {
    const { sideEffects, faultsAtWork, conditions } = totals
    const word = resultOf(name, outcome)
    const risks = distinctRisks(outcome).filter(({ workload }) => workload === name).length
    const withRisks = risks === 0 ? '' : output.style('yellow', ` with ${count(risks, 'risk')}`)
    output.line(output.style(word === 'PASS' ? 'green' : 'yellow', `${word} ${name}`) + withRisks)
    const sweep = outcome.passes?.find(({ workload }) => workload === name)
    printField('covered', sweep === undefined || word !== 'PASS' ? [] : coveredParts(sweep), output)
    printField('checked', sideEffects === undefined ? [] : checkedParts(sideEffects).checked, output)
    if (!output.verbose) printField('assumed', assumedTexts(totals.assumptions), output)
    printField('operations', statsLines(totals.stats), output)
    const { variants = [], errorPaths = {} } = conditions ?? {}
    const tried = [count(triedConditions(conditions).length, 'condition')]
    if (variants.length > 0) tried.push(count(variants.length, 'input variant'))
    if (conditions !== undefined) printField('conditions', [`${listed(tried)} tried`], output)
    const isReal = processSweeps(outcome).some(({ workload }) => workload === name)
    if (isReal || tables.has(name) || faultsAtWork !== undefined)
      printFaults(tables.get(name), isReal ? undefined : shownFaults(totals), output)
    const paths = Object.entries(errorPaths).map(([fault, why]) =>
      why === '' ? fault : `${fault} (no verdict: ${why})`,
    )
    if (output.verbose) printField('error paths', paths, output)
    printGaps(gapsOf(name, outcome), output)
    const others = notesIn(totals).filter(({ kind }) => kind !== 'race')
    if (!output.verbose) for (const text of noteTexts(others)) printField('note', [text], output)
    printRisks(name, outcome, output)
  }
  for (const [name, { invalid }] of Object.entries(outcome.workloads)) {
    const { length } = distinctRisks(outcome).filter(({ workload }) => workload === name)
    if (outcome.passes?.some(({ workload, skippedRisks }) => workload === name && skippedRisks))
      output.line(`${name} has failed, so the search for further risks was left out`)
    if (invalid === 0 || length === 0) continue
    output.line(`${name} also has ${count(length, 'risk')}`)
    printRisks(name, outcome, output)
  }
  return services.length > 0
}

/** Is empty unless the whole schedule has run. */
export function coveredParts({ planned, tried, pruned, otherTrials }: Sweep): readonly string[] {
  if (otherTrials === undefined) return []
  const { bounds, variants, random, withProbes } = otherTrials
  const unknown = tried.filter(({ verdict }) => verdict === 'unknown').length
  const parts = [
    `the whole sweep of ${count(planned, 'experiment')}${unknown === 0 ? '' : ` (${unknown} without a verdict)`}`,
    bounds > 0 && `${count(bounds, 'trial')} at the bounds`,
    variants > 0 && `${count(variants, 'trial')} of input variants`,
    count(random, 'random trial'),
    withProbes > 0 && (withProbes < TRIALS_WITH_PROBES ? 'some of the probes' : 'the probes'),
  ]
  const further = pruned ? [`a longer campaign also runs ${count(pruned, 'pruned experiment')}`] : []
  return [listed(parts.filter(part => part !== false)), ...further]
}

function printRisks(name: string, outcome: CampaignOutcome, output: SummaryOutput): void {
  const risks = distinctRisks(outcome).filter(({ workload }) => workload === name)
  for (const { text, command, report, causes } of risks) {
    printField('risk', [`${text}: ${command}`], output)
    for (const line of causeLines(causes, false)) printField('', [line.trim()], output)
    if (report !== null) printField('', [`its report: ${report}`], output)
  }
  const entries = risks
    .filter(({ require, limit }, at) => at === 0 || limit !== undefined || !/^conditions: [^}]*}$/.test(require))
    .map(({ require }) => require)
  if (risks.length > 0)
    printField('', [`to make a risk a failure, state it, as in ${[...new Set(entries)].join(' or ')}`], output)
}

/** @param atWork the faults of a simulated service, which has random trials beside its sweep */
export function printFaults(
  table: SweepTable | undefined,
  atWork: MarkCounts | undefined,
  output: SummaryOutput,
): void {
  // A refusal with another error has a row of its own.
  const fired = table?.rows.flatMap(({ point, cells }) => (cells.some(hasFired) ? point.split(' with ')[0]! : []))
  const points = new Set(fired).size
  const hits = Object.values(atWork ?? {}).reduce((sum, times) => sum + times, 0)
  const tried = [
    ...(points === 0 ? [] : [`${firedFaults(table).join(', ')} at ${count(points, 'injection point')}`]),
    ...(atWork === undefined ? [] : [`${count(hits, 'fault')} while the service was busy`]),
  ]
  printField('faults', tried.length === 0 ? ['none in a sweep'] : tried, output)
}
