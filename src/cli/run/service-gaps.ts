/** Puts into words what the trials of a service have left untested. Each text ends with the way to close that gap. */
import { type CodeCounts, describeWrite, writesThatNeverRan } from '../../base/code-counts.ts'
import { describeVariant, isCollisions, SEQUENCES, statedUpdatesLine, variantOffLine } from '../../config/variants.ts'
import type { ConditionTotals } from '../../plan/conditions/condition-totals.ts'
import type { SweepCell, SweepTable } from '../../plan/sweep/sweep-table.ts'
import { quote } from '../../replay/shell-command.ts'
import { shortList } from '../../base/short-list.ts'
import { groupBy } from '../../base/group-by.ts'

const MAX_NAMED = 3
const MAX_WRITES = 12

/** Returns no text if there are no names. */
const gap = (names: readonly string[], text: (list: string) => string, most = MAX_NAMED): string[] =>
  names.length === 0 ? [] : [text(shortList(names, most))]

const experimentsWith = (outcome: SweepCell['outcome'], table: SweepTable | undefined): string[] =>
  table?.rows.flatMap(({ point, cells }) =>
    table.faults.flatMap((fault, at) => (cells[at]?.outcome === outcome ? `${fault} ${point}` : [])),
  ) ?? []

export const missedExperiments = (table: SweepTable | undefined): string[] =>
  gap(experimentsWith('missed', table), list => `${list}, which did not fire: add input that reaches that request`, 2)

export const weakExperiments = (table: SweepTable | undefined): string[] =>
  gap(
    experimentsWith('weak', table),
    list => `${list} may have hit a write whose loss would not show: add a feed in which each record changes a result`,
    2,
  )

export function untriedWrites(code: CodeCounts | undefined): string[] {
  const writes = writesThatNeverRan(code).map(describeWrite)
  const rest = writes.length > MAX_WRITES ? ' (see --verbose)' : ''
  return gap(writes, list => `${list}${rest}: add such input`, MAX_WRITES)
}

export const untriedPrograms = (names: readonly string[] = []): string[] =>
  gap(names, list => `faults in ${list}: run the whole sweep, with input for each program`, Infinity)

function inputOf([first, ...others]: readonly string[]): string {
  const more = others.length === 0 ? '' : ` (and ${others.length} more, see --verbose)`
  return `input in which ${describeVariant(first!)}${more}`
}

export function untriedInput(totals: Partial<ConditionTotals> = {}): string[] {
  const { unstatedUpdates = [], untriedVariants = [], droppedVariants = {}, gaps = [] } = totals
  // A service is right to reject an invented sequence or pair, so only --verbose lists that.
  const dropped = Object.keys(droppedVariants).filter(name => name !== SEQUENCES && !isCollisions(name))
  const skipped = gaps.filter(({ kind, result }) => result === 'not-run' && kind !== 'variant' && kind !== 'conditions')
  return [
    ...[...groupBy(skipped, ({ reason }) => reason)].flatMap(([reason, all]) =>
      gap(
        all.map(({ name }) => name),
        list => `${list}: ${reason}`,
      ),
    ),
    ...unstatedUpdates.map(name => `${inputOf([name])}: if production sends it, add \`${statedUpdatesLine(name)}\``),
    ...untriedVariants.slice(0, 1).map(name => `${inputOf(untriedVariants)}: run with --variant ${quote(name)}`),
    ...dropped
      .slice(0, 1)
      .map(
        name =>
          `${inputOf(dropped)}: ${droppedVariants[name]!.replace(/\.$/, '')}. ` +
          `If production sends it, correct that and run with --variant ${quote(name)}. ` +
          `Otherwise add \`${variantOffLine(name)}\``,
      ),
  ]
}

/** Under `--conditions`, such a run is a trial of its own, which prints the code of its reason and a replay. */
export function runsWithoutVerdict({ undecided = {}, gaps = [] }: Partial<ConditionTotals> = {}): string[] {
  const names = Object.keys(undecided)
  const unknown = gaps.filter(
    ({ kind, result }) => result === 'unknown' && ['error-path', 'combination'].includes(kind),
  )
  return [
    ...gap(names, list => `under ${list}: run with --conditions ${names[0]} to see what to correct`),
    ...gap(
      unknown.map(({ name }) => name),
      list => `${list}: ${unknown[0]!.command ?? unknown[0]!.reason}`,
      1,
    ),
  ]
}
