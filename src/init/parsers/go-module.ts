/**
 * Parses `go.mod` by the grammar in the Go Modules Reference, to give `trial init` a module's path and dependencies.
 */
import { stringValue } from './code/syntax.ts'

export interface GoModule {
  readonly path: string
  /** The required modules. An indirect module is imported only by other dependencies. */
  readonly requires: readonly { readonly path: string; readonly isIndirect: boolean }[]
}

/** A comment, a string, a parenthesis or an identifier. No token spans lines. */
const TOKEN = /\/\/.*|"(?:[^"\\]|\\.)*"|`[^`]*`|[()]|(?:(?!\/\/)[^\s()])+/g

export function goModuleIn(text: string): GoModule {
  let path = ''
  let block = undefined as string | undefined
  const requires: GoModule['requires'][number][] = []
  for (const line of text.split('\n')) {
    const tokens: string[] = line.match(TOKEN) ?? []
    const comment = tokens.at(-1)?.startsWith('//') ? tokens.pop()!.slice(2) : ''
    const words = tokens.map(token => ('"`'.includes(token[0]!) ? stringValue(token) : token))
    const [verb, first] = block === undefined ? words : [block, ...words]
    if (words.at(-1) === '(') block = verb
    else if (words.at(-1) === ')') block = undefined
    else if (verb === 'module') path = first ?? path
    else if (verb === 'require' && first !== undefined)
      requires.push({ path: first, isIndirect: comment.split(';')[0]!.trim() === 'indirect' })
  }
  return { path, requires }
}
