/**
 * Says what SQL does: its verb, and the tables that it writes and reads. It follows the clauses of a statement and
 * skips expressions, so it also reads text that is cut off or that the database refuses.
 */
import { wordsIn } from './statement-words.ts'
import { type Dialect, isName, normalizeSql, splitStatements, type Token, unquoted } from './tokens.ts'

interface SqlTable {
  /** Without its schema and quotes. Empty: the text does not tell, as with `CALL`. */
  readonly name: string
  /** As the statement writes it, such as `shop."Bills"`. */
  readonly text: string
}

interface SqlWrite extends SqlTable {
  /** An insert that may replace a row is an `update`. */
  readonly operation: 'insert' | 'update' | 'delete' | 'unknown'
}

export interface SqlStatement {
  /** In capitals. After `WITH` it is the verb of the main statement. Synonyms become BEGIN, COMMIT and ROLLBACK. */
  readonly verb: string
  readonly writes: readonly SqlWrite[]
  readonly reads: readonly SqlTable[]
  /** It asks for a lock: `FOR UPDATE`, `FOR SHARE`, `LOCK TABLE`, `BEGIN IMMEDIATE` or an advisory lock. */
  readonly locks: boolean
  /** The names before parentheses, in lower case. All functions that it calls are among them. */
  readonly calls: ReadonlySet<string>
  /** The savepoint that it sets, releases or rolls back to. */
  readonly savepoint: string | undefined
  /**
   * Its distinct keywords and names in lower case, joined by spaces. They are equal for any values and number of rows.
   * A column whose value the database computes, as in `updated_at = now()`, also gives `updated_at=`.
   */
  readonly words: string
}

/** What all statements of a text do together, as a trace stores it. */
export interface SqlAccess {
  /** Of the first statement that writes, or else of the first statement. */
  readonly verb: string
  /** Names as in `SqlTable`. */
  readonly writes: readonly string[]
  readonly reads: readonly string[]
  readonly locks: boolean
}

const words = (text: string): ReadonlySet<string | undefined> => new Set(text.split(' '))

const SYNONYMS: Readonly<Record<string, string>> = { START: 'BEGIN', END: 'COMMIT', ABORT: 'ROLLBACK' }
const MAIN_VERBS = words('SELECT VALUES TABLE INSERT REPLACE UPDATE DELETE MERGE')
const SUBQUERIES = words('SELECT WITH')
const BEFORE_TABLE = words('INTO ONLY TABLE LATERAL IGNORE LOW_PRIORITY HIGH_PRIORITY')
const BEFORE_TABLE_IN_MYSQL = words('DELAYED QUICK')
const JOINS = words('FROM JOIN STRAIGHT_JOIN')
const AFTER_TABLES = words('WHERE GROUP ORDER LIMIT WINDOW FOR SELECT SET UPDATE RETURNING INTO')
const LOCK_MODES = words('UPDATE SHARE NO KEY')
const ADVISORY_LOCK = /^(?:pg_(?:try_)?advisory_(?:xact_)?lock(?:_shared)?|get_lock)$/

export interface Reference {
  readonly table: SqlTable
  /** What the rest of the statement may call it, in lower case. */
  readonly names: readonly string[]
  /** The tokens among which it is named. */
  readonly tokens: readonly Token[]
  /** The position after its name. */
  readonly end: number
}

const lowered = (token: Token): string => unquoted(token).toLowerCase()

/** Finds a keyword. After a dot or AS the same word is a name. */
const indexOf = (tokens: readonly Token[], keyword: string): number =>
  tokens.findIndex(({ word }, at) => word === keyword && !isLabel(tokens, at))

const isLabel = (tokens: readonly Token[], at: number): boolean =>
  tokens[at - 1]?.word === '.' || tokens[at - 1]?.word === 'AS'

const hasPair = (tokens: readonly Token[], first: string, second: string): boolean =>
  tokens.some(({ word }, at) => word === first && tokens[at + 1]?.word === second && tokens[at - 1]?.word !== 'NO')

class ParsedStatement implements SqlStatement {
  readonly verb: string
  readonly words: string
  readonly writes: SqlWrite[] = []
  readonly reads: SqlTable[] = []
  readonly calls = new Set<string>()
  locks = false
  savepoint: string | undefined = undefined
  private readonly dialect: Dialect
  /** The names that WITH has given to queries. They are no tables. */
  private readonly queries = new Set<string>()
  /** Only on request, because a cached statement would keep all its tokens alive. */
  readonly found: Reference[] | undefined

  constructor(tokens: readonly Token[], dialect: Dialect, found?: Reference[]) {
    this.found = found
    this.dialect = dialect
    this.verb = this.statement(tokens)
    this.words = [...new Set(wordsIn(tokens))].join(' ')
  }

