/**
 * Splits a file of SQL as psql does (psqlscan.l): into statements, meta-commands and the rows of `COPY ... FROM stdin`.
 * A backslash or a semicolon means nothing within a string, a quoted name, a comment or a row.
 */

export interface Statement {
  /** With white space and comments, so that they add up to its text. */
  readonly tokens: readonly string[]
  /** What a `COPY ... FROM stdin` reads; null: the file ends before the end of the rows. */
  readonly rows?: string | null
}

export interface MetaCommand {
  /** Without the backslash. */
  readonly command: string
  /** With the backslash and the arguments. */
  readonly line: string
  /** The unfinished statement before it, if the command sends that, as `\gexec` does. */
  readonly tokens: readonly string[]
}

const TOKEN = new RegExp(
  [
    /\s+|--[^\r\n]*|\/\*/,
    /e'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'/,
    /(?:'[^']*')+|(?:"[^"]*")+/,
    /(\$(?:[a-z_\x80-\uffff][\w\x80-\uffff]*)?\$)[^]*?\1/,
    /[\w\x80-\uffff][\w$\x80-\uffff]*/,
    /\\[^\r\n]*|[^]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'iy',
)

export const isBlank = (token: string): boolean => /^(?:\s|--|\/\*)/.test(token)

/** The tokens in lower case and without comments, with one space between them. */
export const outlineOf = (tokens: readonly string[]): string =>
  tokens
    .filter(token => !isBlank(token))
    .join(' ')
    .toLowerCase()

export function* splitScript(text: string): Generator<Statement | MetaCommand> {
  let tokens: string[] = []
  for (let at = 0; at < text.length;) {
    const token = tokenAt(text, at)
    at += token.length
    if (token.startsWith('\\')) {
      const command = /^\\([^\s;]*)/.exec(token)![1]!
      yield { command, line: token, tokens: command.startsWith('g') ? tokens.splice(0) : [] }
      continue
    }
    tokens.push(token)
    if (token !== ';') continue
    if (readsRows(tokens)) {
      const { rows, end } = rowsAfter(text, at)
      yield { tokens, rows }
      at = end
    } else yield { tokens }
    tokens = []
  }
  yield readsRows(tokens) ? { tokens, rows: null } : { tokens }
}

const readsRows = (tokens: readonly string[]): boolean => /^copy [^(].* from stdin\b/s.test(outlineOf(tokens))

function tokenAt(text: string, at: number): string {
  TOKEN.lastIndex = at
  const [token] = TOKEN.exec(text)!
  if (token !== '/*') return token
  // Comments nest.
  let depth = 0
  for (const { 0: mark, index } of text.slice(at).matchAll(/\/\*|\*\//g))
    if ((depth += mark === '/*' ? 1 : -1) === 0) return text.slice(at, at + index + 2)
  return text.slice(at)
}

/** Rows begin on the line after their statement, and end at a line with only `\.`. */
function rowsAfter(text: string, at: number): { readonly rows: string | null; readonly end: number } {
  const marker = /\n\\\.(?=\r?\n|\r?$)/g
  marker.lastIndex = at
  const found = marker.exec(text)
  if (found === null) return { rows: null, end: text.length }
  return { rows: text.slice(text.indexOf('\n', at) + 1, found.index + 1), end: marker.lastIndex }
}
