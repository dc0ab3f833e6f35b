/**
 * Finds the settings of a program: its environment variables, flags, and the properties in its configuration files.
 * `trial init` needs them to point the program at the servers of a trial.
 */
import { posix } from 'node:path'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { isComposeFile } from '../parsers/compose.ts'
import { JvmSettings } from '../../formats/jvm-settings.ts'
import { placeholdersIn, propertyAt, resolved } from '../../formats/placeholders.ts'
import { unlessRefused } from '../parsers/refused.ts'
import type { Property } from '../../formats/settings-documents.ts'
import { documentsIn, documentsOfProject } from '../parsers/settings-files.ts'
import { isBelow } from '../project/project.ts'
import { filesIn, folderOf, type FoundCommand } from './found-command.ts'
import { systemAt } from './setting-values.ts'
import { fallbackOf, type Setting, settingsIn, variableOf } from './source-settings.ts'

export { type Property, resolved, type Setting, variableOf }

const BINDS_VARIABLES = /spring-boot|springframework|quarkus|micronaut/
const LOCAL_PROFILES = ['local', 'dev', 'development']
/** Spring Boot's names for the files of a profile. */
const isOfProfile = (file: string): boolean => /(?:application|bootstrap)-[^/]*$/.test(file)
/** No framework defines these file names. Libraries such as Viper and node-config assemble them at run time. */
const SETTINGS_FILE =
  /(?:^|\/)(?:(?:conf|settings|app)[\w.-]*|conf\w*\/(?:local|dev|default|base)\w*)\.(?:ya?ml|json|toml|ini)$/

const isSettingsFile = (file: string): boolean =>
  (SETTINGS_FILE.test(file) || file.endsWith('alembic.ini')) && !/prod|docker/.test(posix.basename(file))

/**
 * Returns the properties in the files that the program loads, highest precedence first, and the profile that it needs.
 * @throws TrialError('input') if its framework would refuse one of these files
 */
export function propertiesOf({ project, folder, language, manifest, files: sources }: FoundCommand): {
  readonly properties: readonly Property[]
  readonly profile?: string | undefined
} {
  // Only their names suggest that the program loads these files, so a file that cannot be parsed is skipped.
  const guessed = (files: readonly string[]): readonly Property[] =>
    files
      .flatMap(file => unlessRefused(() => documentsIn(file, project.text(file) ?? '').flat()) ?? [])
      // Outside Java's frameworks a default is written as in a shell, so `${A:-b}` is converted to `${A:b}`.
      .map(one => ({ ...one, value: one.value.replace(/(?<=\$\{\w+:)-/g, '') }))
  if (language !== 'jvm')
    return {
      properties: guessed(filesIn(project, folder, /./).filter(isSettingsFile)),
    }
  const isQuarkus = manifest.includes('quarkus')
  const settings = new JvmSettings(documentsOfProject(project), folder, isQuarkus)
  const hasKafka = (all: readonly Property[]): boolean => all.some(({ key }) => key.includes('kafka'))
  const base = settings.properties()
  const isComplete = isQuarkus || settings.namedProfiles.length > 0 || hasKafka(base)
  const profile = isComplete
    ? undefined
    : LOCAL_PROFILES.find(one =>
        settings.properties([one]).some(own => !base.some(({ key, value }) => key === own.key && value === own.value)),
      )
  const properties = profile === undefined ? base : settings.properties([profile])
  const others = guessed(
    filesIn(project, posix.join(folder, 'src/main/resources'), /\.(?:properties|ya?ml)$/).filter(
      file => !settings.files.has(file) && !isComposeFile(file) && !isOfProfile(file),
    ),
  )
  // Other resources may be texts or changelogs. They count only if the code names them or they hold a server's address.
  const strings = new ProgramCode(project, sources).strings
  const isNamed = (file: string): boolean =>
    strings.some(text => text.endsWith(posix.basename(file)) || text === posix.parse(file).name)
  const loaded = new Set([
    ...others.flatMap(({ file, value }) => (systemAt(value) !== undefined ? file : [])),
    ...[...new Set(others.map(({ file }) => file))].filter(isNamed),
  ])
  return { properties: [...properties, ...others.filter(({ file }) => loaded.has(file))], profile }
}

/**
 * Returns the variables that the placeholders in a text refer to.
 * @param own the property that has this text
 */
function placeholderSettings(
  text: string,
  file: string,
  properties: readonly Property[],
  own?: Property,
): readonly Setting[] {
  return placeholdersIn(text).flatMap(({ key, fallback }) => {
    const known = propertyAt(properties, key)
    if ((known !== undefined && known !== own) || key.startsWith('random.')) return []
    return [
      {
        name: variableOf(key),
        file,
        fallback: fallback && resolved(fallback, properties),
        isRequired: fallback === undefined,
      },
      ...placeholderSettings(fallback ?? '', file, properties, own),
    ]
  })
}

export function settingsOf(found: FoundCommand, properties: readonly Property[]): readonly Setting[] {
  const { project, files, manifest, folder } = found
  // Alembic's `env.py` counts too, because migrations run with the variables of the service.
  const ofMigrations = project.files.filter(
    file => isBelow(folder, file) && file.endsWith('/env.py') && /alembic|migrat/.test(folderOf(file)),
  )
  const code = new ProgramCode(project, [...files, ...ofMigrations])
  const isBound =
    BINDS_VARIABLES.test(manifest) || (code.mentions('AutomaticEnv') && code.mentions('SetEnvKeyReplacer'))
  const prefix = code.constantOf(code.callsOf('SetEnvPrefix')[0]?.items[0])
  const bound = (key: string): string => variableOf(prefix ? `${prefix}_${key}` : key)
  return [
    ...(isBound ? properties : []).map(({ key, value, file }) => ({
      name: bound(key),
      file,
      fallback: resolved(value, properties),
    })),
    ...properties.flatMap(one =>
      one.key.startsWith('logging.') ? [] : placeholderSettings(one.value, one.file, properties, one),
    ),
    ...settingsIn(code),
    ...code.sources
      .flatMap(({ annotations }) => annotations.flatMap(({ items, named }) => [...items, ...named.values()]))
      .flatMap(argument => (argument.is === 'list' ? argument.items : argument))
      .flatMap(argument => placeholderSettings(code.constantOf(argument) ?? '', argument.source.path, properties)),
    ...(isBound ? code.callsOf('SetDefault') : []).flatMap(({ items: [key, value], source }) =>
      key?.is === 'string' ? { name: bound(key.text), file: source.path, fallback: fallbackOf(code, value) ?? '' } : [],
    ),
  ]
}
