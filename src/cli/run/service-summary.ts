/** Prints in a few lines what the verdict on a service without failures covers, and what it does not. */
import { count, listed } from '../../base/words.ts'
import { allProblems, type CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { distinctRisks } from '../../campaign/campaign-risks.ts'
import { notesIn, shownFaults } from '../../campaign/subjects/totals.ts'
import { TRIALS_WITH_PROBES } from '../../campaign/subjects/simulation/schedule.ts'
import { joinShards } from '../../plan/sweep/join-shards.ts'
import type { Sweep } from '../../plan/sweep/sweep.ts'
import type { SweepCell, SweepTable } from '../../plan/sweep/sweep-table.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { noteTexts } from '../../trial/users/notes.ts'
import { checkedParts, sentParts } from '../../trial/users/sink-counts.ts'
import type { CliOutput } from '../output.ts'
import { conditionParts } from './condition-tables.ts'
import { sweepTablesOf } from './sweep-lines.ts'
import { processSweeps } from './totals-line.ts'
import { type ConditionTotals, unreachedBounds } from '../../plan/conditions/condition-totals.ts'
import {
  missedExperiments,
  runsWithoutVerdict,
  untriedInput,
  untriedPrograms,
  untriedWrites,
  weakExperiments,
} from './service-gaps.ts'
import { shortList } from '../../base/short-list.ts'
import { statsLines } from '../../history/operation-stats.ts'

const LABEL_WIDTH = 'not checked'.length
const MAX_FAULTS = 4
const NO_RACE = 'lost updates (let inputs share a row or key, as in `value: id => ({ id, account: id % 3 })`)'
/** Steps with these accounts have all their results, so they leave the user nothing to do. */
const COMPLETE = ['checked', 'idempotent-repeat', 'intermediate-repeat', 'equal-copy']

/** Prints nothing if there are no parts. */
export function printField(label: string, parts: readonly string[], output: CliOutput): void {
  if (parts.length > 0) output.line(`  ${output.style('dim', label.padEnd(LABEL_WIDTH))}  ${parts.join('; ')}`)
}

function printEach(label: string, texts: readonly string[], output: CliOutput): void {
  for (const text of texts) printField(label, [text], output)
}

/** Wraps the sentences among these lines, but not the rows of tables, which have several spaces between cells. */
export function printDetails(lines: readonly string[], output: CliOutput): void {
  for (const line of lines) output[/\S {2}/.test(line) ? 'row' : 'line'](line)
}

/** @returns whether it has printed a service */
export function printServices(outcome: CampaignOutcome, output: CliOutput): boolean {
  const tables = sweepTablesOf(outcome)
  const services = Object.entries(outcome.workloads).filter(
    ([name, { invalid, sideEffects, faultsAtWork, notes, conditions, stats }]) =>
      invalid === 0 && (sideEffects ?? faultsAtWork ?? notes ?? conditions ?? stats ?? tables.get(name)) !== undefined,
  )
  for (const [name, totals] of services) {
    const { sideEffects, code, faultsAtWork, conditions } = totals
    const notes = notesIn(totals)
    const word = verdictWord(name, outcome)
    const unreached = word === 'PASS' && conditions !== undefined ? unreachedBounds(conditions) : []
    const caveat = unreached.length === 0 ? '' : ` (no trial reached the stated ${unreached.join(', ')})`
    const risks = distinctRisks(outcome).filter(({ workload }) => workload === name).length
    const withRisks = risks === 0 ? '' : output.style('yellow', ` with ${count(risks, 'risk')}`)
    output.line(output.style(word === 'PASS' ? 'green' : 'yellow', `${word} ${name}`) + withRisks + caveat)
    const { checked = [], notChecked = [] } = sideEffects === undefined ? {} : checkedParts(sideEffects)
    const others = notes.filter(({ kind }) => kind !== 'race')
    const sweep = outcome.passes?.find(({ workload }) => workload === name)
    printField('covered', sweep === undefined || word !== 'PASS' ? [] : coveredParts(sweep, output.verbose), output)
    printField('checked', checked, output)
    printField('operations', statsLines(totals.stats), output)
    if (sideEffects !== undefined && Object.keys(sideEffects.steps ?? {}).some(one => !COMPLETE.includes(one)))
      printField('sent', sentParts(sideEffects), output)
    const noRace = conditions?.unstatedUpdates?.length ? 'lost updates (add the `variants` below)' : NO_RACE
    printField('not checked', others.length < notes.length ? [...notChecked, noRace] : notChecked, output)
    const sweeps = processSweeps(outcome).filter(({ workload }) => workload === name)
    const isReal = sweeps.length > 0
    if (conditions !== undefined) printField('conditions', conditionParts(conditions, isReal), output)
    if (isReal || tables.has(name) || faultsAtWork !== undefined)
      printFaults(tables.get(name), isReal ? undefined : shownFaults(totals), output, {
        errorPaths: conditions?.errorPaths,
        trials: sweep?.otherTrials && outcome.totals.trials,
      })
    const spared = isReal ? untriedPrograms(joinShards(sweeps).programsWithoutFaults) : []
    printEach('not tried', [...spared, ...untriedInput(conditions)], output)
    printEach('never ran', untriedWrites(code), output)
    printEach('no verdict', [...weakExperiments(tables.get(name)), ...runsWithoutVerdict(conditions)], output)
    if (!output.verbose) for (const text of noteTexts(others)) printField('note', [text], output)
    printRisks(name, outcome, output)
  }
  for (const [name, { invalid }] of Object.entries(outcome.workloads)) {
    const { length } = distinctRisks(outcome).filter(({ workload }) => workload === name)
    if (invalid === 0 || length === 0) continue
    output.line(`${name} also has ${count(length, 'risk')}`)
    printRisks(name, outcome, output)
  }
  return services.length > 0
}

/** Is empty unless the whole schedule has run. */
export function coveredParts({ planned, tried, pruned, otherTrials }: Sweep, isVerbose: boolean): readonly string[] {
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
  const further = isVerbose && pruned ? [`a longer campaign also runs ${count(pruned, 'pruned experiment')}`] : []
  return [listed(parts.filter(part => part !== false)), ...further]
}

function printRisks(name: string, outcome: CampaignOutcome, output: CliOutput): void {
  const risks = distinctRisks(outcome).filter(({ workload }) => workload === name)
  for (const { text, command } of risks) printField('risk', [`${text}: ${command}`], output)
  const entries = risks
    .filter(({ require, limit }, at) => at === 0 || limit !== undefined || !/^conditions: [^}]*}$/.test(require))
    .map(({ require }) => require)
  if (risks.length > 0)
    printField('', [`to make a risk a failure, state it, as in ${[...new Set(entries)].join(' or ')}`], output)
}

