/** Finds the confidential values that a service gets from `.env` files, so that output can mask them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import util from 'node:util'
import { LimitError } from '../base/input-limits.ts'
import { readWithin } from '../base/read-file.ts'
import { isEnvFile, isExampleFile, isHarmless } from '../secrets/env-file.ts'
import { decodeLeniently } from '../base/file-text.ts'
import { TrialError } from '../base/trial-error.ts'
import { addSecret } from '../secrets/secrets.ts'
import { declaredCredentialsIn } from '../secrets/credentials.ts'
import type { ProgramDefinition } from './definition/definition.ts'

type Variables = Readonly<Record<string, string>>

/** The files that services have read, which may be `.env` files. Most are data, so they are parsed on demand. */
const read = new Map<string, { readonly bytes: Buffer; variables?: Variables }>()

export function variablesIn(bytes: Uint8Array): Variables {
  const text = decodeLeniently(bytes).replace(/\r\n?/g, '\n')
  // dotenv also takes `NAME: value`, and the parser of Node gives up at some lines.
  const lines = [...text.matchAll(/^[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*(?:=|: )(.*)$/gm)]
  const single = lines.map(([, name, value]) => ({ [name!]: '', ...util.parseEnv(`${name}=${value}`) }))
  return Object.fromEntries([...single, util.parseEnv(text)].flatMap(Object.entries)) as Variables
}

function addSecrets(variables: Variables): void {
  for (const [name, value] of Object.entries(variables)) if (!isHarmless(name, value)) addSecret(name, value)
}

/** Reads a real file for a service. @param setsVariables it is a `.env` file, whatever its name */
export function readForService(path: string, setsVariables = isEnvFile(path)): Buffer {
  const bytes = setsVariables ? readWithin('file-size', path) : readFileSync(path)
  const maySet = setsVariables || !/[/\\]node_modules[/\\]|\.[cm]?[jt]s(?:on)?$/.test(path)
  if (!maySet || isExampleFile(path) || (read.has(path) && !setsVariables)) return bytes
  // The service may change its buffer.
  read.set(path, { bytes: Buffer.from(bytes) })
  if (setsVariables) addSecrets(variablesIn(bytes))
  return bytes
}

/**
 * The service has assigned to `process.env`. That shows a `.env` file with an unusual name, and values that a library
 * has expanded or decrypted.
 */
export function noteVariable(name: string, value: string): void {
  for (const file of read.values()) {
    // The second form is UTF-16.
    if (!file.bytes.includes(name) && !file.bytes.includes(Buffer.from([...name].join('\0')))) continue
    const variables = (file.variables ??= variablesIn(file.bytes))
    if (Object.hasOwn(variables, name)) for (const secrets of [variables, { [name]: value }]) addSecrets(secrets)
  }
}

/** A definition may pass on what the harness has read from such a file: `env: { KEY: process.env.KEY }`. */
export function noteGiven(values: readonly string[], folder: string): void {
  for (const variables of filesFor(folder).flatMap(variablesAt))
    for (const [name, value] of Object.entries(variables))
      if (values.some(given => given.includes(value))) addSecrets({ [name]: value })
}

/** What the `.env` files of a folder set, for a process whose reads cannot be seen. Their secrets are masked. */
export function variablesOfFolder(folder: string): Variables {
  const names = namesIn(folder).filter(name => isEnvFile(name) && !isExampleFile(name))
  // The plain `.env` comes last, and wins.
  const files = names.sort((a, b) => b.length - a.length).flatMap(name => variablesAt(join(folder, name)))
  files.forEach(addSecrets)
  return Object.assign({}, ...files) as Variables
}

/**
 * What the `envFile` of a program sets. Its secrets are masked, also those that a later file overrides.
 * @param folder that of the file with the definition
 */
export function variablesOfProgram({ envFile = [] }: Pick<ProgramDefinition, 'envFile'>, folder: string): Variables {
  const all: Record<string, string> = {}
  for (const file of [envFile].flat()) {
    const [variables] = variablesAt(resolve(folder, file))
    if (variables === undefined)
      throw new TrialError('config', `cannot read the envFile ${file}`, 'check its permissions')
    // Libraries leave a variable alone that is set already, so they would not expand it.
    for (const [name, value] of Object.entries(variables)) {
      all[name] = value.replace(/\$\{(\w+)\}/g, (text, other: string) => all[other] ?? variables[other] ?? text)
      addSecrets({ [name]: all[name] })
    }
  }
  return all
}

/** The files of `node --env-file`. */
export const flaggedEnvFiles = (): string[] =>
  [...process.execArgv.join('\0').matchAll(/--env-file(?:-if-exists)?[=\0]([^\0]+)/g)].map(([, path]) => path!)

/** The passwords, keys and tokens in the `.env` files of a project, each with the name of its variable. */
export const credentialsOfFolder = (folder: string): readonly (readonly [name: string, value: string])[] =>
  filesFor(folder)
    .flatMap(variablesAt)
    .flatMap(variables => Object.entries(variables))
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

export function variablesAt(path: string): readonly Variables[] {
  try {
    return [variablesIn(readWithin('file-size', path))]
  } catch (error) {
    // Skipping the file would leave its secrets unmasked.
    if (error instanceof LimitError) throw error
    // Python's environments are folders with such names.
    return []
  }
}
