/** Extracts the lines of the user's source code around each location that a run refers to, for the HTML report. */
import { showInvisible } from '../src/base/text/plain-text.ts'
import { masked } from '../src/base/secrets/secrets.ts'
import { type CodeExcerpts, placeOf } from './page/code-frame.ts'

/** The mistake is often in the handler around a call, and not on its line. */
const CONTEXT = 12
const MAX_PLACES = 200
const MAX_LINE = 200

/** A literal after a name such as `password`, `apiKey` or `CLIENT_SECRET`, also as the default of a variable. */
const CREDENTIAL =
  /((?:passw(?:or)?d|passphrase|\bpass|pwd|secret|token|credentials?|authorization|(?:api|access|private|secret)[_-]?key)\w*['"\]]*(?:\s*:\s*string)?\s*(?:[:=]|\?\?|\|\|)\s*)(['"`])(?:\\.|(?!\2).)+\2/gi
const PASSWORD_IN_URL = /(:\/\/[^\s:/@'"`]*:)(?!\$\{)[^\s'"`]+@/g

/**
 * `sources` are locations such as `src/main.ts:26`, with the most important first. `read` returns the text of a file,
 * or undefined if it is not available.
 */
export function codeExcerpts(sources: Iterable<string>, read: (file: string) => string | undefined): CodeExcerpts {
  const files = new Map<string, readonly string[]>()
  const excerpts = new Map<string, Record<number, string>>()
  for (const source of [...new Set(sources)].slice(0, MAX_PLACES)) {
    const { file, line } = placeOf(source)
    if (!files.has(file)) files.set(file, read(file)?.trimEnd().split(/\r?\n/) ?? [])
    const lines = files.get(file)!
    if (lines[line - 1] === undefined) continue
    const excerpt = excerpts.get(file) ?? {}
    excerpts.set(file, excerpt)
    for (let near = Math.max(1, line - CONTEXT); near <= Math.min(lines.length, line + CONTEXT); near++)
      excerpt[near] ??= shownLine(lines[near - 1]!)
  }
  return Object.fromEntries(excerpts)
}

/** Also hides hard-coded credentials, because `masked` knows only those from the environment. */
function shownLine(line: string): string {
  const safe = masked(line.slice(0, MAX_LINE * 10))
    .replace(CREDENTIAL, '$1$2***$2')
    .replace(PASSWORD_IN_URL, '$1***@')
  const text = showInvisible(safe.replaceAll('\t', '  ').trimEnd())
  return text.length > MAX_LINE ? `${text.slice(0, MAX_LINE).replace(/\p{Surrogate}$/u, '')}…` : text
}
