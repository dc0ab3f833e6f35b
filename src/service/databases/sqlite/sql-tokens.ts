/** Finds the parameters of an SQLite statement in its text, because the WebAssembly build has no function for that. */

const SKIPPED = String.raw`--[^\n]*|/\*[\s\S]*?(?:\*/|$)`
const QUOTED = String.raw`'[^']*'|"[^"]*"|\x60[^\x60]*\x60|\[[^\]]*\]`
const NAME = String.raw`[\w$\u0080-\uffff]+`
/** Matches one token. The capture group is set if the token is a parameter. */
const TOKENS = new RegExp(String.raw`${SKIPPED}|${QUOTED}|(\?\d*|[:@$]${NAME})|${NAME}`, 'g')
const COMMENTS = new RegExp(SKIPPED, 'g')

/** True if the text holds no statement. */
export const isBlank = (sql: string): boolean => /^[\s;]*$/.test(sql.replace(COMMENTS, ''))

/** Calls `replace` for each parameter, with its position from 0 on. @returns the new text, and the names */
export function withParameters(sql: string, replace: (position: number) => string) {
  const names: (string | null)[] = []
  const text = sql.replace(TOKENS, (token, parameter: string | undefined) => {
    if (parameter === undefined) return token
    if (parameter === '?') return replace(names.push(null) - 1)
    const known = parameter.startsWith('?') ? Number(parameter.slice(1)) - 1 : names.indexOf(parameter)
    const position = known < 0 ? names.length : known
    while (names.length <= position) names.push(null)
    names[position] ??= parameter
    return replace(position)
  })
  return { text, names }
}