function verdictWord(name: string, outcome: CampaignOutcome): string {
  const { trials, unknown } = outcome.workloads[name]!
  if (unknown === trials || outcome.unknownTrials.some(one => one.workload === name && one.isFailing)) return 'UNKNOWN'
  return allProblems(outcome).length === 0 ? 'PASS' : 'INCOMPLETE'
}

/**
 * @param atWork the faults of a simulated service, which has random trials beside its sweep
 * @param errorPaths the faults that were injected while the service handled an error, each with the reason if it
 * has no verdict
 * @param trials the length of a campaign that has run its whole schedule
 */
export function printFaults(
  table: SweepTable | undefined,
  atWork: MarkCounts | undefined,
  output: CliOutput,
  { errorPaths = {}, trials }: { errorPaths?: ConditionTotals['errorPaths']; trials?: number | undefined } = {},
): void {
  const { faults = [], rows = [], cutShort } = table ?? {}
  const hasFired = (cell?: SweepCell): boolean => cell !== undefined && !['missed', 'not tried'].includes(cell.outcome)
  const fired = faults.filter((_, at) => rows.some(({ cells }) => hasFired(cells[at])))
  const points = rows.filter(({ cells }) => cells.some(hasFired)).length
  const kinds = Object.keys(atWork ?? {}).sort()
  const never = kinds.filter(kind => atWork![kind] === 0)
  const hits = Object.values(atWork ?? {}).reduce((sum, times) => sum + times, 0)
  const unfired = faults.filter(fault => !fired.includes(fault))
  const paths = Object.entries(errorPaths).map(([fault, why]) => (why === '' ? fault : `${fault} (no verdict: ${why})`))
  const unknown = Object.values(errorPaths).filter(why => why !== '').length
  const caveat = unknown === 0 ? '' : ` (${unknown} without a verdict, see --verbose)`
  const tried = [
    ...(points === 0 ? [] : [`${fired.join(', ')} at ${count(points, 'injection point')}`]),
    ...(atWork === undefined ? [] : [`${count(hits, 'fault')} while the service was busy`]),
    ...(paths.length === 0 ? [] : [`${paths.length} in its error handling${caveat}`]),
  ]
  const untried = [
    ...unfired.map(fault => (atWork?.[fault] ? `${fault} at injection points` : fault)),
    ...never.map(kind => (fired.some(fault => fault === kind) ? `${kind} while the service is busy` : kind)),
  ]
  const limit = cutShort === 'time' || cutShort === 'rounds' ? `--${cutShort}` : undefined
  const longer =
    trials === undefined
      ? 'run a whole campaign with the default faults'
      : `for more random faults, set --seeds above ${trials}`
  const remedy = atWork ? longer : limit ? `raise ${limit}` : 'choose them with --faults'
  printField('faults', tried.length === 0 ? ['none in a sweep'] : tried, output)
  if (output.verbose) printField('error paths', paths, output)
  if (untried.length > 0)
    printField('not tried', [`faults ${shortList(untried, output.verbose ? Infinity : MAX_FAULTS)}: ${remedy}`], output)
  printEach('not tried', missedExperiments(table), output)
}
