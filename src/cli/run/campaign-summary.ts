/**
 * Prints the end of a campaign: what the configuration permits or Kafka is known for, the totals, and what keeps the
 * campaign from being passed; with `--marks` also each mark, a count of how often something rare happened.
 */
import { sourceOf } from '../../../checkers/known-source.ts'
import { FAULT_KINDS } from '../../nemesis/fault.ts'
import { coreMarksOf, type MarkCounts } from '../../trial/coverage/coverage.ts'
import { FAULT_EVENTS, firedMark, isFaultMark, underMark } from '../../trial/coverage/fault-coverage.ts'
import { noteTexts } from '../../trial/users/notes.ts'
import { placeLines } from '../../trial/users/place-counts.ts'
import type { CliOutput } from '../output.ts'
import { type CampaignOutcome, clusterBugLines } from '../../campaign/campaign-outcome.ts'
import { sweepLines, sweepTablesOf } from './sweep-lines.ts'
import { table } from '../table.ts'
import { count, timeSpan } from '../../base/words.ts'
import { campaignWarnings, warningLines } from '../../campaign/campaign-warnings.ts'

export function summarise(outcome: CampaignOutcome, showsMarks: boolean, output: CliOutput): void {
  const { totals, known, unlistedKnown = {}, problems } = outcome
  if (showsMarks) for (const line of marksOf(totals.marks)) output.line(line)
  for (const sentence of campaignWarnings(totals)) output.warn(sentence)
  for (const line of allowedLines(totals)) output.note(line)
  const issues = new Map(known.map(({ mend, link }) => [mend, link]))
  for (const [mend, link] of issues)
    output.line(
      `known: ${count(known.filter(one => one.mend === mend).length + (unlistedKnown[mend] ?? 0), 'finding')} by ${mend} ` +
        `(${sourceOf({ mend })}), ${link}`,
    )
  for (const line of clusterBugLines(outcome)) output.line(line)
  for (const line of sideEffectLines(outcome)) output.line(line)
  for (const line of noteLines(outcome)) output.line(line)
  for (const line of lossLines(totals)) output.line(line)
  for (const line of warningLines(outcome)) output.line(output.style('yellow', line))
  output.line(totalsOf(outcome))
  for (const problem of problems) output.line(problem)
}

/** Tells apart what the user has accepted, what Kafka did to the user's records, and what it did to others. */
export function allowedLines({ anomalies, allowedOfUsers = {} }: CampaignOutcome['totals']): readonly string[] {
  const names = Object.keys(anomalies).flatMap(name => /^(.*):allowed$/s.exec(name)?.[1] ?? [])
  const accepted = (name: string): number => allowedOfUsers[`${name}:accepted`] ?? 0
  const byKafka = (name: string): number => allowedOfUsers[`${name}:by-kafka`] ?? 0
  const line = (heading: string, countOf: (name: string) => number): readonly string[] => {
    const counted = names.filter(name => countOf(name) > 0).map(name => `${countOf(name)} ${name}`)
    return counted.length === 0 ? [] : [`${heading}: ${counted.join(', ')}`]
  }
  return [
    ...line('permitted by this configuration', name => anomalies[`${name}:allowed`]! - accepted(name) - byKafka(name)),
    ...line('accepted by your `allowed`', accepted),
    ...line('caused by Kafka, in trials whose settings let it lose or repeat these records', byKafka),
  ]
}

/** The anomalies in which an acknowledged record is missing from the log. */
const LOST_WRITES = ['lost-write', 'unseen', 'lost-latest']

/** A trial is valid if Kafka has kept its guarantees, which a reader must not take for "no data was lost". */
export function lossLines({ anomalies }: CampaignOutcome['totals']): readonly string[] {
  const lost = LOST_WRITES.flatMap(id => {
    const times = anomalies[`${id}:allowed`] ?? 0
    return times > 0 ? [`${times} ${id}`] : []
  })
  if (lost.length === 0) return []
  return [
    `acknowledged writes were lost (${lost.join(', ')}): the settings of those trials permit it, so it fails no trial`,
  ]
}

/** For each service, what its verdict rests on. */
export function sideEffectLines(outcome: CampaignOutcome, linesOf = sweepLines): readonly string[] {
  const sweeps = sweepTablesOf(outcome)
  const commands = processSweeps(outcome).map(({ workload }) => workload)
  return Object.entries(outcome.workloads).flatMap(([name, { sideEffects, faultsAtWork }]) => [
    ...(sideEffects === undefined || sideEffects.places.length + (sideEffects.state?.length ?? 0) === 0
      ? []
      : [`side effects of ${name}:`, ...placeLines(sideEffects).map(line => `  ${line}`)]),
    ...(sweeps.has(name) ? linesOf(sweeps.get(name)!) : []),
    // Each fault of real processes is in the table.
    ...(faultsAtWork && !commands.includes(name) ? triedLines(name, faultsAtWork) : []),
  ])
}

function triedLines(name: string, faultsAtWork: MarkCounts): string[] {
  const all = Object.entries(faultsAtWork).sort(([a, m], [b, n]) => n - m || a.localeCompare(b))
  const tried = all.flatMap(([what, times]) => (times > 0 ? [`${what} ${times}`] : []))
  const never = all.flatMap(([what, times]) => (times === 0 ? [what] : []))
  return [
    `faults while ${name} was at work, in its valid trials:`,
    ...(tried.length === 0 ? [] : [`  tried: ${tried.join(', ')}`]),
    ...(never.length === 0 ? [] : [`  never tried: ${never.join(', ')}`]),
  ]
}

export const noteLines = ({ workloads }: CampaignOutcome): readonly string[] =>
  Object.entries(workloads).flatMap(([name, { notes }]) => noteTexts(notes).map(text => `note on ${name}: ${text}`))

const processSweeps = ({ passes = [] }: CampaignOutcome) => passes.filter(({ network }) => network !== undefined)

/** A sweep of real processes has one verdict, so the totals count it as one trial. */
function whatRan(outcome: CampaignOutcome): string {
  const swept = processSweeps(outcome)
  const names = [...new Set(swept.map(({ workload }) => workload))]
  const sweeps = names.reduce((sum, name) => sum + outcome.workloads[name]!.trials, 0)
  const trials = outcome.totals.trials - sweeps
  if (sweeps === 0) return count(trials, 'trial')
  const ofSweeps = `${count(sweeps, 'sweep')} with ${count(swept.flatMap(({ tried }) => tried).length, 'experiment')}`
  return trials === 0 ? ofSweeps : `${count(trials, 'trial')} and ${ofSweeps}`
}

export function totalsOf(outcome: CampaignOutcome): string {
  const { totals, wallSeconds } = outcome
  const { valid, invalid, unknown, known, virtualUs } = totals
  return (
    `${whatRan(outcome)}: ${valid} valid, ${invalid} invalid, ${unknown} unknown, ${known} known; ` +
    `${timeSpan(virtualUs / 1000)} of virtual time${wallSeconds === null ? '' : ` in ${timeSpan(wallSeconds * 1000)}`}`
  )
}

/**
 * How often each mark was reached, without the marks of faults. Those of `coreMarksOf` are always listed, with 0 if they were
 * never reached.
 */
export function reachedMarks(marks: MarkCounts): [mark: string, count: number][] {
  const core = coreMarksOf(isOfZooKeeper(marks) ? 'zookeeper' : 'kraft')
  const further = Object.keys(marks).filter(mark => !core.includes(mark) && !isFaultMark(mark))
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
