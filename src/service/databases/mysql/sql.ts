/** Splits and inspects MySQL statements, and rewrites or refuses the functions whose results differ between runs. */
import type { SqlStatement } from '../../../base/sql/classify.ts'
import { literalOf } from './values.ts'

/** Matches quoted text and comments, except for version comments, which begin with `!` and hold code. */
const NO_CODE = /'(?:[^'\\]|\\[^])*'|"(?:[^"\\]|\\[^])*"|`[^`]*`|(?:--(?=\s|$)|#).*|\/\*(?!M?!)[^]*?\*\//g

/** Blanks out comments and quoted text. The result has the same length, so its offsets apply to the original. */
export const codeOf = (sql: string): string =>
  sql.replace(NO_CODE, part =>
    /^['"`]/.test(part) ? part[0] + ' '.repeat(part.length - 2) + part[0] : ' '.repeat(part.length),
  )

/** Removes comments and the content of strings, but keeps quoted identifiers. */
export const outlineOf = (sql: string): string =>
  sql.replace(NO_CODE, part => (part[0] === '`' ? part : /^['"]/.test(part) ? "''" : ' '))

export function withValues(sql: string, values: readonly unknown[]): string {
  const code = codeOf(sql)
  let index = 0
  return sql.replace(/\?/g, (mark, at: number) => (code[at] === '?' ? literalOf(values[index++]) : mark))
}

const ROUTINE = /^\s*(?:create\s[^(]*?\b(?:trigger|procedure|function)\b|begin\s+not\s+atomic)/i
const BLOCKS = /\b(?:end\s+(?:if|loop|while|repeat|for)|end(?:\s+case)?|begin|case)\b|;/gi

/** Splits a text into statements. Semicolons within the body of a routine do not end a statement. */
export function statementsOf(sql: string): string[] {
  const code = codeOf(sql)
  const statements: string[] = []
  let from = 0
  let depth = 0
  const end = (to: number): void => {
    if (code.slice(from, to).trim() !== '') statements.push(sql.slice(from, to))
    from = to + 1
  }
  for (const { 0: word, index } of code.matchAll(BLOCKS)) {
    if (word !== ';') depth += /^(?:begin|case)/i.test(word) ? 1 : /^end(?:\s+case)?$/i.test(word) ? -1 : 0
    else if (depth <= 0 || !ROUTINE.test(code.slice(from, index))) {
      end(index)
      depth = 0
    }
  }
  end(sql.length)
  return statements
}

/** Splits a script as the command-line client does, which honours `DELIMITER`. */
export function statementsOfScript(script: string): string[] {
  const [first = '', ...rest] = script.split(/^[ \t]*delimiter[ \t]+(\S+)[ \t\r]*$/im)
  const parts = rest.flatMap((text, at) => {
    const delimiter = rest[at - 1]!
    if (at % 2 === 0) return []
    return delimiter === ';' ? statementsOf(text) : text.split(delimiter).filter(one => codeOf(one).trim() !== '')
  })
  return [...statementsOf(first), ...parts]
}

const NAME = String.raw`(?:\x60([^\x60]+)\x60|([\w$]+))`
const NAMES_DATABASE = new RegExp(
  String.raw`^\s*(?:use|create\s+(?:database|schema)(?:\s+if\s+not\s+exists)?)\s+${NAME}`,
  'i',
)

/** Returns the database that a USE or CREATE DATABASE names. */
export function databaseIn(sql: string): string | undefined {
  const found = NAMES_DATABASE.exec(outlineOf(sql).replace(/\/\*!.*?\*\//g, ''))
  return found?.[1] ?? found?.[2]
}

/** Recognises statements on users and privileges. They are skipped, since every client is root in a trial. */
export const isAboutUsers = (code: string): boolean =>
  /^\s*(?:(?:create|alter|drop)\s+(?:user|role)|grant|revoke|flush\s+privileges|set\s+password)\b/i.test(code)

export const SETS_GLOBAL = /^\s*(?:\/\*!\d*\s*)?set\s+(?:[^;]*,\s*)?(?:@@)?(?:global|persist)\b/i

/** TRUNCATE is DDL in MySQL: it belongs to no transaction, and reports no rows. */
export const isWrite = ({ verb, writes }: SqlStatement): boolean => writes.length > 0 && verb !== 'TRUNCATE'

const OF_SERVER = 'it concerns the real server; leave it out when the service runs in a trial'
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [/\b(?:uuid_short|uuid_v[47]|sys_guid|random_bytes)(?=\s*\()/i, 'use UUID() or RAND(), which repeat'],
  [/^\s*(?:load\s+(?:data|xml)|xa|kill|shutdown|restart|install|create\s+event)\b/i, OF_SERVER],
  [/\binto\s+(?:out|dump)file\b|\bload_file(?=\s*\()/i, OF_SERVER],
  // Every account may run these, so an error would lead the service where it never goes in production.
  [/^\s*show\s+(?:global\s+|session\s+)?status\b|\b(?:processlist|is_used_lock)\b/i, OF_SERVER],
  [/(?<=\b(?:update|mode)\s+)wait(?=\s+\d)/i, 'set innodb_lock_wait_timeout, which counts virtual time'],
]

/** These read the state of the real server, which differs between runs, and need a privilege. */
const SERVER_STATE = [
  /^\s*show\s+(?:engine|master|binary|binlog)\b/i,
  /\binnodb_trx\b/i,
  // The variable `@@performance_schema` stays allowed, because Connector/J reads it when it connects.
  /(?<!@@|\bas\s+)\bperformance_schema\b/i,
]

/**
 * Returns the state of the server that a statement reads, for which it is denied. Libraries send such statements to learn
 * about their server, and go on after an error, since many accounts lack the privilege.
 */
export const deniedIn = (sql: string): string | undefined => serverStateIn(codeOf(sql))

const serverStateIn = (code: string): string | undefined =>
  SERVER_STATE.flatMap(pattern => pattern.exec(code)?.[0].trim().toUpperCase() ?? [])[0]

/** This replaces UUID(). It is deterministic, because RAND() is seeded for each statement. */
const UUID =
  "insert(insert(insert(insert(left(sha2(concat(rand(),rand()),256),32),9,0,'-'),14,1,'-4'),19,1,'-8'),24,0,'-')"
/** Holds ROW_COUNT() of a single statement after the harness has committed it, and is NULL otherwise. */
export const ROW_COUNT = '@trial_row_count'
const REPLACED = /\b(uuid|connection_id|row_count|sleep|get_lock)\s*\(|\butf8mb4_0900_\w+/gi

export interface Rewriting {
  readonly connectionId: number
  readonly isMariadb: boolean
  refuse(what: string, hint: string): never
}

/** Where the last argument of a call begins, and where the call ends. */
function callAt(code: string, open: number): readonly [last: number, end: number] {
  let at = open
  let last = open
  for (let depth = 1; at < code.length && depth > 0; at++) {
    depth += code[at] === '(' ? 1 : code[at] === ')' ? -1 : 0
    if (code[at] === ',' && depth === 1) last = at + 1
  }
  return [last, at]
}

/** @returns the statement for the server, and a function that restores the column names that the client expects */
export function repeatableSql(sql: string, { connectionId, isMariadb, refuse }: Rewriting) {
  const code = codeOf(sql)
  if (SETS_GLOBAL.test(code)) refuse('SET GLOBAL', 'set the variable for the session')
  for (const [pattern, hint] of REFUSED) {
    const what = pattern.exec(code)?.[0]
    if (what !== undefined) refuse(what.trim().toUpperCase(), hint)
  }
  // Seeds and checks cannot go on after an error.
  const state = serverStateIn(code)
  if (state !== undefined) refuse(state, OF_SERVER)
  const pairs: (readonly [made: string, written: string])[] = []
  let text = ''
  let from = 0
  for (const { 0: match, 1: name, index } of code.matchAll(REPLACED)) {
    if (index < from || (name === undefined && !isMariadb)) continue
    const [last, end] = name === undefined ? [0, index + match.length] : callAt(code, index + match.length)
    const isWait = /^(?:sleep|get_lock)$/i.test(name ?? '')
    // Skip matches such as `KEY uuid (uuid)`, which are not function calls.
    if (name !== undefined && !isWait && code.slice(last, end - 1).trim() !== '') continue
    let made = /^uuid/i.test(match) ? UUID : `abs(${connectionId})`
    if (/^row_count/i.test(match)) made = `cast(coalesce(${ROW_COUNT}, row_count()) as signed)`
    // Waits take no real time: the session waits in virtual time.
    if (isWait) made = `${sql.slice(index, last)}0*(${sql.slice(last, end)})`
    if (name === undefined) made = /bin|cs$/i.test(match) ? 'utf8mb4_bin' : 'utf8mb4_unicode_ci'
    pairs.push([made, sql.slice(index, end)])
    text += sql.slice(from, index) + made
    from = end
  }
  return {
    // Use an offset for UTC, which works even if the server's time zone tables are empty.
    sql: (text + sql.slice(from)).replace(/^(\s*set\b[^']*time_zone\s*=\s*)'(?:etc\/)?utc'/i, "$1'+00:00'"),
    rename: (column: string): string =>
      pairs.reduce((name, [made, written]) => name.replace(made, () => written), column),
  }
}

/** Returns the seconds that SLEEP or GET_LOCK would wait: NaN if only the server can tell, undefined without a call. */
export function secondsOf(name: 'sleep' | 'get_lock', sql: string): number | undefined {
  const code = codeOf(sql)
  const call = new RegExp(String.raw`\b${name}\s*\(`, 'i').exec(code)
  if (call === null) return undefined
  const [last, end] = callAt(code, call.index + call[0].length)
  const isAlone = /^\s*(?:select|do)\s*$/i.test(code.slice(0, call.index)) && !/\(|\bfrom\b/i.test(code.slice(end))
  const seconds = Number(sql.slice(last, end - 1).replaceAll("'", ''))
  return isAlone || seconds === 0 ? seconds : Number.NaN
}
