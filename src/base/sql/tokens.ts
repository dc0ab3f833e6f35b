/** The lexical rules of the SQL dialects: what is a comment, a value or a name, and where a statement ends. */

export type Dialect = 'postgres' | 'mysql' | 'sqlite'

export interface Token {
  /** As it is written; `?` for a value, and `(` for a pair of parentheses. */
  readonly text: string
  /** The text in capitals. A quoted name keeps its quotes, so it never equals a keyword. */
  readonly word: string
  /** The tokens between the parentheses. */
  readonly inner?: readonly Token[]
}

const LETTER = String.raw`[\w$\u0080-\uffff]`
// A text may be cut off, so its end closes any quote.
const quoted = (mark: string): string => `(?:${mark}[^${mark}]*(?:${mark}|$))+`
const escaped = (mark: string): string => String.raw`(?:${mark}[^${mark}\\]*(?:\\[^]?[^${mark}\\]*)*(?:${mark}|$))+`

function lexer(names: string, strings: string, comments: string) {
  const number = String.raw`(?<!${LETTER})\d+(?!${LETTER})`
  return {
    noCode: new RegExp(String.raw`(${names})|(${strings}|${number})|${comments}|/\*`, 'g'),
    tokens: new RegExp(String.raw`${names}|${LETTER}+|\S`, 'g'),
  }
}

const LEXERS = {
  postgres: lexer(
    quoted('"'),
    String.raw`(?<!${LETTER})(?:[eE]${escaped("'")}|(\$(?!\d)[\w\u0080-\uffff]*\$)[^]*?(?:\3|$))|${quoted("'")}`,
    '--.*',
  ),
  // MySQL runs the code within `/*! ... */`.
  mysql: lexer(`${quoted('`')}|${escaped('"')}`, escaped("'"), String.raw`(?:--(?!\S)|#).*|/\*M?!\d*|\*/(?!\*)`),
  sqlite: lexer(String.raw`${quoted('"')}|${quoted('`')}|\[[^\]]*\]`, quoted("'"), '--.*'),
}

function endOfComment(sql: string, from: number, mayNest: boolean): number {
  const marks = mayNest ? /\/\*|\*\//g : /\*\//g
  marks.lastIndex = from
  for (let depth = 1; depth > 0;) {
    const mark = marks.exec(sql)
    if (mark === null) return sql.length
    depth += mark[0] === '/*' ? 1 : -1
  }
  return marks.lastIndex
}

/**
 * The text without comments, and with `?` for each value. It is the same for each run of a statement.
 * @param inPlaceOf gives another text for a value
 */
export function normalizeSql(sql: string, dialect: Dialect, inPlaceOf?: (value: string) => string): string {
  const { noCode } = LEXERS[dialect]
  let text = ''
  let from = 0
  for (let found; (found = noCode.exec(sql)) !== null;) {
    if (found[1] !== undefined) continue
    if (found[0] === '/*') noCode.lastIndex = endOfComment(sql, noCode.lastIndex, dialect === 'postgres')
    text += sql.slice(from, found.index) + (found[2] === undefined ? ' ' : (inPlaceOf?.(found[2]) ?? '?'))
    from = noCode.lastIndex
  }
  return text + sql.slice(from)
}

/** Deeper parentheses are skipped, so that no text can overflow the stack of a reader. */
const MAX_DEPTH = 200

function tokensOf(normalized: string, dialect: Dialect): readonly Token[] {
  const open: Token[][] = [[]]
  for (const text of normalized.match(LEXERS[dialect].tokens) ?? []) {
    if (text === '(') {
      const inner: Token[] = []
      if (open.length < MAX_DEPTH) open.at(-1)!.push({ text, word: text, inner })
      open.push(inner)
    } else if (text !== ')') open.at(-1)!.push({ text, word: text.toUpperCase() })
    else if (open.length > 1) open.pop()
  }
  return open[0]!
}

/** `END IF` and the like close blocks whose start is not counted. */
const UNCOUNTED: ReadonlySet<string | undefined> = new Set(['IF', 'LOOP', 'WHILE', 'REPEAT', 'FOR'])

/** The tokens of each statement in a result of `normalizeSql`. The body of a routine has semicolons of its own. */
export function splitStatements(normalized: string, dialect: Dialect): readonly (readonly Token[])[] {
  const tokens = tokensOf(normalized, dialect)
  const statements: (readonly Token[])[] = []
  let from = 0
  let depth = 0
  for (const [at, { word }] of tokens.entries()) {
    if (word === ';' && depth <= 0) {
      statements.push(tokens.slice(from, at))
      from = at + 1
      depth = 0
    } else if (tokens[from]!.word === 'CREATE' || tokens[from + 2]?.word === 'ATOMIC') {
      if (word === 'BEGIN' || (word === 'CASE' && tokens[at - 1]?.word !== 'END')) depth++
      if (word === 'END' && !UNCOUNTED.has(tokens[at + 1]?.word)) depth--
    }
  }
  return [...statements, tokens.slice(from)].filter(({ length }) => length > 0)
}

export const isName = (token: Token | undefined): boolean => /^[\w"`\u0080-\uffff]|^\[./.test(token?.text ?? '')

export const unquoted = ({ text }: Token): string =>
  /^["`[]/.test(text) ? text.slice(1, -1).replaceAll(text.at(-1)!.repeat(2), text.at(-1)!) : text
