/** Parses a Dockerfile, from which `trial init` takes the start command and environment variables of a program. */
import { createRequire } from 'node:module'
import type * as DockerfileAst from 'dockerfile-ast'
import { interpolate } from '../../formats/interpolation.ts'
import { shellWords } from '../../formats/shell-words.ts'

export interface Instruction {
  /** The keyword in upper case, such as `CMD`. */
  readonly keyword: string
  /** The text after the keyword and its flags, with continuation lines joined. */
  readonly rest: string
  readonly line: number
}

export const isDockerfile = (file: string): boolean => /(?:^|\/)(?:Dockerfile[\w.-]*|[\w-]+\.Dockerfile)$/.test(file)

/** The parser reads no further after `<<` within quotes, or after `<<EOF>file`, which both are rare. */
export function instructionsIn(text: string): readonly Instruction[] {
  // The parser takes 30 ms to load, and many projects have no Dockerfile.
  const { DockerfileParser } = createRequire(import.meta.url)('dockerfile-ast') as typeof DockerfileAst
  return DockerfileParser.parse(text)
    .getInstructions()
    .map(one => ({
      keyword: one.getKeyword(),
      rest: one.getArgumentsContent() ?? '',
      line: one.getRange().start.line + 1,
    }))
}

/** Returns the variables that `ENV` sets, with references to earlier `ARG` and `ENV` values filled in. */
export function dockerVariablesIn(file: string, text: string) {
  const known = new Map<string, string>()
  return instructionsIn(text).flatMap(({ keyword, rest, line }) => {
    if (keyword !== 'ENV' && keyword !== 'ARG') return []
    // After a backslash or in single quotes, `$` is literal, so it is escaped as `$$` for `interpolate`.
    const escaped = rest.replace(/\\.|'[^']*'|"(?:\\.|[^"\\])*"/g, part =>
      part.replace(part.startsWith("'") ? /\$/g : /\\\$/g, () => '$$'),
    )
    const [first = '', ...others] = shellWords(escaped)
    // The older form is `ENV NAME the value`.
    const pairs = first.includes('=') ? [first, ...others] : others.length > 0 ? [`${first}=${others.join(' ')}`] : []
    const variables = pairs.map(pair => {
      const [name = '', ...value] = pair.split('=')
      return {
        name,
        line,
        value: interpolate(value.join('='), other => known.get(other), { file, line }, 'lenient-compose'),
      }
    })
    for (const { name, value } of variables) known.set(name, value)
    return keyword === 'ENV' ? variables : []
  })
}

/**
 * Returns the words of the exec form, such as `["node", "main.js"]`, or undefined for the shell form. The parser's
 * `getJSONStrings` is not used, because it loses the space in `"echo \"a\""`.
 */
export function execWordsOf({ rest }: Instruction): readonly string[] | undefined {
  try {
    const words: unknown = JSON.parse(rest)
    return Array.isArray(words) ? words.map(String) : undefined
  } catch {
    return undefined
  }
}
