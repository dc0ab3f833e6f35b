/** Collects the secrets that the processes of a service may know. The harness cannot see which files they read. */
import { createRequire } from 'node:module'
import { dirname, join, relative, resolve, sep } from 'node:path'
import type * as Yaml from 'yaml'
import { credentialsIn, secretsIn, type SettingValue } from '../../../../base/credentials.ts'
import { isEnvFile, isExampleFile } from '../../../../base/env-file.ts'
import { addSecret } from '../../../../base/secrets.ts'
import { SCRAM_PASSWORD } from '../../../../kafka/wire/sasl/authentication.ts'
import type { ServiceDefinition } from '../../../definition/definition.ts'
import { variablesIn } from '../../../env-files.ts'
import { entriesOf, readText, repositoryOf } from '../../../project-files.ts'
import { Masks } from './masks.ts'

export interface ProjectSecrets {
  readonly settings: readonly SettingValue[]
  readonly masks: Masks
  /** With SCRAM the server proves that it knows the password, so it tries each of these. */
  readonly passwords: readonly string[]
}

type Pair = readonly [name: string, value: string]

const CONFIG_FOLDERS = ['.', 'config', 'configs', 'conf', 'src/main/resources']
/** Without manifests and lock files, whose URLs are public. */
const CONFIG_FILE = /^(?!package\.|pyproject\.|.*-lock\.).*\.(?:ya?ml|json|properties|toml|ini)$/
/** Larger files are data. */
const MAX_LENGTH = 100_000

const known = new WeakMap<ServiceDefinition, ProjectSecrets>()

/**
 * Output masks these secrets from now on.
 * @param folder where the config file is
 */
export function projectSecrets(definition: ServiceDefinition, folder: string): ProjectSecrets {
  if (!known.has(definition)) known.set(definition, findSecrets(definition, folder, addSecret))
  return known.get(definition)!
}

/** @param onSecret gets each secret, with the name of its setting */
export function findSecrets(
  definition: ServiceDefinition,
  folder: string,
  onSecret: (name: string, value: string) => void = () => {},
): ProjectSecrets {
  const programs = [definition, ...Object.values(definition.services ?? {})]
  const folders = new Set([...programs.flatMap(({ cwd = '.' }) => upFrom(resolve(folder, cwd))), resolve(folder)])
  const settings = [
    ...[...folders].flatMap(one => CONFIG_FOLDERS.flatMap(inner => settingsInFolder(join(one, inner)))),
    ...programs.flatMap(({ env = {} }) => settingsOf(Object.entries(env), false)),
  ]
  const secrets = settings.flatMap(setting => secretsIn(setting).map((value): Pair => [setting.name, value]))
  for (const [name, value] of secrets) onSecret(name, value)
  const visible = [definition, ...definition.feeds, ...(definition.writes ?? [])].map(({ name }) => name)
  const passwords = settings.flatMap(({ name, value }) => credentialsIn(name, value))
  return {
    settings,
    masks: new Masks(secrets, visible),
    passwords: [...new Set([SCRAM_PASSWORD, ...passwords, ...secrets.map(([, value]) => value)])],
  }
}

/** A folder and those above it in its repository, where compose files lie and where dotenv libraries search. */
function upFrom(start: string): readonly string[] {
  const levels = relative(repositoryOf(start), start).split(sep).filter(Boolean).length
  const folders = [start]
  while (folders.length <= levels) folders.push(dirname(folders.at(-1)!))
  return folders
}

const settingsOf = (pairs: readonly Pair[], isPrivate: boolean): readonly SettingValue[] =>
  pairs.map(([name, value]) => ({ name, value, isPrivate }))

function settingsInFolder(folder: string): readonly SettingValue[] {
  const names = entriesOf(folder).flatMap(entry => (entry.isFIFO() || isExampleFile(entry.name) ? [] : entry.name))
  return names.sort().flatMap(name => {
    const isPrivate = isEnvFile(name)
    const text = isPrivate || CONFIG_FILE.test(name) ? readText(join(folder, name)) : undefined
    if (text === undefined || (!isPrivate && text.length > MAX_LENGTH)) return []
    return settingsOf(isPrivate ? Object.entries(variablesIn(Buffer.from(text))) : pairsIn(name, text), isPrivate)
  })
}

function pairsIn(file: string, text: string): readonly Pair[] {
  // Lines are read one by one, because the sections of a file repeat names such as `password`.
  const pairs = /\.(?:ya?ml|json)$/.test(file)
    ? pairsInYaml(text)
    : text.split('\n').flatMap(line => Object.entries(variablesIn(Buffer.from(line))))
  return pairs.map(([name, value]) => [name, value.replace(/\$\{[\w.-]+:-?([^{}]*)\}/g, '$1')])
}

function pairsInYaml(text: string): readonly Pair[] {
  // Only projects with such a file pay for loading it.
  const { isPair, parseAllDocuments, visit } = createRequire(import.meta.url)('yaml') as typeof Yaml
  const pairs: Pair[] = []
  for (const document of parseAllDocuments(text, { schema: 'failsafe', uniqueKeys: false }))
    visit(document, {
      Scalar(position, { value }, path) {
        if (position === 'key') return
        // A compose file may list its variables as `- NAME=value`.
        const assigned = position === 'value' ? null : /^(\w+)=(.*)$/s.exec(String(value))
        pairs.push(assigned ? [assigned[1]!, assigned[2]!] : [String(path.findLast(isPair)?.key), String(value)])
      },
    })
  return pairs
}
