/** Finds the variables that a service gets from env files, and has output mask the confidential ones. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { LimitError } from '../base/input-limits.ts'
import { readWithin } from '../base/read-file.ts'
import { isEnvFile, isExampleFile, isHarmless } from '../base/secrets/env-file.ts'
import { decodeLeniently } from '../base/file-text.ts'
import { TrialError } from '../base/trial-error.ts'
import { assignmentsIn, readEnvFile, readingsOfEnvFile } from '../formats/env-file.ts'
import type { VariableLookup } from '../formats/interpolation.ts'
import { isRandom } from '../base/secrets/secret-forms.ts'
import { addSecret } from '../base/secrets/secrets.ts'
import { declaredCredentialsIn } from '../base/secrets/credentials.ts'
import type { ProgramDefinition } from './definition/definition.ts'

type Variables = Readonly<Record<string, string>>
type Pair = readonly [name: string, value: string]

/** The files that services have read, which may be `.env` files. Most are data, so they are parsed on demand. */
const read = new Map<string, { readonly bytes: Buffer; names?: ReadonlySet<string>; isMasked?: true }>()

/** A service or its scripts may load the file with any tool, so the reading of each tool must be masked. */
function readingsIn(file: string, text: string, earlier?: VariableLookup): readonly Pair[] {
  const readings = readingsOfEnvFile(file, text, earlier).flatMap(({ name, value }): Pair[] => {
    // A shell puts values of its own between these parts, such as its process id for `$$`.
    const parts = value.split(/\$(?:[$\d]|\{[^{}]{0,200}\})/).filter(isRandom)
    return [value, ...(value.includes('://') ? [] : parts)].map(one => [name, one])
  })
  return [...new Map(readings.map(pair => [pair.join('='), pair])).values()]
}

export const readingsAt = (path: string): readonly Pair[] => readingsIn(path, envTextAt(path) ?? '')

function addSecrets(readings: readonly Pair[]): void {
  for (const [name, value] of readings) if (!isHarmless(name, value)) addSecret(name, value)
}

/** Reads a real file for a service. @param setsVariables it is a `.env` file, whatever its name */
export function readForService(path: string, setsVariables = isEnvFile(path)): Buffer {
  const bytes = setsVariables ? readWithin('file-size', path) : readFileSync(path)
  const maySet = setsVariables || !/[/\\]node_modules[/\\]|\.[cm]?[jt]s(?:on)?$/.test(path)
  if (!maySet || isExampleFile(path) || (read.has(path) && !setsVariables)) return bytes
  // The service may change its buffer.
  read.set(path, { bytes: Buffer.from(bytes) })
  if (setsVariables) addSecrets(readingsIn(path, decodeLeniently(bytes)))
  return bytes
}

/**
 * The service has assigned to `process.env`. That shows a `.env` file with an unusual name, and values that a library
 * has expanded or decrypted.
 */
export function noteVariable(name: string, value: string): void {
  for (const [path, file] of read) {
    // The second form is UTF-16.
    if (!file.bytes.includes(name) && !file.bytes.includes(Buffer.from([...name].join('\0')))) continue
    file.names ??= new Set(assignmentsIn(decodeLeniently(file.bytes)).map(one => one.name))
    if (!file.names.has(name)) continue
    addSecrets([...(file.isMasked ? [] : readingsIn(path, decodeLeniently(file.bytes))), [name, value]])
    file.isMasked = true
  }
}

/** A definition may pass on what the harness has read from such a file: `env: { KEY: process.env.KEY }`. */
export function noteGiven(values: readonly string[], folder: string): void {
  const readings = filesFor(folder).flatMap(readingsAt)
  addSecrets(readings.filter(([, value]) => values.some(given => given.includes(value))))
}

/** What the `.env` files of a folder set, for a process whose reads cannot be seen. Their secrets are masked. */
export function variablesOfFolder(folder: string): Variables {
  const names = namesIn(folder).filter(name => isEnvFile(name) && !isExampleFile(name))
  // The plain `.env` comes last, and wins.
  const paths = names.sort((a, b) => b.length - a.length).map(name => join(folder, name))
  addSecrets(paths.flatMap(readingsAt))
  return Object.assign({}, ...paths.map(variablesAt)) as Variables
}

/**
 * Reads the `envFile` of a program. Its secrets are masked, also those that a later line or file overrides.
 * @param folder that of the file with the definition
 */
export function envFilesOfProgram({ envFile = [] }: Pick<ProgramDefinition, 'envFile'>, folder: string) {
  const variables = new Map<string, string>()
  const earlier: VariableLookup = name => variables.get(name)
  const readings = [envFile].flat().flatMap(file => {
    const text = envTextAt(resolve(folder, file))
    if (text === undefined) throw new TrialError('config', `cannot read the envFile ${file}`, 'check its permissions')
    const own = readingsIn(file, text, earlier)
    for (const { name, value } of readEnvFile(file, text, earlier)) variables.set(name, value)
    return own
  })
  addSecrets([...variables, ...readings])
  return { variables: Object.fromEntries(variables) as Variables, readings }
}

export const variablesOfProgram = (program: Pick<ProgramDefinition, 'envFile'>, folder: string): Variables =>
  envFilesOfProgram(program, folder).variables

/** The files of `node --env-file`. */
export const flaggedEnvFiles = (): string[] =>
  [...process.execArgv.join('\0').matchAll(/--env-file(?:-if-exists)?[=\0]([^\0]+)/g)].map(([, path]) => path!)

/** The passwords, keys and tokens in the `.env` files of a project, each with the name of its variable. */
export const credentialsOfFolder = (folder: string): readonly Pair[] =>
  filesFor(folder)
    .flatMap(readingsAt)
    .flatMap(([name, value]) => declaredCredentialsIn(name, value).map(one => [name, one] as const))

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
  try {
    return decodeLeniently(readWithin('file-size', path))
  } catch (error) {
    // Skipping the file would leave its secrets unmasked.
    if (error instanceof LimitError) throw error
    // Python's environments are folders with such names.
    return undefined
  }
}
