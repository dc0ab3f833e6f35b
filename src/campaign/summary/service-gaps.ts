/** Puts into words what the trials of a service have left untested, each gap with the way to close it. */
import { callsOfUnlistedWrites, describeWrite, writesThatNeverRan } from '../../base/runtime/code-counts.ts'
import { groupBy } from '../../base/group-by.ts'
import { shortList } from '../../base/text/short-list.ts'
import { count } from '../../base/text/words.ts'
import type { SinkCounts } from '../../../checkers/contract.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { asFlag, type NameSetting, namingOf } from '../setting-names.ts'
import { notesIn, shownFaults } from '../subjects/totals.ts'
import { describeVariant, isCollisions, SEQUENCES, statedUpdatesLine, variantOffLine } from '../../config/variants.ts'
import { type ConditionTotals, unreachedBounds } from '../../plan/conditions/condition-totals.ts'
import { conditionsText } from '../../plan/conditions/named-conditions.ts'
import { joinShards } from '../../plan/sweep/join-shards.ts'
import { refusesConnection } from '../../plan/sweep/refusals.ts'
import type { SweepCell, SweepTable } from '../../plan/sweep/sweep-table.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { checkedParts, sentParts } from '../../trial/users/sink-counts.ts'
import { untriedConditions } from './condition-tables.ts'
import { type Fact, fact } from './fit-fields.ts'
import { firedFaults, sweepTablesOf } from './sweep-lines.ts'
import { processSweeps } from './totals-line.ts'

const MAX_NAMED = 3
const MAX_WRITES = 12
const NO_RACE = 'let inputs share a row or key, as in `value: id => ({ id, account: id % 3 })`'
const UNLISTED = 'not all can be listed: `trial run --reporter lcov=FILE` shows the lines that never ran'
/** Inputs with these accounts have all their results, so they leave the user nothing to do. */
const COMPLETE = ['checked', 'idempotent-repeat', 'intermediate-repeat', 'equal-copy']

/** Returns no gap if there are no names. */
function gap(names: readonly string[], text: (list: string) => string, remedy: string, most = Infinity): Fact[] {
  if (names.length === 0) return []
  return [{ brief: text(shortList(names, MAX_NAMED)), full: `${text(shortList(names, most))} (${remedy})` }]
}

/** The gaps that limit the verdict most come first. */
export function gapsOf(name: string, outcome: CampaignOutcome): readonly Fact[] {
  const totals = outcome.workloads[name]!
  const { sideEffects, code, conditions } = totals
  const named = namingOf(outcome)
  const sweeps = processSweeps(outcome).filter(({ workload }) => workload === name)
  const isReal = sweeps.length > 0
  const isWhole = outcome.passes?.find(({ workload }) => workload === name)?.otherTrials !== undefined
  // A module that makes no request never counts as busy, so no number of trials would close such a gap.
  const isNeverBusy =
    outcome.withEmptySweep?.includes(name) === true &&
    Object.values(totals.faultsAtWork ?? {}).every(times => times === 0)
  const noRace = conditions?.unstatedUpdates?.length ? 'add the `variants` that follow' : NO_RACE
  const spared = isReal ? (joinShards(sweeps).programsWithoutFaults ?? []) : []
  const writes = writesThatNeverRan(code).map(describeWrite)
  return [
    ...(conditions === undefined ? [] : statedConditions(conditions, named)),
    ...(sideEffects === undefined ? [] : uncheckedResults(sideEffects)),
    ...(notesIn(totals).some(({ kind }) => kind === 'race') ? [fact('lost updates', noRace)] : []),
    ...gap(writes, list => `writes that never ran: ${list}`, 'add such input', MAX_WRITES),
    ...gap(
      callsOfUnlistedWrites(code),
      list => `any unreached writes through the library of ${list}`,
      UNLISTED,
      MAX_NAMED,
    ),
    ...gap(spared, list => `faults in ${list}`, 'run all faults, with input for each program'),
    ...untriedFaults(
      sweepTablesOf(outcome).get(name),
      isReal || isNeverBusy ? undefined : shownFaults(totals),
      isWhole ? outcome.totals.trials : undefined,
      named,
    ),
    ...(conditions === undefined ? [] : furtherGaps(conditions, named)),
  ]
}

/** More seeds do not reach a bound that other options have left out, and no flag reaches one that does not apply. */
function statedConditions(totals: ConditionTotals, named: NameSetting): Fact[] {
  const { stated = {}, inapplicable = {} } = totals
  const reachable = unreachedBounds(totals).filter(name => !(name in inapplicable))
  const words = reachable.map(name => (stated[name] === true ? name : conditionsText({ [name]: stated[name] })))
  const runs = words.map(word => named('conditions', word))
  return [
    // Some conditions restart the service, which could hide the failure under another.
    ...gap(reachable, list => `the stated ${list}`, `run with ${runs.join(', then ')}`),
    ...Object.entries(inapplicable).map(([name, why]) =>
      fact(`the stated ${name}`, `${why}: remove ${name} from \`conditions\``),
    ),
  ]
}

