/** Cuts the long parts of a failure to a line of the terminal. The report and `--verbose` have them whole. */
import { MAX_COLUMNS } from '../../src/base/text/wrap.ts'
import type { ReportModel } from '../report-model.ts'
import { digestTexts } from './terminal-digest.ts'

/** In a step of a story. A statement of MySQL may have backticks of its own. */
const STATEMENT = /(?<=^[ >] \d+\. .*\bruns `).*?(?=`(?:[,.] | →| in transaction| \(|\.?$))/gm
const FAULT_LIST = /(?<=^ {2}faults {2}.*?faults: ).*?(?=\.(?: [A-Z]|$))/m
/** The beginning of a statement has its values, and the end its conditions. */
const KEPT_AT_END = 30

export function printedTexts(model: ReportModel, report: string | null): ReturnType<typeof digestTexts> {
  const { text, verboseText } = digestTexts(model, report)
  return { text: withShortLines(text, report), verboseText }
}

/** @param report the path of the HTML report. Without one, the text is all that the user gets, and stays whole. */
export const withShortLines = (text: string, report: string | null): string =>
  report === null ? text : text.replace(STATEMENT, shortStatement).replace(FAULT_LIST, shortFaultList)

function shortStatement(whole: string): string {
  if (whole.length <= MAX_COLUMNS) return whole
  // Names say less than values do.
  const sql = whole.replace(/\([^()]*\)(?= VALUES\b)/i, '(…)')
  if (sql.length <= MAX_COLUMNS) return sql
  // A part of a word or a number would read as another one.
  const start = sql.slice(0, MAX_COLUMNS - KEPT_AT_END).replace(/\s*\S*$/, '')
  return `${start} … ${sql.slice(2 - KEPT_AT_END).replace(/^\S*\s*/, '')}`
}

function shortFaultList(list: string): string {
  const faults = list.split('; ')
  const fitting = faults.filter((_, at) => at === 0 || faults.slice(0, at + 1).join('; ').length <= MAX_COLUMNS)
  const more = faults.length - fitting.length
  return more === 0 ? list : `${fitting.join('; ')}; and ${more} more in the report`
}