  /** @returns its verb */
  private statement(tokens: readonly Token[]): string {
    const [first, second] = tokens
    if (first === undefined) return ''
    if (first.word === 'WITH') return this.statement(tokens.slice(this.withClause(tokens)))
    if (first.inner !== undefined) {
      const verb = this.statement(first.inner)
      this.clauses(tokens.slice(1))
      return verb
    }
    const verb = SYNONYMS[first.word] ?? first.word
    if (MAIN_VERBS.has(verb)) this.query(verb, tokens)
    else if (verb === 'CALL' || (verb === 'DO' && this.dialect === 'postgres')) this.write(undefined, 'unknown')
    else if (verb === 'TRUNCATE') for (const one of this.references(tokens, 0)) this.write(one, 'delete')
    else if (verb === 'COPY') this.copy(tokens)
    else if (verb === 'LOCK') this.locks = true
    else if (verb === 'BEGIN') this.locks = second?.word === 'IMMEDIATE' || second?.word === 'EXCLUSIVE'
    else if (verb === 'SAVEPOINT' || verb === 'RELEASE' || (verb === 'ROLLBACK' && indexOf(tokens, 'TO') > 0))
      this.savepoint = lowered(tokens.at(-1)!)
    return verb
  }

  /** @returns where the main statement begins */
  private withClause(tokens: readonly Token[]): number {
    const isRecursive = tokens[1]?.word === 'RECURSIVE'
    let name = ''
    for (let at = isRecursive ? 2 : 1; at < tokens.length; at++) {
      const before = tokens[at - 1]!
      const token = tokens[at]!
      if (name === '' || before.word === ',') name = lowered(token)
      else if (MAIN_VERBS.has(token.word) || (token.inner && before.inner)) return at
      else if (token.inner && (before.word === 'AS' || before.word === 'MATERIALIZED')) {
        if (isRecursive) this.queries.add(name)
        this.statement(token.inner)
        this.queries.add(name)
      }
    }
    return tokens.length
  }

  private query(verb: string, tokens: readonly Token[]): void {
    if (this.dialect === 'mysql' && (verb === 'UPDATE' || verb === 'DELETE')) return this.joinedWrite(verb, tokens)
    if (verb === 'SELECT' || verb === 'VALUES') return this.clauses(tokens)
    const hasConflictClause = tokens[1]?.word === 'OR'
    const target = this.reference(tokens, hasConflictClause ? 3 : verb === 'DELETE' ? 2 : 1)
    if (verb === 'TABLE') return this.read(target)
    const replaces =
      verb !== 'INSERT' ||
      (hasConflictClause && tokens[2]?.word === 'REPLACE') ||
      hasPair(tokens, 'DO', 'UPDATE') ||
      hasPair(tokens, 'KEY', 'UPDATE')
    this.write(target, verb === 'DELETE' ? 'delete' : replaces ? 'update' : 'insert')
    const rest = tokens.slice(target?.end)
    this.clauses(rest, verb === 'DELETE' || verb === 'MERGE' ? indexOf(rest, 'USING') : -1)
  }

  /** MySQL joins tables in an UPDATE or DELETE, and names those that it changes in SET or before the join. */
  private joinedWrite(verb: 'UPDATE' | 'DELETE', tokens: readonly Token[]): void {
    const using = tokens.findIndex(({ word }, at) => word === 'USING' && isName(tokens[at + 1]))
    const start = verb === 'UPDATE' ? 0 : using < 0 ? indexOf(tokens, 'FROM') : using
    const joined = this.references(tokens.slice(start), 0)
    const set = indexOf(tokens, 'SET')
    const isTarget = (at: number): boolean =>
      verb === 'DELETE' ? at < start : at > set && (at === set + 1 || tokens[at - 1]!.word === ',')
    const targets = new Set(tokens.filter((token, at) => isName(token) && isTarget(at)).map(lowered))
    const named = joined.filter(({ names }) => names.some(name => targets.has(name)))
    const written = named.length > 0 ? named : [joined[0]]
    for (const one of written) this.write(one, verb === 'DELETE' ? 'delete' : 'update')
    for (const one of joined) if (!written.includes(one)) this.read(one)
    this.expressions(tokens)
  }

  private copy(tokens: readonly Token[]): void {
    if (tokens[1]?.inner !== undefined) this.statement(tokens[1].inner)
    else if (indexOf(tokens, 'FROM') > 0) this.write(this.reference(tokens, 1), 'insert')
    else this.read(this.reference(tokens, 1))
  }

  private clauses(tokens: readonly Token[], listAfter = -1): void {
    for (const one of this.references(tokens, listAfter)) this.read(one)
    this.locks ||= tokens.some(({ word }, at) => word === 'FOR' && LOCK_MODES.has(tokens[at + 1]?.word))
    this.locks ||= hasPair(tokens, 'SHARE', 'MODE')
    this.expressions(tokens)
  }

