/** Values of environment variables, as the files of a project give them: `.env`, examples of it, and Docker's files. */
import { posix } from 'node:path'
import type { SettingValue } from '../base/credentials.ts'
import { isEnvFile, isExampleFile } from '../base/env-file.ts'
import { isBelow, type Place, type Project } from './project.ts'

export interface GivenValue extends Place {
  readonly value: string
  /** It is from a `.env` that is no example. */
  readonly isPrivate: boolean
}

const COMPOSE = /(?:^|\/)(?:docker-)?compose[\w.-]*\.ya?ml$/
/** What examples have where the reader is to put something. */
const NO_VALUE = /^(?:<.*>|\{\{.*\}\}|\$[A-Z_]+|\.{3}|\*+|)$/
const DOCKERFILE = /(?:^|\/)(?:Dockerfile[\w.-]*|[\w-]+\.Dockerfile)$/

/** The nearest file wins, then a file in use before an example, then files of Docker; those for tests come last. */
function rankOf(file: string): number {
  const kind = isEnvFile(file) ? (isExampleFile(file) ? 2 : file.endsWith('.env') ? 0 : 1) : COMPOSE.test(file) ? 3 : 4
  return (/test|e2e|\bci\b/.test(posix.basename(file)) ? 100 : 0) + kind - 10 * ownerOf(file).split('/').length
}

/** The folder for which a file is, with a slash at its end. */
const ownerOf = (file: string): string =>
  file.replace(/(?<=^|\/)(?:(?:envs?|configs?|\.?docker|deploy|infra)\/)*[^/]*$/, '')

export class Variables {
  private readonly given = new Map<string, GivenValue[]>()

  /** @param folder of the program; files beside it and in the folders above count */
  constructor(project: Project, folder: string) {
    const files = project.files
      .filter(file => isEnvFile(file) || COMPOSE.test(file) || DOCKERFILE.test(file))
      .filter(file => isBelow(ownerOf(file).slice(0, -1), folder))
    const name = folder.split('/').findLast(part => part !== 'src') ?? ''
    for (const file of files.sort((a, b) => rankOf(a) - rankOf(b))) {
      const read = isEnvFile(file) ? dotenvLine : COMPOSE.test(file) ? composeLine : dockerLine
      const isPrivate = isEnvFile(file) && !isExampleFile(file)
      for (const { text, line } of linesOf(project.text(file) ?? '', COMPOSE.test(file) ? name : '')) {
        const [variable, value = ''] = read(text) ?? []
        if (variable !== undefined) this.add(variable, { value, isPrivate, file, line })
      }
    }
  }

  get names(): readonly string[] {
    return [...this.given.keys()]
  }

  get all(): readonly SettingValue[] {
    return this.names.flatMap(name => this.values(name).map(({ value, isPrivate }) => ({ name, value, isPrivate })))
  }

  /** The first one counts. */
  values(name: string): readonly GivenValue[] {
    return this.given.get(name) ?? []
  }

  private add(name: string, given: GivenValue): void {
    let { isPrivate } = given
    const value = given.value.replace(
      /\$\{(\w+)(?::?([-?])([^}]*))?\}/g,
      (_, other: string, sign, fallback: string) => {
        const [known] = this.values(other)
        isPrivate ||= known?.isPrivate === true
        return known?.value ?? (sign === '-' ? fallback : '')
      },
    )
    if (!NO_VALUE.test(value)) this.given.set(name, [...this.values(name), { ...given, value, isPrivate }])
  }
}

/** @param service in a compose file, the lines of the container with this name come first */
function linesOf(content: string, service: string): readonly { readonly text: string; readonly line: number }[] {
  let isOwn = false
  const lines = content.split(/\r\n?|\n/).map((text, index) => {
    const container = /^ {2}([\w.-]+):\s*$/.exec(text)?.[1]
    if (container !== undefined) isOwn = service !== '' && container.includes(service)
    return { text, line: index + 1, isOwn }
  })
  return lines.sort((a, b) => Number(b.isOwn) - Number(a.isOwn))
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

/** `KEY: value`, `- KEY=value` or `- "KEY=value"` */
const composeLine: Line = text => {
  const match = /^\s*([A-Z][A-Z\d_]*)\s*(?:=|:\s)(.*)$/.exec(unquoted(text.replace(/^\s*-\s*/, '')))
  return match === null ? undefined : [match[1]!, unquoted(match[2]!)]
}

const dockerLine: Line = text => {
  const match = /^\s*ENV\s+([A-Za-z_]\w*)(?:=|\s+)(.*)$/i.exec(text)
  return match === null ? undefined : [match[1]!, unquoted(match[2]!)]
}
