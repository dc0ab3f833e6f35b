/**
 * Collects the secrets that a service may know before it runs, so that recordings and output can mask them. The harness
 * cannot see which files a real process reads, so it searches all likely env and configuration files.
 */
import { dirname, join, relative, resolve, sep } from 'node:path'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import {
  credentialsIn,
  declaredCredentialsIn,
  secretsIn,
  type SettingValue,
} from '../../../base/secrets/credentials.ts'
import { addSecret, keepVisible } from '../../../base/secrets/secrets.ts'
import { SCRAM_PASSWORD } from '../../../kafka/wire/sasl/authentication.ts'
import type { ProgramDefinition, ServiceDefinition } from '../../definition/definition.ts'
import { envFilesOfProgram } from '../env-files.ts'
import { secretsOfSamples } from '../../definition/feeds/samples/sample-secrets.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import { repositoryOf } from '../project-files.ts'
import { declaredIn } from './http-credentials.ts'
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
  if (!known.has(definition)) known.set(definition, findSecrets(definition, folder))
  return known.get(definition)!
}

function findSecrets(definition: ServiceDefinition, folder: string): ProjectSecrets {
  const inputs = [...definition.feeds, ...(definition.requests ?? [])]
  // Samples have rules of their own, because most of their generated values are ids.
  const samples = inputs.flatMap(input => loadedSamplesOf(input)?.path ?? [])
  const programs = [definition, ...Object.values(definition.services ?? {})]
  const folders = new Set([...programs.flatMap(({ cwd = '.' }) => upFrom(resolve(folder, cwd))), resolve(folder)])
  const found = [...folders].flatMap(one => CONFIG_FOLDERS.map(inner => settingsInFolder(join(one, inner), samples)))
  const envFiles = programs.map(program => envFilesOfProgram(program, folder))
  // The first setting with a secret names its mask, and released tokens contain those names. New sources go last.
  const settings = [
    ...found.flatMap(({ written }) => written),
    ...programs.flatMap(({ env = {} }) => settingsOf(Object.entries(env), false)),
    ...found.flatMap(({ resolved }) => resolved),
    ...envFiles.flatMap(({ variables }) => settingsOf(Object.entries(variables), true)),
    ...found.flatMap(({ readings }) => readings),
    ...envFiles.flatMap(({ readings }) => settingsOf(readings, true)),
    ...programs.flatMap(argumentsOf),
  ]
  const ofSamples = inputs.flatMap(secretsOfSamples)
  const secrets = settings.flatMap(setting => secretsIn(setting).map((value): Pair => [setting.name, value]))
  const ofResponses = Object.values(definition.responses ?? {}).flatMap(body =>
    typeof body === 'function' || body === undefined ? [] : declaredIn({ body: bytesOf(body) }),
  )
  for (const [name, value] of [...secrets, ...ofResponses]) addSecret(name, value)
  const visible = [definition, ...definition.feeds, ...(definition.writes ?? [])].map(({ name }) => name)
  if (secrets.length > 0) keepVisible(visible)
  const passwords = settings.flatMap(({ name, value }) => credentialsIn(name, value))
  return {
    settings,
    ofSamples,
    masks: new Masks([...secrets, ...ofSamples, ...ofResponses], visible),
    passwords: [...new Set([SCRAM_PASSWORD, ...passwords, ...secrets.map(([, value]) => value)])],
  }
}

/** Only the name of an option makes an argument a credential. Others may be paths with generated parts. */
function argumentsOf({ command = [], args = [] }: ProgramDefinition): readonly SettingValue[] {
  const credentials = declaredCredentialsIn('', [command, args].flat().join(' '))
  return credentials.map(value => ({ name: 'password', value, isPrivate: false }))
}

/** Lists a folder and its parents within the repository, where compose files lie and dotenv libraries search. */
function upFrom(start: string): readonly string[] {
  const levels = relative(repositoryOf(start), start).split(sep).filter(Boolean).length
  const folders = [start]
  while (folders.length <= levels) folders.push(dirname(folders.at(-1)!))
  return folders
}
