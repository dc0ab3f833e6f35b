/**
 * Collects the secrets that the real processes of a service may know, so that recordings and output can mask them. The
 * harness cannot see which files a process reads, so it searches all likely env and configuration files.
 */
import { dirname, join, relative, resolve, sep } from 'node:path'
import { credentialsIn, secretsIn, type SettingValue } from '../../../../base/secrets/credentials.ts'
import { addSecret } from '../../../../base/secrets/secrets.ts'
import { SCRAM_PASSWORD } from '../../../../kafka/wire/sasl/authentication.ts'
import type { ServiceDefinition } from '../../../definition/definition.ts'
import { envFilesOfProgram } from '../../../env-files.ts'
import { secretsOfSamples } from '../../../feeds/samples/sample-secrets.ts'
import { repositoryOf } from '../../../project-files.ts'
import { settingsInFolder, settingsOf } from './file-settings.ts'
import { Masks } from './masks.ts'

export interface ProjectSecrets {
  readonly settings: readonly SettingValue[]
  readonly ofSamples: readonly Pair[]
  readonly masks: Masks
  /** The possible passwords. With SCRAM the server must prove that it knows the password, so it tries each of them. */
  readonly passwords: readonly string[]
}

type Pair = readonly [name: string, value: string]

const CONFIG_FOLDERS = ['.', 'config', 'configs', 'conf', 'src/main/resources']

const known = new WeakMap<ServiceDefinition, ProjectSecrets>()

/**
 * Returns the cached secrets of a service, and registers them so that all later output masks them.
 * @param folder the folder of the config file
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
  const found = [...folders].flatMap(one => CONFIG_FOLDERS.map(inner => settingsInFolder(join(one, inner))))
  const envFiles = programs.map(program => envFilesOfProgram(program, folder))
  // The first setting with a secret names its mask, and released tokens contain those names. New sources go last.
  const settings = [
    ...found.flatMap(({ written }) => written),
    ...programs.flatMap(({ env = {} }) => settingsOf(Object.entries(env), false)),
    ...found.flatMap(({ resolved }) => resolved),
    ...envFiles.flatMap(({ variables }) => settingsOf(Object.entries(variables), true)),
    ...found.flatMap(({ readings }) => readings),
    ...envFiles.flatMap(({ readings }) => settingsOf(readings, true)),
  ]
  const ofSamples = [...definition.feeds, ...(definition.requests ?? [])].flatMap(secretsOfSamples)
  const secrets = settings.flatMap(setting => secretsIn(setting).map((value): Pair => [setting.name, value]))
  for (const [name, value] of secrets) onSecret(name, value)
  const visible = [definition, ...definition.feeds, ...(definition.writes ?? [])].map(({ name }) => name)
  const passwords = settings.flatMap(({ name, value }) => credentialsIn(name, value))
  return {
    settings,
    ofSamples,
    masks: new Masks([...secrets, ...ofSamples], visible),
    passwords: [...new Set([SCRAM_PASSWORD, ...passwords, ...secrets.map(([, value]) => value)])],
  }
}

/** Lists a folder and its parents within the repository, where compose files lie and dotenv libraries search. */
function upFrom(start: string): readonly string[] {
  const levels = relative(repositoryOf(start), start).split(sep).filter(Boolean).length
  const folders = [start]
  while (folders.length <= levels) folders.push(dirname(folders.at(-1)!))
  return folders
}
