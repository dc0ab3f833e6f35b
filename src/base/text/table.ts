/** Formats tables for the terminal and in Markdown. */
import { markdownTable as tableOf } from 'markdown-table'

export type Row = readonly (string | number)[]

/** Pads each column to its widest cell, except the last column. */
export function table(columns: readonly string[], rows: readonly Row[]): string[] {
  const all: readonly Row[] = [columns, ...rows]
  const widths = columns.map((_, index) => Math.max(...all.map(row => String(row[index] ?? '').length)))
  return all.map(row =>
    row
      .map((cell, index) => (index === columns.length - 1 ? String(cell) : String(cell).padEnd(widths[index]!)))
      .join('  ')
      .trimEnd(),
  )
}

/** Takes cells that are Markdown with escaped bars. */
export const escapedTable = (rows: readonly (readonly string[])[]): string => tableOf(rows, { alignDelimiters: false })

export function markdownTable(columns: readonly string[], rows: readonly Row[]): string[] {
  const cells = [columns, ...rows].map(row => row.map(cell => String(cell).replaceAll('|', '\\|')))
  return escapedTable(cells).split('\n')
}
