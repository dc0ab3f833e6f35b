/** The tables of a campaign's sweeps, and their form in the terminal. */
import { type SweepCell, type SweepTable, sweepTable } from '../../sweep/sweep-table.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { table } from '../table.ts'

const WORDS: Readonly<Record<SweepCell['outcome'], string>> = {
  passed: 'ok',
  failed: 'FAIL',
  unknown: '?',
  missed: 'missed',
  'not tried': '-',
}
const LEGEND: Partial<typeof WORDS> = {
  unknown: 'no verdict',
  missed: 'the fault did not fire',
  'not tried': 'not tried',
}

/** By workload. A sweep that got no baseline has none. */
export function sweepTablesOf({ passes = [], failures }: CampaignOutcome): ReadonlyMap<string, SweepTable> {
  const failuresOf = (name: string) => failures.filter(({ workload }) => workload === name)
  return new Map(
    passes
      .filter(({ moments }) => moments.length > 0)
      .map(sweep => [sweep.workload, sweepTable(sweep.workload, sweep, failuresOf(sweep.workload))]),
  )
}

/** The text of each cell, and the lines below the table. */
export function sweepTexts({ rows, notes }: SweepTable) {
  const cells = rows.flatMap(row => row.cells).filter(cell => cell !== undefined)
  const footnoteOf = ({ anomaly, report }: SweepCell): string => [anomaly, report].filter(Boolean).join(': ')
  const footnotes = [...new Set(cells.map(footnoteOf).filter(Boolean))]
  const textOf = (cell: SweepCell | undefined): string => {
    const number = cell === undefined ? 0 : footnotes.indexOf(footnoteOf(cell)) + 1
    return cell === undefined ? '' : `${WORDS[cell.outcome]}${number === 0 ? '' : `[${number}]`}`
  }
  const legend = [...new Set(cells.map(({ outcome }) => outcome))].flatMap(outcome =>
    LEGEND[outcome] === undefined ? [] : `${WORDS[outcome]}: ${LEGEND[outcome]}`,
  )
  return {
    rows: rows.map(row => [row.point, ...row.cells.map(textOf)]),
    below: [
      ...(legend.length === 0 ? [] : [legend.join('; ')]),
      ...footnotes.map((text, at) => `[${at + 1}] ${text}`),
      ...notes,
    ],
  }
}

export function sweepLines(sweep: SweepTable): readonly string[] {
  const { rows, below } = sweepTexts(sweep)
  const body = table(['', ...sweep.faults], rows).slice(sweep.faults.length === 0 ? 1 : 0)
  return [sweep.title, ...[...body, ...below].map(line => `  ${line}`)]
}
