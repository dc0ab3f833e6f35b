/** What the text of an SQL statement says without being run. */
import { shortened } from '../../../src/base/text/shortened.ts'

/** Texts, quoted names and comments: what stands in them is no code. */
const NO_CODE = /'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--.*|\/\*[^]*?(?:\*\/|$)/g
const LONGEST = 200

const isComment = (part: string): boolean => part.startsWith('--') || part.startsWith('/*')

/** Without comments and the semicolon at the end. */
export const bareStatement = (sql: string): string =>
  sql.replace(NO_CODE, part => (isComment(part) ? ' ' : part)).replace(/[\s;]+$/, '')

/** Whether SQL follows a semicolon. `CREATE TRIGGER` is one statement although its body contains others. */
export function hasSeveralStatements(sql: string): boolean {
  if (!sql.includes(';') || /\bcreate\s+(?:temp\w*\s+)?trigger\b/i.test(sql)) return false
  return /;\s*[^\s;]/.test(sql.replace(NO_CODE, part => (isComment(part) ? ' ' : 'x')))
}

/** Expects the result of `bareStatement`. False for `WITH`, because an UPDATE or DELETE can begin with it, too. */
export const isQuery = (sql: string): boolean => /^\s*(?:select|values)\b/i.test(sql)

/** Whether the statement is of a kind that reads or writes rows, unlike `SAVEPOINT`. */
export const concernsRows = (sql: string): boolean =>
  /^\s*(?:select|values|with|insert|replace|update|delete)\b/i.test(sql)

/** `SELECT amount FROM bills WHERE id = 'order-7'`, on one line. */
export function withValues(sql: string, values: readonly unknown[]): string {
  let next = 0
  const text = sql.replace(/'[^']*'|"[^"]*"|\?(\d*)/g, (part, number: string | undefined) => {
    if (number === undefined) return part
    const value = values[number === '' ? next++ : Number(number) - 1]
    return typeof value === 'string' ? `'${value.replaceAll("'", "''")}'` : String(value ?? 'NULL')
  })
  const line = text.replace(/\s+/g, ' ').trim()
  return shortened(line, LONGEST)
}