function uncheckedResults(counts: SinkCounts): Fact[] {
  const amounts = Object.entries(counts.steps ?? {})
  const sumOf = (some: typeof amounts): number => some.reduce((sum, [, amount]) => sum + amount, 0)
  const excused = sumOf(amounts.filter(([account]) => !COMPLETE.includes(account)))
  const sent = sentParts(counts)
  return [
    ...checkedParts(counts).notChecked.map(full => ({ full, brief: full.replace(/ \([^(]*\)$/, '') })),
    ...(excused === 0 || sent.length === 0
      ? []
      : [fact(`some results of ${excused} of ${count(sumOf(amounts), 'input')}`, sent.join('; '))]),
  ]
}

/**
 * @param atWork the faults of a simulated service, which has random trials beside its sweep
 * @param trials the length of a campaign that has run its whole schedule
 */
export function untriedFaults(
  table: SweepTable | undefined,
  atWork?: MarkCounts,
  trials?: number,
  named = asFlag,
): Fact[] {
  const { faults = [], rows = [], cutShort } = table ?? {}
  const fired = firedFaults(table)
  const never = Object.keys(atWork ?? {}).filter(kind => atWork![kind] === 0)
  const untried = [
    ...faults.flatMap(fault => (fired.includes(fault) ? [] : atWork?.[fault] ? `${fault} at each request` : fault)),
    ...never.sort().map(kind => (fired.includes(kind) ? `${kind} while the service is busy` : kind)),
  ]
  const longer =
    trials === undefined
      ? 'run all trials, with the default faults'
      : `for more faults, set ${named('seeds')} above ${trials}`
  const isLimited = cutShort === 'time' || cutShort === 'rounds' || cutShort === 'seeds'
  const remedy = atWork ? longer : isLimited ? `raise ${named(cutShort)}` : `choose them with ${named('faults')}`
  const withOutcome = (outcome: SweepCell['outcome']): string[] =>
    rows.flatMap(({ point, cells }) =>
      faults.flatMap((fault, at) => (cells[at]?.outcome === outcome ? `${fault} ${point}` : [])),
    )
  const missed = withOutcome('missed')
  const unconnected = missed.filter(text => refusesConnection(text.split(' ').at(-1)))
  const unreached = missed.filter(text => !unconnected.includes(text))
  const weak = 'it may have hit a write whose loss would not show: add input in which each record changes a result'
  return [
    ...gap(untried, list => `faults ${list}`, remedy),
    ...gap(unreached, String, 'it did not fire: add input that reaches that request', MAX_NAMED),
    ...gap(
      unconnected,
      String,
      'it did not fire: no new connection was opened, as when a pool has a spare one',
      MAX_NAMED,
    ),
    ...gap(withOutcome('weak'), list => `a loss by ${list}`, weak, MAX_NAMED),
  ]
}

function inputOf([first, ...others]: readonly string[]): string {
  const more = others.length === 0 ? '' : ` and ${count(others.length, 'other kind')} of input`
  return `input in which ${describeVariant(first!)}${more}`
}

/** The conditions, inputs and error paths that a campaign tries beyond what the definition states. */
function furtherGaps(totals: ConditionTotals, named: NameSetting): Fact[] {
  const { unstatedUpdates = [], untriedVariants = [], droppedVariants = {}, undecided = {}, gaps = [] } = totals
  // A service is right to reject an invented sequence or pair, so only the table of conditions lists that.
  const dropped = Object.keys(droppedVariants).filter(name => name !== SEQUENCES && !isCollisions(name))
  const skipped = gaps.filter(({ kind, result }) => result === 'not-run' && kind !== 'variant' && kind !== 'conditions')
  const unknown = gaps.filter(
    ({ kind, result }) => result === 'unknown' && ['error-path', 'combination'].includes(kind),
  )
  const paths = Object.entries(totals.errorPaths ?? {}).filter(
    ([name, why]) => why !== '' && !gaps.some(one => one.name === name),
  )
  const open = Object.keys(undecided)
  const namesOf = (some: typeof gaps): string[] => some.map(({ name }) => name)
  const withoutVerdict = (list: string): string => `${list}, without a verdict`
  return [
    ...gap(untriedConditions(totals), list => `conditions ${list}`, `use ${named('conditions')}`),
    // Under `--conditions`, such a run is a trial of its own, which prints the code of its reason and a replay.
    ...gap(open, withoutVerdict, `run with ${named('conditions', open[0])} to see what to correct`),
    ...gap(namesOf(unknown), withoutVerdict, `${unknown[0]?.command ?? unknown[0]?.reason}`, MAX_NAMED),
    ...(paths.length === 0 ? [] : [fact(withoutVerdict(`${count(paths.length, 'fault')} in error handling`))]),
    ...[...groupBy(skipped, ({ reason }) => reason)].flatMap(([reason, all]) =>
      gap(namesOf(all), String, `${reason}`, MAX_NAMED),
    ),
    ...unstatedUpdates.map(name => fact(inputOf([name]), `if production sends it, add \`${statedUpdatesLine(name)}\``)),
    ...untriedVariants.slice(0, 1).map(name => fact(inputOf(untriedVariants), `run with ${named('variant', name)}`)),
    ...dropped
      .slice(0, 1)
      .map(name =>
        fact(
          inputOf(dropped),
          `${droppedVariants[name]!.replace(/\.$/, '')}. If production sends it, correct that and run with ` +
            `${named('variant', name)}. Otherwise add \`${variantOffLine(name)}\``,
        ),
      ),
  ]
}
