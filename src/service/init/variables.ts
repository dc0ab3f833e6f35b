/** Values of environment variables, as the files of a project give them: `.env`, examples of it, and Docker's files. */
import { posix } from 'node:path'
import { isEnvFile, isExampleFile } from '../../base/env-file.ts'
import type { Place, Project } from './project.ts'
import type { KnownText } from './values.ts'

export interface GivenValue extends Place {
  readonly value: string
  /** It is from a `.env` that is no example. */
  readonly isPrivate: boolean
}

const COMPOSE = /(?:^|\/)(?:docker-)?compose[\w.-]*\.ya?ml$/
const DOCKERFILE = /(?:^|\/)(?:Dockerfile[\w.-]*|[\w-]+\.Dockerfile)$/

/** The nearest file wins, then a file in use before an example, then files of Docker. */
function rankOf(file: string): number {
  const kind = isEnvFile(file) ? (isExampleFile(file) ? 2 : file.endsWith('.env') ? 0 : 1) : COMPOSE.test(file) ? 3 : 4
  return kind - 10 * file.split('/').length
}

export class Variables {
  private readonly given = new Map<string, GivenValue[]>()
  private readonly defaults = new Map<string, readonly KnownText[]>()

  /** @param folder of the package; files beside it and in the folders above count */
  constructor(project: Project, folder: string) {
    const files = project.files
      .filter(file => isEnvFile(file) || COMPOSE.test(file) || DOCKERFILE.test(file))
      .filter(file => `${folder}/`.startsWith(`${posix.dirname(file)}/`) || posix.dirname(file) === '.')
    for (const file of files.sort((a, b) => rankOf(a) - rankOf(b))) {
      const read = isEnvFile(file) ? dotenvLine : COMPOSE.test(file) ? composeLine : dockerLine
      const content = project.text(file) ?? ''
      const isPrivate = isEnvFile(file) && !isExampleFile(file)
      content.split(/\r\n?|\n/).forEach((text, index) => {
        const [name, value] = read(text) ?? []
        if (name !== undefined && value !== undefined && value !== '')
          this.given.set(name, [...this.values(name), { value, isPrivate, file, line: index + 1 }])
      })
    }
  }

  /** What files say, not the default in the code. The first one counts. */
  values(name: string): readonly GivenValue[] {
    return this.given.get(name) ?? []
  }

  texts(name: string): readonly KnownText[] {
    const given = this.values(name)[0]?.value
    if (given !== undefined) return [{ text: given, variable: name }]
    return (this.defaults.get(name) ?? []).map(known => ({ ...known, variable: name }))
  }

  /** Takes a default that the code has for a variable. */
  suggest(name: string, texts: readonly KnownText[]): void {
    if (texts.length > 0 && !this.defaults.has(name)) this.defaults.set(name, texts)
  }
}

/** Takes off quotes, or a comment after the value. */
function unquoted(value: string): string {
  const quoted = /^(["'`])(.*)\1\s*(?:#.*)?$/.exec(value.trim())
  return quoted === null ? value.replace(/\s+#.*$/, '').trim() : quoted[2]!
}

type Line = (text: string) => readonly [string, string] | undefined

const dotenvLine: Line = text => {
  const match = /^\s*(?:export\s+)?([A-Za-z_][\w.]*)\s*=(.*)$/.exec(text)
  return match === null ? undefined : [match[1]!, unquoted(match[2]!)]
}

/** `KEY: value` or `- KEY=value`; `${KEY:-value}` gives the value. */
const composeLine: Line = text => {
  const match = /^\s*(?:-\s*)?["']?([A-Z][A-Z\d_]*)["']?\s*(?:=|:\s)(.*)$/.exec(text)
  if (match === null) return undefined
  const value = unquoted(match[2]!.replace(/["']$/, end => (/["']/.test(match[2]![0] ?? '') ? end : '')))
  return [match[1]!, value.replace(/\$\{\w+(?::?-([^}]*))?\}/g, (_, fallback?: string) => fallback ?? '')]
}

const dockerLine: Line = text => {
  const match = /^\s*ENV\s+([A-Za-z_]\w*)(?:=|\s+)(.*)$/i.exec(text)
  return match === null ? undefined : [match[1]!, unquoted(match[2]!)]
}
