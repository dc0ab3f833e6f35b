/** Reads source code of several languages as text. What it finds are hints: a run without faults decides. */
import type { Project } from '../project.ts'

const STRINGS = String.raw`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`
const SLASHED = new RegExp(String.raw`("""[^]*?"""|${STRINGS}|\x60[^\x60]*\x60)|\/\/.*|\/\*[^]*?\*\/`, 'g')
const HASHED = new RegExp(String.raw`("""[^]*?"""|'''[^]*?'''|${STRINGS})|#.*`, 'g')
const TOKENS = new RegExp(String.raw`${STRINGS}|\x60[^\x60]*\x60|[-=]>|[^]`, 'gy')

/** The text of a file without its comments. */
export const codeOf = (project: Project, file: string): string =>
  (project.text(file) ?? '')
    .replaceAll('\r', '')
    .replace(/\.(?:[cm]?[jt]s|go|java|kt)$/.test(file) ? SLASHED : HASHED, '$1')

export const codeIn = (project: Project, files: readonly string[]): string =>
  files.map(file => codeOf(project, file)).join('\n')

/** What stands between the bracket at `start` and the one that closes it. */
export function enclosed(code: string, start: number): string {
  const tokens = new RegExp(TOKENS)
  tokens.lastIndex = start
  for (let depth = 0, token; (token = tokens.exec(code)) !== null;) {
    if ('([{'.includes(token[0])) depth++
    else if (')]}'.includes(token[0]) && --depth === 0) return code.slice(start + 1, token.index)
  }
  return code.slice(start + 1)
}

/** The parts between those separators that stand outside all brackets and strings. */
export function partsOf(code: string, separators = ',', [opening, closing] = ['([{<', ')]}>']): readonly string[] {
  const parts = ['']
  let depth = 0
  for (const [token] of code.matchAll(TOKENS)) {
    if (opening.includes(token)) depth++
    else if (closing.includes(token)) depth = Math.max(0, depth - 1)
    if (depth === 0 && separators.includes(token)) parts.push('')
    else parts[parts.length - 1] += token
  }
  return parts.map(part => part.trim()).filter(Boolean)
}

/** The arguments of each call that a pattern finds. The pattern ends with the opening bracket. */
export const callsOf = (code: string, pattern: RegExp) =>
  [...code.matchAll(pattern)].map(match => {
    const start = match.index + match[0].length
    const inside = enclosed(code, start - 1)
    return { match, inside, args: partsOf(inside, ',', ['([{', ')]}']), end: start + inside.length + 1 }
  })

/** The text of a literal string, number or boolean. */
export const literalOf = (code = ''): string | undefined =>
  /^(?:b?(["'`])((?:(?!\1)[^\n])*)\1|(-?\d+|[tT]rue|[fF]alse))$/
    .exec(code.trim())
    ?.slice(2)
    .find(one => one !== undefined)

/** A literal, or the literal that the source gives to a name such as `Topics.ORDERS`. */
export function constantOf(expression: string | undefined, source: string): string | undefined {
  const name = /^(?:\w+\.)*([A-Za-z_]\w*)(?:\.value)?$/.exec(expression?.trim().replace(/\.value$/, '') ?? '')?.[1]
  if (literalOf(expression) !== undefined || name === undefined) return literalOf(expression)
  return literalOf(new RegExp(String.raw`\b${name}\b[\w :]*=\s*(${STRINGS}|\d+)\s*[;\n]`).exec(source)?.[1])
}

/** `orderId`, `order_id` and `ORDER-ID` give `order` and `id`. */
export const wordsIn = (name: string): readonly string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []).map(word => word.toLowerCase())
