/**
 * Prints the end of a campaign: what the configuration permits or Kafka is known for, the totals, and what keeps the
 * campaign from being passed; with `--marks` also each mark, a count of how often something rare happened.
 */
import { FAULT_KINDS } from '../../nemesis/fault.ts'
import { coreMarksOf, type MarkCounts } from '../../trial/coverage/coverage.ts'
import { FAULT_EVENTS, firedMark, isFaultMark, underMark } from '../../trial/coverage/fault-coverage.ts'
import { noteTexts } from '../../trial/users/notes.ts'
import { sinkLines } from '../../trial/users/sink-counts.ts'
import { type CampaignOutcome, clusterBugLines, problemLines } from '../campaign-outcome.ts'
import { unreachedBoundLines } from '../campaign-risks.ts'
import { notesIn, shownFaults } from '../subjects/totals.ts'
import { allowedLines, lossLines } from './allowed-lines.ts'
import { conditionTablesOf } from './condition-tables.ts'
import { knownLines } from './known-lines.ts'
import { type PassOptions, printPass } from './pass-summary.ts'
import { sweepLines, sweepTablesOf } from './sweep-lines.ts'
import { printDetails, printField, printServices } from './service-summary.ts'
import type { SummaryOutput } from './summary-output.ts'
import { processSweeps, totalsOf } from './totals-line.ts'
import { table } from '../../base/text/table.ts'
import { timeSpan } from '../../base/text/words.ts'
import { campaignWarnings, warningLines } from '../campaign-warnings.ts'
import { type CodeCounts, describeWrite, writesThatNeverRan } from '../../base/runtime/code-counts.ts'
import { defectLines, printWorkloads, resultOf } from './workload-table.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { expectedLines } from './expected-lines.ts'
import { proposedLines } from './proposed-entries.ts'
import { isEntryMark } from '../../trial/expected/expected-marks.ts'
import { assumedTexts } from '../../../checkers/assumptions.ts'

export interface SummaryOptions extends PassOptions {
  readonly showsMarks: boolean
}

export function summarise(outcome: CampaignOutcome, options: SummaryOptions, output: SummaryOutput): void {
  const { totals } = outcome
  const { showsMarks, page, switchedOff = [] } = options
  if (showsMarks) for (const line of marksOf(totals.marks)) output.row(line)
  const names = Object.keys(outcome.workloads)
  for (const line of expectedLines(outcome)) output.line(output.style('yellow', line))
  const hasPassed = names.length > 0 && names.every(name => resultOf(name, outcome) === 'PASS')
  if (hasPassed && !output.verbose) return printPass(outcome, options, output)
  if (output.verbose) {
    printDetails([...sideEffectLines(outcome), ...noteLines(outcome)], output)
    for (const { title, columns, rows, notes } of conditionTablesOf(outcome))
      printDetails([title, ...[...table(columns, rows), ...notes].map(line => `  ${line}`)], output)
    output.line(`${timeSpan(totals.virtualUs / 1000)} of virtual time`)
  }
  printWorkloads(outcome, output)
  const hasServices = printServices(outcome, output)
  if (page !== undefined && (hasServices || output.verbose)) printField('report', [page], output)
  if (switchedOff.length > 0 && (hasServices || output.verbose))
    output.note(`switched off by your options: ${switchedOff.join(', ')}`)
  for (const sentence of campaignWarnings(totals)) output.warn(sentence)
  for (const line of allowedLines(totals, output.verbose)) output.note(line)
  for (const line of [...knownLines(outcome, output.verbose), ...lossLines(totals), ...clusterBugLines(outcome)])
    output.line(line)
  for (const line of [...warningLines(outcome), ...defectLines(outcome)]) output.line(output.style('yellow', line))
  for (const problem of problemLines(outcome)) output.line(problem)
  // The indented lines are meant to be copied.
  for (const line of proposedLines(outcome)) output[line.startsWith(' ') ? 'row' : 'line'](line)
  output.line(totalsOf(outcome))
}

