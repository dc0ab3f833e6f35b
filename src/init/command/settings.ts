/** Finds what can be set from outside a program: variables that its source reads, properties, and flags. */
import { posix } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { isBelow } from '../project.ts'
import { filesIn, folderOf, type FoundCommand } from './found-command.ts'
import { callsOf, codeIn, codeOf, constantOf, literalOf, wordsIn } from './source-text.ts'

export interface Setting {
  /** Of a variable, or of a flag with its dashes. */
  readonly name: string
  readonly file: string
  /** What the program takes if it is not set; empty if that is computed. */
  readonly fallback: string | undefined
  /** The program does not start without it. */
  readonly isRequired?: boolean
  /** Its value is read as JSON. */
  readonly isJsonList?: boolean
}

export interface Property {
  readonly key: string
  readonly value: string
  readonly file: string
}

/** `spring.kafka.bootstrap-servers` gives `SPRING_KAFKA_BOOTSTRAP_SERVERS`. */
export const variableOf = (key: string): string => key.replace(/\W+/g, '_').toUpperCase()

const PLACEHOLDER = /\$\{([\w.-]+)(?::-?((?:[^{}]|\$\{[^{}]*\})*))?\}/g
const BINDS_VARIABLES = /spring-boot|springframework|quarkus|micronaut/
const LOCAL_PROFILE = /application-(local|dev|development)\.\w+$/

function flattened(value: unknown, key = ''): readonly (readonly [string, string])[] {
  if (typeof value !== 'object' || value === null) return [[key, String(value ?? '')]]
  if (Array.isArray(value) && value.every(one => typeof one !== 'object')) return [[key, value.join()]]
  return Object.entries(value).flatMap(([name, inner]) => flattened(inner, key === '' ? name : `${key}.${name}`))
}

function propertiesIn(file: string, text: string): readonly Property[] {
  const lines = [...text.matchAll(/^[ \t]*([\w.[\]-]+)[ \t]*[=:][ \t]*(.*?)\s*$/gm)]
  const pairs = /\.(?:ya?ml|json)$/.test(file)
    ? parseAllDocuments(text.replace(/(?<=: )@.*@/g, '"$&"'), { uniqueKeys: false })
        .map(document => (document.errors.length > 0 ? [] : flattened(document.toJS())))
        .filter(all => !all.some(([key]) => /on-profile$|^spring\.profiles$/.test(key)))
        .flat()
    : lines.map(([, key, value]) => [key!, literalOf(value) ?? value!] as const)
  return pairs.map(([key, value]) => ({ key, value, file }))
}

/** The files with settings that the program loads, the one that counts most first, and the profile that it needs. */
export function propertiesOf({ project, folder, language }: FoundCommand) {
  const read = (files: readonly string[]) => files.flatMap(file => propertiesIn(file, project.text(file) ?? ''))
  if (language !== 'jvm') {
    const named =
      /(?:^|\/)(?:(?:conf|settings|app)[\w.-]*|conf\w*\/(?:local|dev|default|base)\w*)\.(?:ya?ml|json|toml|ini)$|alembic\.ini$/
    return {
      properties: read(filesIn(project, folder, named).filter(file => !/prod|docker/.test(posix.basename(file)))),
    }
  }
  const files = filesIn(project, posix.join(folder, 'src/main/resources'), /\.(?:properties|ya?ml)$/)
  const base = read(files.filter(file => !/(?:application|bootstrap)-[^/]*$|changelog|openapi|messages/.test(file)))
  const named = base.find(({ key }) => /^spring\.profiles\.(?:active|default)$/.test(key))?.value
  const local = files.map(file => LOCAL_PROFILE.exec(file)?.[1]).find(Boolean)
  const profile = named === undefined && !base.some(({ key }) => /kafka/.test(key)) ? local : undefined
  const active = resolved(named ?? profile ?? '', []).split(/\s*,\s*/)
  const ofProfiles = files.filter(file => active.some(one => file.includes(`application-${one}.`)))
  return { properties: [...read(ofProfiles), ...base], profile }
}

