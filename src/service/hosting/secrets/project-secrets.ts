/**
 * Collects the secrets that a service may know before it runs, so that recordings and output can mask them. The harness
 * cannot see which files a real process reads, so it searches all likely env and configuration files.
 */
import { dirname, join, relative, resolve, sep } from 'node:path'
import { codeOfDefinition } from '../../../../workloads/user/definition-code.ts'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import { RECORD_ID } from '../../../base/names/record-ids.ts'
import { credentialsIn, declaredCredentialsIn } from '../../../base/secrets/credentials.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import { secretsFromEnvironment, secretsOfOptions, stringsIn } from '../../../base/secrets/environment.ts'
import {
  addSecret,
  declareHarmless,
  isDeclaredHarmless,
  keepVisible,
  type KnownSecret,
  noteCode,
  noteSecretsOf,
  type SecretSource,
} from '../../../base/secrets/secrets.ts'
import { SCRAM_PASSWORD } from '../../../kafka/wire/sasl/authentication.ts'
import type { ProgramDefinition, ServiceDefinition } from '../../definition/definition.ts'
import { envFilesOfProgram } from '../env-files.ts'
import { secretsOfSamples } from '../../definition/feeds/samples/sample-secrets.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import { inheritedVariables } from '../process/usual-variables.ts'
import { repositoryOf } from '../project-files.ts'
import { declaredIn } from './http-credentials.ts'
import { type FoundSetting, secretsOf, settingsInFolder, settingsOf } from './file-settings.ts'
import { Masks } from './masks.ts'
import { noteFolderOf } from './secret-references.ts'

export interface ProjectSecrets {
  readonly settings: readonly FoundSetting[]
  readonly ofSamples: readonly KnownSecret[]
  readonly ofEnvironment: readonly KnownSecret[]
  readonly masks: Masks
  /** The possible passwords. With SCRAM the server must prove that it knows the password, so it tries each of them. */
  readonly passwords: readonly string[]
}

const CONFIG_FOLDERS = ['.', 'config', 'configs', 'conf', 'src/main/resources']

/** A symbol stays in the copies of a definition, and is no field that a user could set. */
const ENVIRONMENT = Symbol('the secrets that a definition takes from the environment')

interface OfEnvironment {
  readonly secrets: readonly KnownSecret[]
  readonly code: readonly string[]
}

const environmentOf = (definition: ServiceDefinition): OfEnvironment =>
  Reflect.get(definition, ENVIRONMENT) ?? { secrets: [], code: [] }

/**
 * Adds what the definition takes from the machine's environment, for `projectSecrets`.
 * @param options the definition as the user wrote it, without defaults and samples
 * @param file the file with the definition, if it has one
 */
export function withEnvironment<T extends ServiceDefinition>(definition: T, options: object, file?: string): T {
  const code = codeOfDefinition(file)
  noteCode([...code, ...Object.keys(definition.sinks ?? {})])
  const inherited = { ...inheritedVariables(process.env), JAVA_TOOL_OPTIONS: process.env['JAVA_TOOL_OPTIONS'] }
  const ofOptions = definition.command === undefined ? [] : secretsOfOptions(inherited)
  return { ...definition, [ENVIRONMENT]: { code, secrets: [...secretsFromEnvironment(options, code), ...ofOptions] } }
}

/** The sinks of real processes are named after masked calls, so a name that is made of a variable needs its masks. */
export function withMaskedSinks<T extends ServiceDefinition>(definition: T, folder: string): T {
  const { command, sinks } = definition
  if (command === undefined || sinks === undefined || environmentOf(definition).secrets.length === 0) return definition
  const { masks } = projectSecrets(definition, folder)
  const hide = (sink: string): string =>
    sink.replace(/(?<=:\/\/|^host )([^/]*)(.*)/, (_, host: string, path: string) => masks.hideAddress(host, path))
  return { ...definition, sinks: Object.fromEntries(Object.entries(sinks).map(([sink, one]) => [hide(sink), one])) }
}

const known = new WeakMap<ServiceDefinition, ProjectSecrets>()

/**
 * Returns the cached secrets of a service, and registers them so that all later output masks them.
 * @param folder the folder of the config file
 */
