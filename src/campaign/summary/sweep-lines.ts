/** The tables of a campaign's sweeps, and their form in the terminal. */
import { nameOfFault, type SweepCell, type SweepTable, sweepTable } from '../../plan/sweep/sweep-table.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { risksOf } from '../campaign-risks.ts'
import { table } from '../../base/text/table.ts'

const WORDS: Readonly<Record<SweepCell['outcome'], string>> = {
  passed: 'ok',
  weak: 'weak',
  risk: 'risk',
  'possible risk': 'risk?',
  expected: 'expected',
  failed: 'FAIL',
  unknown: '?',
  missed: 'missed',
  'not tried': '-',
}
const LEGEND: Partial<typeof WORDS> = {
  weak: 'valid, but the fault may have hit a write whose loss would not show',
  'possible risk': 'one of the experiments of this run has led to a risk',
  expected: 'failed as expected',
  unknown: 'no verdict',
  missed: 'the fault did not fire',
  'not tried': 'not tried',
}

/** By workload. A sweep that got no baseline has none. */
export function sweepTablesOf(outcome: CampaignOutcome): ReadonlyMap<string, SweepTable> {
  const { passes = [], failures } = outcome
  const risks = risksOf(outcome)
  const tables = passes
    .filter(({ moments }) => moments.length > 0)
    .map(sweep => {
      const isOwn = ({ workload }: { readonly workload: string }): boolean => workload === sweep.workload
      return [sweep.workload, sweepTable(sweep.workload, sweep, failures.filter(isOwn), risks.filter(isOwn))] as const
    })
  return new Map(tables)
}

export const hasFired = (cell?: SweepCell): boolean =>
  cell !== undefined && !['missed', 'not tried'].includes(cell.outcome)

export const firedFaults = (sweep: SweepTable | undefined): readonly string[] =>
  sweep?.faults.filter((_, at) => sweep.rows.some(({ cells }) => hasFired(cells[at]))) ?? []

/** The name of each fault, the text of each cell, and the lines below the table. */
export function sweepTexts({ faults, rows, notes }: SweepTable) {
  const cells = rows.flatMap(row => row.cells).filter(cell => cell !== undefined)
  const footnoteOf = ({ anomaly, report, isSimilar }: SweepCell): string =>
    [anomaly, isSimilar ? `similar to ${report}` : report].filter(Boolean).join(': ')
  const footnotes = [...new Set(cells.map(footnoteOf).filter(Boolean))]
  const textOf = (cell: SweepCell | undefined): string => {
    const number = cell === undefined ? 0 : footnotes.indexOf(footnoteOf(cell)) + 1
    return cell === undefined ? '' : `${WORDS[cell.outcome]}${number === 0 ? '' : `[${number}]`}`
  }
  const legend = [...new Set(cells.map(({ outcome }) => outcome))].flatMap(outcome =>
    LEGEND[outcome] === undefined ? [] : `${WORDS[outcome]}: ${LEGEND[outcome]}`,
  )
  return {
    columns: faults.map(nameOfFault),
    rows: rows.map(row => [row.point, ...row.cells.map(textOf)]),
    below: [
      ...(legend.length === 0 ? [] : [legend.join('; ')]),
      ...footnotes.map((text, at) => `[${at + 1}] ${text}`),
      ...notes,
    ],
  }
}

/** Injection points without any result share one line, so that a sweep that ended early has a short table. */
export function sweepLines(sweep: SweepTable): readonly string[] {
  const used = sweep.rows.filter(({ cells }) => cells.some(cell => cell !== undefined && cell.outcome !== 'not tried'))
  const unused = sweep.rows.filter(row => !used.includes(row)).map(({ point }) => point)
  const { columns, rows, below } = sweepTexts({ ...sweep, rows: used })
  const body = used.length === 0 ? [] : table(['', ...columns], rows)
  const rest = unused.length === 0 ? [] : [`no experiment ran at: ${unused.join(', ')}`]
  return [sweep.title, ...[...body, ...below, ...rest].map(line => `  ${line}`)]
}
