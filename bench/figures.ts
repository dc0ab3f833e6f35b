/** Numbers and tables, as the manual writes them. */
import { markdownTable } from 'markdown-table'

export const figure = (value: number, digits = 2): string =>
  value.toLocaleString('en', { maximumSignificantDigits: digits }).replaceAll(',', ' ')

export const printTable = (rows: readonly (readonly string[])[]): void => console.log(markdownTable(rows))