/** For each service, what its verdict rests on. */
export function sideEffectLines(outcome: CampaignOutcome, linesOf = sweepLines): readonly string[] {
  const sweeps = sweepTablesOf(outcome)
  const commands = processSweeps(outcome).map(({ workload }) => workload)
  return Object.entries(outcome.workloads).flatMap(([name, { sideEffects, code, invalid, ...totals }]) => [
    ...(sideEffects === undefined ||
    (sideEffects.places.length + (sideEffects.state?.length ?? 0) === 0 && !sideEffects.api)
      ? []
      : [`side effects of ${name}:`, ...sinkLines(sideEffects).map(line => `  ${line}`)]),
    ...(totals.stats ? [`operations of ${name}:`, ...statsLines(totals.stats).map(line => `  ${line}`)] : []),
    // A failure ends the campaign before it has tried all input.
    ...(invalid === 0 ? neverRanLines(name, code) : []),
    ...(sweeps.has(name) ? linesOf(sweeps.get(name)!) : []),
    // Each fault of real processes is in the table. The counts omit invalid trials, and so the fault of a failure.
    ...(invalid === 0 && !commands.includes(name) ? triedLines(name, shownFaults(totals)) : []),
  ])
}

function neverRanLines(name: string, code: CodeCounts | undefined): string[] {
  const lines = writesThatNeverRan(code).map(write => `  ${describeWrite(write)}`)
  return lines.length === 0 ? [] : [`writes of ${name} that never ran:`, ...lines]
}

function triedLines(name: string, faultsAtWork: MarkCounts | undefined): string[] {
  if (faultsAtWork === undefined) return []
  const all = Object.entries(faultsAtWork).sort(([a, m], [b, n]) => n - m || a.localeCompare(b))
  const tried = all.flatMap(([what, times]) => (times > 0 ? [`${what} ${times}`] : []))
  const never = all.flatMap(([what, times]) => (times === 0 ? [what] : []))
  return [
    `faults while ${name} was at work, in its valid trials:`,
    ...(tried.length === 0 ? [] : [`  tried: ${tried.join(', ')}`]),
    ...(never.length === 0 ? [] : [`  never tried: ${never.join(', ')}`]),
  ]
}

export const noteLines = (outcome: CampaignOutcome): readonly string[] => [
  ...Object.entries(outcome.workloads).flatMap(([name, totals]) => [
    ...assumedTexts(totals.assumptions).map(text => `assumed for ${name}: ${text}`),
    ...noteTexts(notesIn(totals)).map(text => `note on ${name}: ${text}`),
  ]),
  ...unreachedBoundLines(outcome),
]

/**
 * How often each mark was reached, without the marks of faults. Those of `coreMarksOf` are always listed, with 0 if they were
 * never reached.
 */
export function reachedMarks(marks: MarkCounts): [mark: string, count: number][] {
  const core = coreMarksOf(isOfZooKeeper(marks) ? 'zookeeper' : 'kraft')
  const further = Object.keys(marks).filter(mark => !core.includes(mark) && !isFaultMark(mark) && !isEntryMark(mark))
  return [...core, ...further.sort()].map(mark => [mark, marks[mark] ?? 0])
}

function marksOf(marks: MarkCounts): string[] {
  return [
    '',
    'marks:',
    ...reachedMarks(marks).map(([mark, times]) => `  ${String(times).padStart(8)}  ${mark}`),
    ...faultTable(marks),
    '',
  ]
}

/** Each trial in ZooKeeper mode has this count, if only 0. */
const isOfZooKeeper = (marks: MarkCounts): boolean => 'controller-failover' in marks

/** One row for each kind of fault that occurred: how often, and what happened during these faults. */
function faultTable(marks: MarkCounts): string[] {
  const kinds = FAULT_KINDS.filter(kind => (marks[firedMark(kind)] ?? 0) > 0)
  if (kinds.length === 0) return []
  const rows = kinds.map(kind => [
    kind,
    marks[firedMark(kind)] ?? 0,
    ...FAULT_EVENTS.map(event => marks[underMark(event, kind)] ?? 0),
  ])
  const events = FAULT_EVENTS.map(event =>
    isOfZooKeeper(marks) && event === 'raft-leader-change' ? 'controller-failover' : event,
  )
  return ['', ...table(['fault', 'fired', ...events.map(event => `x ${event}`)], rows).map(line => `  ${line}`)]
}
