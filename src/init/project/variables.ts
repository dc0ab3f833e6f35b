/**
 * Collects the values that a project's files give to environment variables, for `trial init`. It reads `.env` files,
 * examples such as `.env.example`, Compose files and Dockerfiles.
 */
import { posix } from 'node:path'
import type { SettingValue } from '../../base/secrets/credentials.ts'
import { isEnvFile, isExampleFile } from '../../base/secrets/env-file.ts'
import type { ComposeService } from '../../formats/compose-services.ts'
import { readEnvFile, readingsOfEnvFile } from '../../formats/env-file.ts'
import type { VariableLookup } from '../../formats/interpolation.ts'
import { composeServicesOf, isComposeFile } from '../parsers/compose.ts'
import { dockerVariablesIn, isDockerfile } from '../parsers/dockerfile.ts'
import { unlessRefused } from '../parsers/refused.ts'
import { isBelow, type Place, type Project } from './project.ts'

export interface GivenValue extends Place {
  readonly value: string
  /** True if the value comes from, or is built from, a real `.env` file rather than an example. */
  readonly isPrivate: boolean
}

interface Found extends GivenValue {
  readonly name: string
}

/** Matches the blanks that examples leave for the reader to fill in, such as `<your key>`. */
const NO_VALUE = /^(?:<.*>|\{\{.*\}\}|\$[A-Z_]+|\$\{[^{}]*\}|\.{3}|\*+|)$/

/**
 * Ranks a file, and the lowest rank wins. Nearer files come first. In one folder, real env files precede examples, and
 * Docker's files follow. Files for tests come last.
 */
function rankOf(file: string): number {
  const kind = isEnvFile(file)
    ? isExampleFile(file)
      ? 2
      : file.endsWith('.env')
        ? 0
        : 1
    : isComposeFile(file)
      ? file.includes('.override.')
        ? 3
        : 4
      : 5
  return (/test|e2e|\bci\b/.test(posix.basename(file)) ? 100 : 0) + kind - 10 * ownerOf(file).split('/').length
}

/** Returns the folder to which a file applies, with a final slash. A file in `app/config/` applies to `app/`. */
const ownerOf = (file: string): string =>
  file.replace(/(?<=^|\/)(?:(?:envs?|configs?|\.?docker|deploy|infra)\/)*[^/]*$/, '')

export class Variables {
  private readonly given = new Map<string, GivenValue[]>()
  /** The values that other parsers would read from the private env files. They are never used, only masked. */
  private readonly readings: SettingValue[][] = []

  /** @param folder the program's folder; files in it and in the folders above it count */
  constructor(project: Project, folder: string) {
    const files = project.files
      .filter(file => isEnvFile(file) || isComposeFile(file) || isDockerfile(file))
      .filter(file => isBelow(ownerOf(file).slice(0, -1), folder))
    for (const file of files.sort((a, b) => rankOf(a) - rankOf(b)))
      if (isComposeFile(file)) unlessRefused(() => this.readCompose(project, file, folder))
      else if (isEnvFile(file)) this.readEnvFile(project, file)
      else
        for (const one of dockerVariablesIn(file, project.text(file) ?? ''))
          this.add({ ...one, file, isPrivate: false })
  }

  get names(): readonly string[] {
    return [...this.given.keys()]
  }

  get all(): readonly SettingValue[] {
    const given = this.names.map(name => this.values(name).map(({ value, isPrivate }) => ({ name, value, isPrivate })))
    return [...given, ...this.readings].flat()
  }

  /** Returns all values of a variable. The first value takes precedence. */
  values(name: string): readonly GivenValue[] {
    return this.given.get(name) ?? []
  }

  private readEnvFile(project: Project, file: string): void {
    const text = project.text(file) ?? ''
    const known: VariableLookup = name => this.values(name)[0]?.value
    const open: VariableLookup = name => (this.values(name)[0]?.isPrivate === true ? undefined : known(name))
    // A value of an example is private if it depends on a private one.
    const withoutPrivate = isExampleFile(file) ? readEnvFile(file, text, open) : []
    const all = readEnvFile(file, text, known).map((one, at) => ({
      ...one,
      file,
      isPrivate: one.value !== withoutPrivate[at]?.value,
    }))
    const readings = isExampleFile(file) ? [] : readingsOfEnvFile(file, text, known)
    const used = new Set(all.map(({ value }) => value))
    const others = readings.filter(({ value }) => !used.has(value) && !NO_VALUE.test(value))
    this.readings.push(others.map(one => ({ ...one, isPrivate: true })))
    // The last assignment to a name counts, but an earlier one may hold a secret, too.
    for (const given of [...new Map(all.map(one => [one.name, one])).values(), ...all]) this.add(given)
  }

  /** Reads a Compose file. The container that is built from `folder`, or is named after it, takes precedence. */
  private readCompose(project: Project, file: string, folder: string): void {
    const name = folder.split('/').findLast(part => part !== 'src') ?? ''
    const distance = ({ name: own, build }: ComposeService): number => {
      const home = build && posix.dirname(build.dockerfile)
      return [
        home !== undefined && home !== '.' && isBelow(home, folder),
        name !== '' && own.includes(name),
        build !== undefined,
        true,
      ].indexOf(true)
    }
    let lookup: VariableLookup = other => this.values(other)[0]?.value
    const services = composeServicesOf(project, [file], other => lookup(other))
    for (const { variables } of services.toSorted((a, b) => distance(a) - distance(b)))
      for (const [variable, { place, text }] of variables) {
        const { value, isPrivate } = this.filled(tracking => ((lookup = tracking), text()))
        const isInEnvFile = !isComposeFile(place.file) && !isExampleFile(place.file)
        this.add({
          name: variable,
          value,
          isPrivate: isPrivate || isInEnvFile,
          file: place.file,
          line: place.line ?? 1,
        })
      }
  }

  /** Interpolates a value. The result is private if any variable that is filled in is private. */
  private filled(fill: (lookup: VariableLookup) => string) {
    let isPrivate = false
    const value = fill(name => {
      const known = this.values(name)[0]
      isPrivate ||= known?.isPrivate === true
      return known?.value
    })
    return { value, isPrivate }
  }

  private add({ name, ...given }: Found): void {
    const isKnown = this.values(name).some(({ file, line }) => file === given.file && line === given.line)
    if (!isKnown && !NO_VALUE.test(given.value)) this.given.set(name, [...this.values(name), given])
  }
}
