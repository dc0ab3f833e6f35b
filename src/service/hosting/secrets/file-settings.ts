/**
 * Lists every value in the env and configuration files of a folder, so that the secrets among them can be masked.
 * Syntax errors are ignored, because a build may still turn such a file into one that the service reads.
 */
import { basename, join, sep } from 'node:path'
import { declaredCredentialsIn, secretsIn, type SettingValue } from '../../../base/secrets/credentials.ts'
import { isEnvFile, isExampleFile } from '../../../base/secrets/env-file.ts'
import { LimitError, warnOfSkipped } from '../../../base/files/input-limits.ts'
import { onReload } from '../../../base/runtime/reload.ts'
import { addSecret, type KnownSecret, type SecretRow, type SecretSource } from '../../../base/secrets/secrets.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { ComposeProject, servicesIn } from '../../../formats/compose-services.ts'
import { assignmentsIn, unexpanded, upToClosingQuote } from '../../../formats/env-file.ts'
import { propertiesParser } from '../../../formats/parsers.ts'
import { textIfKnown } from '../../../formats/places.ts'
import { isPlainFile, withPlainLines } from '../../../formats/read-text.ts'
import { parseYamlNodes, type YamlNode } from '../../../formats/yaml-nodes.ts'
import { envTextAt, readingsAt } from '../env-files.ts'
import { entriesOf, readText } from '../project-files.ts'
import { type NamedValue, valuesBelow } from './document-values.ts'
import { isOwnFile } from './own-files.ts'

/** Matches configuration files, except manifests and lock files, whose URLs are public. */
const CONFIG_FILE = /^(?!package\.|pyproject\.|.*-lock\.).*\.(?:ya?ml|json|properties|toml|ini)$/
/** A larger JSON file is treated as data, in which a random-looking value is an id and not a secret. */
const MAX_JSON_LENGTH = 100_000
const IF_SKIPPED = 'its secrets are not masked'

export interface FoundSetting extends SettingValue {
  readonly source: SecretSource
  readonly row?: SecretRow | undefined
}

export const settingsOf = (
  pairs: readonly NamedValue[],
  source: SecretSource,
  isPrivate: boolean,
): readonly FoundSetting[] => pairs.map(([name, value, row]) => ({ name, value, source, isPrivate, row }))

export const secretsOf = (setting: FoundSetting): readonly KnownSecret[] =>
  secretsIn(setting).map(value => ({ name: setting.name, value, source: setting.source, row: setting.row }))

const assignedIn = (text: string): readonly (readonly [name: string, value: string])[] =>
  assignmentsIn(text).map(one => [one.name, unexpanded(upToClosingQuote(one))])

/**
 * @returns in `written`, the values as the files have them; in `resolved`, the variables that Compose would pass on,
 * also from other files; and in `readings`, every value that some tool may read from an env file
 */
export function settingsInFolder(
  folder: string,
  skipped: readonly string[],
): Record<'written' | 'resolved' | 'readings', readonly FoundSetting[]> {
  const documents = new Map<string, readonly YamlNode[]>()
  const envFiles: string[] = []
  const names = entriesOf(folder).map(({ name }) => name)
  const written = names.sort().flatMap(name => {
    const path = join(folder, name)
    if (isExampleFile(name) || skipped.includes(path) || !isPlainFile(path)) return []
    if (isEnvFile(name)) {
      envFiles.push(path)
      return settingsOf([...new Map(assignedIn(envTextAt(path) ?? ''))], `file:${path}`, true)
    }
    if (!CONFIG_FILE.test(name)) return []
    const own: YamlNode[] = []
    documents.set(path, own)
    return settingsInFile(path, own)
  })
  return {
    written,
    readings: envFiles.flatMap(path => settingsOf(readingsAt(path), `file:${path}`, true)),
    resolved: [...documents].flatMap(([path, own]) => {
      const variables = own.flatMap(one => unlessRefused(() => composeVariables(one)))
      return settingsOf(variables, `file:${path}`, false)
    }),
  }
}

/** @param documents receives the parsed documents if the file is YAML */
function settingsInFile(path: string, documents: YamlNode[] = []): readonly FoundSetting[] {
  const pairs = unlessRefused(() => pairsIn(path, documents))
  return settingsOf(pairs.map(withDefaults), `file:${path}`, false)
}

const noted = new Set<string>()
onReload(() => noted.clear())

/** Call this when a simulated service reads a file. It may be a configuration file outside the likely folders. */
export function noteFileRead(path: string): void {
  if (!CONFIG_FILE.test(basename(path)) || noted.has(path)) return
  noted.add(path)
  if (isExampleFile(path) || path.split(sep).includes('node_modules')) return
  settingsInFile(path).flatMap(secretsOf).forEach(addSecret)
}

/** Replaces placeholders by their defaults. Spring writes `${NAME:default}`, and Compose `${NAME:-default}`. */
const withDefaults = ([name, value, row]: NamedValue): NamedValue => [
  name,
  value.replace(/\$\{[\w.-]+:-?([^{}]*)\}/g, '$1'),
  row,
]

const read = (path: string): string => withPlainLines(readText(path, IF_SKIPPED) ?? '')

function pairsIn(path: string, documents: YamlNode[]): readonly NamedValue[] {
  const text = read(path)
  if (isOwnFile(text)) return []
  if (path.endsWith('.properties')) {
    const { Properties } = propertiesParser()
    // Invalid `\u` escapes are neutralized, because the parser would give up at a path such as `C:\users`.
    const valid = text.replace(/\\(?:\\|u(?![\da-fA-F]{4}))/g, escape => escape.replace('u', '\\u'))
    // Java keeps quotes, and other languages drop them. The text between them is secret in both cases.
    return new Properties(valid)
      .getProperties()
      .map(({ key, value }) => [key, value.trim().replace(/^(["'])(.*)\1$/s, '$2')])
  }
  if (/\.(?:toml|ini)$/.test(path)) return text.split(/^(?=\[)/m).flatMap(valuesOfSection)
  const own = parseYamlNodes(path, text, true)
  documents.push(...own)
  const pairs = own.flatMap(document => valuesBelow(document))
  const isData = path.endsWith('.json') && text.length > MAX_JSON_LENGTH
  return isData ? pairs.filter(([name, value]) => declaredCredentialsIn(name, value).length > 0) : pairs
}

/** A section of TOML or INI is a row, and one such as `[[accounts]]` is in a list. */
function valuesOfSection(section: string): readonly NamedValue[] {
  const values = section.split('\n').flatMap(assignedIn)
  const [header = ''] = /^\[.*\]/.exec(section) ?? []
  const fields = () => values.map(([name, value]) => [[header, name], value] as const)
  return values.map(([name, value]) => [name, value, { isListed: header.startsWith('[['), fields }])
}

function composeVariables(document: YamlNode): readonly NamedValue[] {
  if (servicesIn(document) === undefined) return []
  // Masks must not depend on the shell, or a token would not replay in another one.
  const project = new ComposeProject({ shell: () => undefined, exists: isPlainFile, read, isLenient: true })
  project.add(document)
  return project
    .services()
    .flatMap(({ variables }) => [...variables])
    .filter(([, { place }]) => !isExampleFile(place.file))
    .map(([name, value]) => [name, textIfKnown(value) ?? ''])
}

function unlessRefused(parse: () => readonly NamedValue[]): readonly NamedValue[] {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    if (error instanceof LimitError) warnOfSkipped(error, IF_SKIPPED)
    return []
  }
}