  private expressions(tokens: readonly Token[]): void {
    for (const [at, { inner }] of tokens.entries()) {
      if (inner === undefined) continue
      if (isName(tokens[at - 1])) {
        const name = lowered(tokens[at - 1]!)
        this.calls.add(name)
        this.locks ||= ADVISORY_LOCK.test(name)
      }
      if (SUBQUERIES.has(inner[0]?.word)) this.statement(inner)
      else this.expressions(inner)
    }
  }

  /** The tables after FROM and JOIN. @param listAfter the position of another word that begins a list of tables */
  private references(tokens: readonly Token[], listAfter: number): readonly Reference[] {
    let isInList = false
    return tokens.flatMap((token, at) => {
      const word = isLabel(tokens, at) ? '' : token.word
      const begins = at === listAfter || (JOINS.has(word) && tokens[at - 1]?.word !== 'DISTINCT')
      isInList = begins || (isInList && !AFTER_TABLES.has(word))
      if (!begins && !(isInList && word === ',')) return []
      const inner = tokens[at + 1]?.inner
      if (inner !== undefined) return SUBQUERIES.has(inner[0]?.word) ? [] : this.references([token, ...inner], 0)
      const one = this.reference(tokens, at + 1)
      // With arguments it is a function.
      return one === undefined || tokens[one.end]?.inner !== undefined ? [] : [one]
    })
  }

  private reference(tokens: readonly Token[], from: number): Reference | undefined {
    let start = from
    if (this.dialect === 'mysql' && from === 1 && BEFORE_TABLE_IN_MYSQL.has(tokens[start]?.word)) start++
    while (BEFORE_TABLE.has(tokens[start]?.word)) start++
    if (!isName(tokens[start])) return undefined
    let end = start + 1
    while (tokens[end]?.word === '.' && isName(tokens[end + 1])) end += 2
    const last = tokens[end - 1]!
    const alias = tokens[tokens[end]?.word === 'AS' ? end + 1 : end]
    const parts = tokens.slice(start, end).map(({ text }) => text)
    const table = { name: unquoted(last), text: parts.join('') }
    return { table, names: [last, alias ?? last].map(lowered), tokens, end }
  }

  private write(target: Reference | undefined, operation: SqlWrite['operation']): void {
    this.writes.push({ name: '', text: '', ...target?.table, operation })
    if (target !== undefined) this.found?.push(target)
  }

  private read(source: Reference | undefined): void {
    if (source === undefined || this.queries.has(source.names[0]!)) return
    this.reads.push(source.table)
    this.found?.push(source)
  }
}

/** The places at which a statement names the tables that it reads or writes. */
export const referencesIn = (statement: readonly Token[], dialect: Dialect): readonly Reference[] =>
  new ParsedStatement(statement, dialect, []).found!

const MAX_CACHED_CHARACTERS = 2_000_000
const cache = new Map<string, readonly SqlStatement[]>()
let cachedCharacters = 0
/** Several parts of the harness ask about each statement, one after the other. */
let latest = { sql: '', dialect: 'postgres', statements: [] as readonly SqlStatement[] }

/** The statements of a text, without empty ones. */
export function classifySql(sql: string, dialect: Dialect): readonly SqlStatement[] {
  if (latest.sql === sql && latest.dialect === dialect) return latest.statements
  const normalized = normalizeSql(sql, dialect)
  const key = `${dialect} ${normalized}`
  let statements = cache.get(key)
  if (statements === undefined) {
    if (cachedCharacters > MAX_CACHED_CHARACTERS) {
      cache.clear()
      cachedCharacters = 0
    }
    statements = splitStatements(normalized, dialect).map(tokens => new ParsedStatement(tokens, dialect))
    cache.set(key, statements)
    cachedCharacters += key.length
  }
  latest = { sql, dialect, statements }
  return statements
}

const EMPTY: SqlStatement = new ParsedStatement([], 'postgres')

/** For a text with one statement. Without any, the verb is empty. */
export const classifyStatement = (sql: string, dialect: Dialect): SqlStatement => classifySql(sql, dialect)[0] ?? EMPTY

/** A guess, for a text whose database is not known: PostgreSQL has no backticks. */
export const dialectOf = (sql: string): Dialect => (normalizeSql(sql, 'postgres').includes('`') ? 'mysql' : 'postgres')

export function accessOf(sql: string, dialect = dialectOf(sql)): SqlAccess {
  const statements = classifySql(sql, dialect)
  const namesOf = (tables: readonly SqlTable[]): string[] => [...new Set(tables.map(({ name }) => name))]
  return {
    verb: (statements.find(({ writes }) => writes.length > 0) ?? statements[0] ?? EMPTY).verb,
    writes: namesOf(statements.flatMap(({ writes }) => writes)),
    reads: namesOf(statements.flatMap(({ reads }) => reads)),
    locks: statements.some(({ locks }) => locks),
  }
}
