/** Parses a Dockerfile, from which `trial init` takes the start command and environment variables of a program. */
import { interpolate } from '../../../config/formats/interpolation.ts'
import { withPlainLines } from '../../../config/formats/read-text.ts'
import { shellWords } from '../../../config/formats/shell-words.ts'

export interface Instruction {
  /** The keyword in upper case, such as `CMD`. */
  readonly keyword: string
  /** The text after the keyword, with continuation lines joined. */
  readonly rest: string
  readonly line: number
}

export const isDockerfile = (file: string): boolean => /(?:^|\/)(?:Dockerfile[\w.-]*|[\w-]+\.Dockerfile)$/.test(file)

export function instructionsIn(text: string): readonly Instruction[] {
  const lines = withPlainLines(text).split('\n')
  const isSkipped = (at: number): boolean => ['', '#'].includes(lines[at]!.trim().charAt(0))
  const instructions: Instruction[] = []
  for (let at = 0; at < lines.length; at++) {
    if (isSkipped(at)) continue
    const line = at + 1
    let whole = lines[at]!.trim()
    while (whole.endsWith('\\') && ++at < lines.length)
      if (!isSkipped(at)) whole = whole.slice(0, -1) + lines[at]!.trimEnd()
    const [keyword = ''] = whole.split(/\s/, 1)
    instructions.push({ keyword: keyword.toUpperCase(), rest: whole.slice(keyword.length).trim(), line })
    // The lines of a here-document are not instructions, and are skipped.
    for (const [, end] of whole.matchAll(/\s<<-?["']?([A-Za-z_]\w*)/g))
      at = Math.max(
        at,
        lines.findIndex((one, index) => index > at && one.trim() === end),
      )
  }
  return instructions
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

/** Returns the words of the exec form, such as `["node", "main.js"]`, or undefined for the shell form. */
export function execWordsOf({ rest }: Instruction): readonly string[] | undefined {
  try {
    const words: unknown = JSON.parse(rest)
    return Array.isArray(words) ? words.map(String) : undefined
  } catch {
    return undefined
  }
}