export function projectSecrets(definition: ServiceDefinition, folder: string): ProjectSecrets {
  noteFolderOf(definition.name, folder)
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
  const own = `definition:${definition.name}` as const
  // The first setting with a secret names its mask, and released tokens contain those names. New sources go last.
  const written = found.flatMap(one => one.written)
  const envFiles = programs.map(program => envFilesOfProgram(program, folder))
  const ofEnvFiles = envFiles.flatMap(({ files }) => files)
  const settings = [
    ...written,
    ...programs.flatMap(({ env = {} }) => settingsOf(Object.entries(env), own, false)),
    ...found.flatMap(({ resolved }) => resolved),
    ...envFiles.flatMap(({ variables, files }) =>
      Object.entries(variables).flatMap(pair => {
        const { path } = files.findLast(({ assigned }) => assigned.some(([name]) => name === pair[0]))!
        return settingsOf([pair], `file:${path}`, true)
      }),
    ),
    ...found.flatMap(({ readings }) => readings),
    ...ofEnvFiles.flatMap(({ path, readings }) => settingsOf(readings, `file:${path}`, true)),
    ...programs.flatMap(program => argumentsOf(program, own)),
  ]
  const ofSettings = settings.flatMap(secretsOf)
  const ofSamples = inputs.flatMap(secretsOfSamples)
  const ofResponses = Object.values(definition.responses ?? {})
    .flatMap(body => (typeof body === 'function' || body === undefined ? [] : declaredIn({ body: bytesOf(body) })))
    // No run has sent its ids yet. Each run finds the credentials that only seem to have one.
    .filter(([, value]) => !RECORD_ID.test(value))
    .map(([name, value]): KnownSecret => ({ name, value, source: own }))
  const { secrets: ofEnvironment, code } = environmentOf(definition)
  declareHarmless(definition.harmless ?? [], folder)
  for (const secret of [...ofSettings, ...ofResponses, ...ofEnvironment]) addSecret(secret)
  noteSecretsOf(definition.name, [...ofSettings, ...ofSamples, ...ofResponses, ...ofEnvironment])
  const visible = [definition, ...definition.feeds, ...(definition.writes ?? [])].map(({ name }) => name)
  if (ofSettings.length + ofEnvironment.length > 0) keepVisible(visible)
  const passwords = settings.flatMap(({ name, value }) => credentialsIn(name, value))
  return {
    settings,
    ofSamples,
    ofEnvironment,
    masks: masksOf([...ofSettings, ...ofSamples, ...ofResponses, ...ofEnvironment], stringsIn(code), visible),
    passwords: [...new Set([SCRAM_PASSWORD, ...passwords, ...ofSettings.map(({ value }) => value)])],
  }
}

function masksOf(secrets: readonly KnownSecret[], strings: string, visible: readonly string[]): Masks {
  const masks = new Masks([], visible)
  for (const secret of secrets) {
    // CI may give an address whose host the definition spells out, as it does in `sinks`.
    const host = secret.source === 'environment' ? URL.parse(secret.value)?.hostname : undefined
    const isSpelled = Boolean(host) && strings.includes(host!)
    const isHarmless = isDeclaredHarmless(secret)
    masks.add(
      secret.name,
      secret.value,
      form =>
        isHarmless || (isSpelled && (form.text === host || (!!form.isOrdinaryPath && !isSecretName(secret.name)))),
    )
  }
  return masks
}

/** Only the name of an option makes an argument a credential. Others may be paths with generated parts. */
function argumentsOf({ command = [], args = [] }: ProgramDefinition, source: SecretSource): readonly FoundSetting[] {
  const credentials = declaredCredentialsIn('', [command, args].flat().join(' '))
  return credentials.map(value => ({ name: 'password', value, source, isPrivate: false }))
}

/** Lists a folder and its parents within the repository, where compose files lie and dotenv libraries search. */
function upFrom(start: string): readonly string[] {
  const levels = relative(repositoryOf(start), start).split(sep).filter(Boolean).length
  const folders = [start]
  while (folders.length <= levels) folders.push(dirname(folders.at(-1)!))
  return folders
}
