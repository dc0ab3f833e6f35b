/** Reads the variables that a service gets from `.env` files, and registers their secrets for masking in all output. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { LimitError } from '../../base/files/input-limits.ts'
import { readWithin } from '../../base/files/read-file.ts'
import { isEnvFile, isExampleFile, isHarmless } from '../../base/secrets/env-file.ts'
import { decodeFile, decodeLeniently } from '../../base/files/file-text.ts'
import { TrialError } from '../../base/trial-error.ts'
import { assignmentsIn, readEnvFile, readingsOfEnvFile } from '../../formats/env-file.ts'
import type { VariableLookup } from '../../formats/interpolation.ts'
import { isRandom } from '../../base/secrets/secret-forms.ts'
import { addSecret } from '../../base/secrets/secrets.ts'
import type { ProgramDefinition } from '../definition/definition.ts'

type Variables = Readonly<Record<string, string>>
type Pair = readonly [name: string, value: string]

/** The files that services have read, which may be `.env` files. Most are data, so they are parsed on demand. */
const read = new Map<string, { readonly bytes: Buffer; names?: ReadonlySet<string>; isMasked?: true }>()

/** Returns each value as each known `.env` parser would read it. A service may use any of them, so all are masked. */
function readingsIn(file: string, text: string, earlier?: VariableLookup): readonly Pair[] {
  const readings = readingsOfEnvFile(file, text, earlier).flatMap(({ name, value }): Pair[] => {
    // A shell expands `$$` and the like to unknown values, so the parts between them are masked separately.
    const parts = value.split(/\$(?:[$\d]|\{[^{}]{0,200}\})/).filter(isRandom)
    return [value, ...(value.includes('://') ? [] : parts)].map(one => [name, one])
  })
  return [...new Map(readings.map(pair => [pair.join('='), pair])).values()]
}

export const readingsAt = (path: string): readonly Pair[] => readingsIn(path, envTextAt(path) ?? '')

/** @param readings of the env file at this path; by default all */
export function addSecretsOfEnvFile(path: string, readings = readingsAt(path)): void {
  const source = `file:${resolve(path)}` as const
  for (const [name, value] of readings) if (!isHarmless(name, value)) addSecret({ name, value, source })
}

/**
 * Reads a real file on behalf of a service.
 * @param setsVariables true if it is a `.env` file, whatever its name
 */
export function readForService(path: string, setsVariables = isEnvFile(path)): Buffer {
  const bytes = setsVariables ? readWithin('file-size', path) : readFileSync(path)
  const maySet = setsVariables || !/[/\\]node_modules[/\\]|\.[cm]?[jt]s(?:on)?$/.test(path)
  if (!maySet || isExampleFile(path) || (read.has(path) && !setsVariables)) return bytes
  // The bytes are copied, because the service may change its buffer.
  read.set(path, { bytes: Buffer.from(bytes) })
  if (setsVariables) addSecretsOfEnvFile(path, readingsIn(path, decodeLeniently(bytes)))
  return bytes
}

/**
 * Call this when the service assigns to `process.env`. If a file that it has read sets the variable, that file's
 * secrets are masked. This catches `.env` files with unusual names, and values that a library has expanded or
 * decrypted.
 */
export function noteVariable(name: string, value: string): void {
  for (const [path, file] of read) {
    // The second search finds the name in a UTF-16 file.
    if (!file.bytes.includes(name) && !file.bytes.includes(Buffer.from([...name].join('\0')))) continue
    file.names ??= new Set(assignmentsIn(decodeLeniently(file.bytes)).map(one => one.name))
    if (!file.names.has(name)) continue
    addSecretsOfEnvFile(path, [...(file.isMasked ? [] : readingsIn(path, decodeLeniently(file.bytes))), [name, value]])
    file.isMasked = true
  }
}

/** Masks the secrets of `.env` files that a definition passes on, as in `env: { KEY: process.env.KEY }`. */
export function noteGiven(values: readonly string[], folder: string): void {
  const isGiven = ([, value]: Pair): boolean => values.some(given => given.includes(value))
  for (const path of filesFor(folder)) addSecretsOfEnvFile(path, readingsAt(path).filter(isGiven))
}

/**
 * Returns the variables of a folder's `.env` files and masks their secrets, for a process whose reads are invisible.
 */
export function variablesOfFolder(folder: string): Variables {
  const names = namesIn(folder).filter(name => isEnvFile(name) && !isExampleFile(name))
  // The plain `.env` comes last, and wins.
  const paths = names.sort((a, b) => b.length - a.length).map(name => join(folder, name))
  for (const path of paths) addSecretsOfEnvFile(path)
  return Object.assign({}, ...paths.map(variablesAt)) as Variables
}

/**
 * Reads the `envFile` of a program. Its secrets are masked, also those that a later line or file overrides.
 * @param folder the folder of the file that holds the definition
 */
export function envFilesOfProgram({ envFile = [] }: Pick<ProgramDefinition, 'envFile'>, folder: string) {
  const variables = new Map<string, string>()
  const earlier: VariableLookup = name => variables.get(name)
  const files = [envFile].flat().map(file => {
    const path = resolve(folder, file)
    const bytes = envBytesAt(path)
    if (bytes === undefined) throw new TrialError('config', `cannot read the envFile ${file}`, 'check its permissions')
    const text = decodeFile(bytes, file)
    const own = readingsIn(file, text, earlier)
    const assigned = readEnvFile(file, text, earlier).map(({ name, value }): Pair => [name, value])
    for (const [name, value] of assigned) variables.set(name, value)
    addSecretsOfEnvFile(path, [...assigned, ...own])
    return { path, assigned, readings: own }
  })
  return { variables: Object.fromEntries(variables) as Variables, files }
}

export const variablesOfProgram = (program: Pick<ProgramDefinition, 'envFile'>, folder: string): Variables =>
  envFilesOfProgram(program, folder).variables

/** Lists the files that this process was given with `node --env-file`. */
export const flaggedEnvFiles = (): string[] =>
  [...process.execArgv.join('\0').matchAll(/--env-file(?:-if-exists)?[=\0]([^\0]+)/g)].map(([, path]) => path!)

function filesFor(folder: string): readonly string[] {
  const near = [folder, process.cwd()].flatMap(place => namesIn(place).map(name => join(place, name)))
  return [...near.filter(isEnvFile), ...flaggedEnvFiles()].filter(path => !isExampleFile(path))
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap(entry => (entry.isFIFO() ? [] : entry.name))
  } catch {
    return []
  }
}

/** @returns undefined if the file cannot be read */
export function variablesAt(path: string): Variables | undefined {
  const text = envTextAt(path)
  return text === undefined ? text : Object.fromEntries(readEnvFile(path, text).map(one => [one.name, one.value]))
}

export function envTextAt(path: string): string | undefined {
  const bytes = envBytesAt(path)
  return bytes && decodeLeniently(bytes)
}

export function envBytesAt(path: string): Buffer | undefined {
  try {
    return readWithin('file-size', path)
  } catch (error) {
    // Skipping the file would leave its secrets unmasked.
    if (error instanceof LimitError) throw error
    // The path may be a folder: Python's virtual environments are often named `.env`.
    return undefined
  }
}