/** Fills in `${key:fallback}`, as far as properties and fallbacks go. */
export const resolved = (text: string, properties: readonly Property[], depth = 0): string =>
  text.replace(PLACEHOLDER, (whole, key: string, fallback: string | undefined) => {
    const value = properties.find(one => one.key === key)?.value ?? fallback
    return value === undefined || depth > 5 ? whole : resolved(value, properties, depth + 1)
  })

const READER =
  /(?<![\w$])((?:[\w$]+(?:\(\))?\.)*\w*(?:[eE]nv|ENV)[\w.]*(?:\(\)\.\w+)?|config|viper\.(?:Get\w*|SetDefault)|(?:[\w.]*\.)?[cC]onfig\w*\.get\w*(?:<\w+>)?)\s*[([]/g
const AFTERWARDS = /^\s*(?:or|\|\||\?\?|\?:)\s*(["'`][^"'`\n]*["'`]|\d+|)/
const FLAG = /\b(?:p?flag\.(?:String|Int)(?:Var)?|add_argument|click\.option)\(/g

function* readBy(code: string, file: string, source: string): Generator<Setting> {
  for (const { match, args, end } of callsOf(code, READER)) {
    const name = args
      .slice(0, 2)
      .map(arg => constantOf(arg, source))
      .find(one => /^[A-Z][A-Z\d_]+$/.test(one ?? ''))
    if (name === undefined) continue
    const second =
      args.length > 1
        ? args
            .at(-1)!
            .replace(/^default\s*=/, '')
            .replace(/^(?:\[\]string\{|\[)(.*)[}\]]$/, '$1')
        : AFTERWARDS.exec(code.slice(end, end + 200))?.[1]
    const fallback = second === undefined ? undefined : (constantOf(second, source) ?? '')
    const isRequired =
      fallback === undefined && (match[0].endsWith('[') || /must|requir|^config$|^env\b/i.test(match[1]!))
    yield { name, file, fallback, isRequired }
  }
  for (const { 0: whole, 1: name, index } of code.matchAll(/\benv\.([A-Z][A-Z\d_]+)\b/g)) {
    const second = AFTERWARDS.exec(code.slice(index + whole.length, index + 300))?.[1]
    yield { name: name!, file, fallback: second === undefined ? undefined : (literalOf(second) ?? '') }
  }
  for (const [, names] of code.matchAll(/\{([^{}]*)\}\s*=\s*process\.env\b/g))
    for (const [, name, value] of names!.matchAll(/\b([A-Z][A-Z\d_]+)\b(?:\s*=\s*([^,]+))?/g))
      yield { name: name!, file, fallback: literalOf(value) }
  for (const { args } of callsOf(code, FLAG)) {
    const named = args.flatMap(arg => literalOf(arg) ?? [])
    const isOfGo = file.endsWith('.go')
    const name = isOfGo ? `--${named[0]}` : named.find(one => one.startsWith('--'))
    const given = isOfGo ? args.at(-2) : args.find(arg => /^default\s*=/.test(arg))?.replace(/^\w+\s*=/, '')
    const fallback = given === undefined ? undefined : (constantOf(given, source) ?? '')
    if (name !== undefined) yield { name, file, fallback, isRequired: args.includes('required=True') }
  }
}

/** The tags of Go's libraries for variables. A struct within another may have a prefix. */
function* taggedIn(code: string, file: string, source: string): Generator<Setting> {
  for (const { match, inside } of callsOf(code, /\btype\s+(\w+)\s+struct\s*\{/g)) {
    const use = new RegExp(String.raw`\b${match[1]}\s+\x60[^\x60]*(?:envPrefix|env-prefix|envconfig):"(\w+?)_?"`)
    const prefix = use.exec(source)?.[1] ?? /envconfig\.(?:Must)?Process\("(\w+)"/.exec(source)?.[1]
    for (const [, tags] of inside.matchAll(/`([^`]*)`/g)) {
      const name = /\b(?:env|envconfig|mapstructure):"([A-Z][A-Z\d_]*)/.exec(tags!)?.[1]
      const fallback = /(?:[dD]efault:"|default=)([^"]*)/.exec(tags!)?.[1]
      if (name !== undefined)
        yield {
          name: variableOf(prefix ? `${prefix}_${name}` : name),
          file,
          fallback,
          isRequired: /required|notEmpty/.test(tags!),
        }
    }
  }
}

/** The fields of pydantic's `BaseSettings`. */
function* declaredIn(code: string, file: string, source: string): Generator<Setting> {
  for (const [whole, body] of code.matchAll(/^class \w+\([^)]*Settings\b[^)]*\):\n((?:[ \t].*\n?|\n)*)/gm)) {
    const prefix = /env_prefix\W+(\w*)["']/.exec(whole)?.[1] ?? ''
    const indentation = /^[ \t]+/m.exec(body!)?.[0] ?? ''
    const fields = new RegExp(String.raw`^${indentation}(\w+)[ \t]*:[ \t]*([^=\n]+)(?:=\s*(\w+\([^)]*\)|.*))?`, 'gm')
    for (const [, field, type, given] of body!.matchAll(fields)) {
      if (/Settings|Config/.test(type!) || field === 'model_config') continue
      const alias = /(?:alias|env)\s*=\s*["'](\w+)/.exec(given ?? '')?.[1]
      const plain = /^Field\(\s*(?:default\s*=\s*)?("[^"]*"|'[^']*'|[^,)]*)/.exec(given ?? '')?.[1] ?? given
      const isRequired = plain === undefined || /^(?:\.\.\.|(?!default)\w+\s*=.*|)$/.test(plain)
      const fallback = isRequired ? undefined : (constantOf(plain.replace(/^\[(.*)\]$/, '$1'), source) ?? '')
      const name = alias ?? variableOf(prefix + field!)
      yield {
        name,
        file,
        fallback,
        isRequired: isRequired && !/Optional|None/.test(type!),
        isJsonList: type!.toLowerCase().startsWith('list'),
      }
    }
  }
}

export function settingsOf(found: FoundCommand, properties: readonly Property[]): readonly Setting[] {
  const { project, files, manifest, folder } = found
  // Migrations run with the variables of the service.
  const all = [
    ...files,
    ...project.files.filter(
      file => isBelow(folder, file) && file.endsWith('/env.py') && /alembic|migrat/.test(folderOf(file)),
    ),
  ]
  const source = codeIn(project, all)
  const isBound =
    BINDS_VARIABLES.test(manifest) || (/AutomaticEnv\(\)/.test(source) && source.includes('SetEnvKeyReplacer'))
  const prefix = /SetEnvPrefix\("(\w+)"/.exec(source)?.[1]
  const bound = (key: string): string => variableOf(prefix ? `${prefix}_${key}` : key)
  const placeholders = (text: string, file: string): readonly Setting[] =>
    [...text.matchAll(PLACEHOLDER)].flatMap(([, key, fallback]) =>
      properties.some(one => wordsIn(one.key).join() === wordsIn(key!).join() && one.value !== text) ||
      key!.startsWith('random.')
        ? []
        : {
            name: variableOf(key!),
            file,
            fallback: fallback && resolved(fallback, properties),
            isRequired: fallback === undefined,
          },
    )
  const settings = [
    ...(isBound ? properties : []).map(({ key, value, file }) => ({
      name: bound(key),
      file,
      fallback: resolved(value, properties),
    })),
    ...properties.flatMap(({ key, value, file }) => (key.startsWith('logging.') ? [] : placeholders(value, file))),
    ...all.flatMap(file => {
      const code = codeOf(project, file)
      const annotated = [...code.matchAll(/@\w+\((?:[^()"]|"[^"\n]*")*\)/g)].flatMap(([text]) =>
        placeholders(text, file),
      )
      const defaults = callsOf(isBound ? code : '', /\.SetDefault\(/g).flatMap(({ args: [key, value] }) =>
        literalOf(key)
          ? {
              name: bound(literalOf(key)!),
              file,
              fallback: /"(.*?)"|\d+/.exec(value ?? '')?.[0].replaceAll('"', '') ?? '',
            }
          : [],
      )
      return [
        ...declaredIn(code, file, source),
        ...taggedIn(code, file, source),
        ...readBy(code, file, source),
        ...annotated,
        ...defaults,
      ]
    }),
  ]
  return settings
}
