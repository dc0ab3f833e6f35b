/** Tells SQL from prose in the strings of a program. The classifier alone would read "Update failed" as a write. */
import { classifySql, dialectOf } from './classify.ts'
import { normalizeSql } from './tokens.ts'

/** What the grammar requires of a statement that writes. `_` stands for a part that the program computes. */
const WRITES = [
  /\b(?:INSERT|REPLACE)\s[\w\s]*?\bINTO\s+[^\s(]+\s*(?:\(|\s(?:VALUES?|SELECT|WITH|SET|DEFAULT|AS|_)\b)/i,
  /\bUPDATE\s.+?\sSET\s+(?:[^\s=]+\s*=|[(_?])/is,
  /\bDELETE\s[\w\s,]*?\bFROM\s+[^\s;]+(?:\s*(?:;|$)|\s.*?\b(?:WHERE|USING|RETURNING|JOIN)\b)/is,
  /\bMERGE\s+INTO\s.+\sUSING\b/is,
  /\bCALL\s+[^\s(]+\(|\bCOPY\s.+\sFROM\s+STDIN\b|\bTRUNCATE\s+TABLE\b/is,
  /\bTRUNCATE\s/,
]

/** @returns such as `UPDATE orders`; null for SQL that does not write; undefined for other text */
export function writeInText(text: string): string | null | undefined {
  const dialect = dialectOf(text)
  const statements = classifySql(text, dialect)
  const writing = statements.find(({ writes }) => writes.length > 0)
  if (writing === undefined)
    return statements.some(({ verb, savepoint }) => savepoint ?? /^(?:SELECT|BEGIN|COMMIT|ROLLBACK)$/.test(verb))
      ? null
      : undefined
  if (!WRITES.some(form => form.test(normalizeSql(text, dialect)))) return undefined
  const { name, operation } = writing.writes[0]!
  return `${writing.verb === 'SELECT' ? operation.toUpperCase() : writing.verb} ${name === '_' ? '' : name}`.trim()
}
