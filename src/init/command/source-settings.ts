/**
 * Finds the environment variables and flags that a program's source code reads, so that `trial init` can set them. It
 * recognises calls such as `getenv`, the struct tags of Go, and the settings classes of pydantic.
 */
import type { ProgramCode } from '../parsers/code/program-code.ts'
import {
  argumentOf,
  calleeOf,
  type DeclaredType,
  dottedName,
  type Expression,
  type Variable,
} from '../parsers/code/syntax.ts'

export interface Setting {
  /** The name of a variable, or of a flag with its dashes. */
  readonly name: string
  readonly file: string
  /** The default value. It is empty if the program computes it, and undefined if there is none. */
  readonly fallback: string | undefined
  /** Whether the program fails to start without this setting. */
  readonly isRequired?: boolean
  /** Whether the program parses the value as a JSON list. */
  readonly isJsonList?: boolean
}

/** `spring.kafka.bootstrap-servers` gives `SPRING_KAFKA_BOOTSTRAP_SERVERS`. */
export const variableOf = (key: string): string => key.replace(/\W+/g, '_').toUpperCase()

const VARIABLE = /^[A-Z][A-Z\d_]+$/
/** Matches the names of functions and objects that read variables. It is loose because projects write wrappers. */
const READER = /[eE]nv|ENV|^config$|^viper\.(?:Get|SetDefault)|[cC]onfig\w*\.get\w*$/
const MAX_NESTING = 5

/** Returns the text of a default value: undefined if there is no expression, and empty if it is not a constant. */
export function fallbackOf(code: ProgramCode, value: Expression | undefined): string | undefined {
  if (value?.is === 'list') return value.items.map(item => fallbackOf(code, item)).join()
  return value && (code.constantOf(value) ?? '')
}

/** Returns the `b` of `a or b`, `a ?? b` and `Optional.ofNullable(a).orElse(b)`. */
function alternativeTo(read: Expression): Expression | undefined {
  const { parent } = read
  if (parent?.is === 'operation' && ['or', '||', '??', '?:'].includes(parent.text))
    return parent.items[0] === read ? parent.items[1] : alternativeTo(parent)
  const outer = calleeOf(parent) === 'ofNullable' ? parent!.parent?.parent : undefined
  return calleeOf(outer) === 'orElse' ? outer!.items[0] : undefined
}

/** Returns the environment variable that this expression reads directly, if any. */
export function variableReadBy(code: ProgramCode, read: Expression): Setting | undefined {
  const { is, text, of, items, named, source } = read
  const file = source.path
  if (is === 'member')
    return of?.text === 'env' && VARIABLE.test(text)
      ? { name: text, file, fallback: fallbackOf(code, alternativeTo(read)) }
      : undefined
  const reader = is === 'call' || is === 'index' ? dottedName(of) : ''
  if (!READER.test(reader)) return undefined
  const at = items.slice(0, 2).findIndex(item => VARIABLE.test(code.constantOf(item) ?? ''))
  if (at < 0) return undefined
  const fallback = fallbackOf(code, named.get('default') ?? items.slice(at + 1).at(-1) ?? alternativeTo(read))
  const throws = is === 'index' ? file.endsWith('.py') : /must|requir|^config$|^env\b/i.test(reader)
  return { name: code.constantOf(items[at])!, file, fallback, isRequired: fallback === undefined && throws }
}

function flagOf(code: ProgramCode, call: Expression): Setting | undefined {
  const { items, named, source } = call
  const texts = items.flatMap(item => (item.is === 'string' ? item.text : []))
  const isOfGo = /^p?flag\.(?:String|Int)(?:Var)?$/.test(dottedName(call))
  if (!isOfGo && calleeOf(call) !== 'add_argument' && dottedName(call) !== 'click.option') return undefined
  const name = isOfGo ? texts[0] && `--${texts[0]}` : texts.find(one => one.startsWith('--'))
  const fallback = fallbackOf(code, isOfGo ? items.at(-2) : named.get('default'))
  return name ? { name, file: source.path, fallback, isRequired: named.get('required')?.text === 'True' } : undefined
}

const tagOf = ({ tags }: Variable, ...keys: readonly string[]): string | undefined =>
  keys.map(key => tags?.get(key)).find(value => value !== undefined)

/** Returns the prefixes of a Go struct's variables. A nested struct may have a different prefix for each use. */
function prefixesOf(code: ProgramCode, type: DeclaredType, depth = 0): readonly string[] {
  const uses = code.types.flatMap(owner =>
    (owner.fields ?? []).filter(field => field.type?.name === type.name).map(field => ({ owner, field })),
  )
  const joining = (prefix = ''): string => (prefix === '' ? '' : `${prefix}_`)
  if (uses.length === 0 || depth > MAX_NESTING) {
    const call = code.callsOf('Process', 'MustProcess').find(one => dottedName(one).startsWith('envconfig.'))
    return [joining(code.constantOf(call?.items[0]))]
  }
  return uses.flatMap(({ owner, field }) => {
    const own =
      tagOf(field, 'envPrefix', 'env-prefix') ?? optionOf(field, 'prefix') ?? joining(tagOf(field, 'envconfig'))
    return prefixesOf(code, owner, depth + 1).map(outer => outer + own)
  })
}

/** Reads an option of a struct tag, such as `default` in `env:"PORT, default=80"`. */
const optionOf = (field: Variable, name: string): string | undefined => tagOf(field, 'env')?.split(`${name}=`)[1]

function taggedIn(code: ProgramCode, type: DeclaredType, file: string): readonly Setting[] {
  return (type.fields ?? []).flatMap(field => {
    const [name = '', ...options] = tagOf(field, 'env', 'envconfig', 'mapstructure')?.split(',') ?? []
    const isStruct = code.types.some(one => one.name === field.type?.name && one.fields !== undefined)
    if (!VARIABLE.test(name) || isStruct) return []
    const fallback = tagOf(field, 'envDefault', 'env-default', 'default') ?? optionOf(field, 'default')
    const isRequired =
      options.some(option => ['required', 'notEmpty'].includes(option.trim())) ||
      tagOf(field, 'required', 'env-required') === 'true' ||
      tagOf(field, 'validate')?.split(',').includes('required') === true
    return [...new Set(prefixesOf(code, type))].map(prefix => ({
      name: variableOf(prefix + name),
      file,
      fallback,
      isRequired,
    }))
  })
}

const isSettings = ({ bases = [] }: DeclaredType): boolean => bases.some(base => base.endsWith('Settings'))

/** Reads pydantic's `env_prefix` from `model_config` or `class Config`, in the class or in a base class. */
function envPrefixOf(code: ProgramCode, type: DeclaredType, depth = 0): string | undefined {
  const fieldOf = (owner: DeclaredType | undefined, name: string) =>
    owner?.fields?.find(field => field.name === name)?.value
  const inner = code.types.find(({ name, outer }) => name === 'Config' && outer?.at(-1) === type.name)
  const base = depth > MAX_NESTING ? undefined : code.types.find(({ name }) => type.bases?.includes(name))
  const own = code.constantOf(fieldOf(type, 'model_config')?.named.get('env_prefix') ?? fieldOf(inner, 'env_prefix'))
  return own ?? (base && envPrefixOf(code, base, depth + 1))
}

/** Returns a setting for each field of a pydantic `BaseSettings` class. */
function declaredIn(code: ProgramCode, owner: DeclaredType, file: string): readonly Setting[] {
  const prefix = envPrefixOf(code, owner) ?? ''
  return (owner.fields ?? []).flatMap(({ name, type, value, annotations = [] }) => {
    const isNested = code.types.some(one => one.name === type?.name && one.fields !== undefined)
    if (type === undefined || type.name === 'ClassVar' || isNested || name === 'model_config') return []
    const field = [value, ...annotations].find(one => calleeOf(one) === 'Field')
    const alias = ['validation_alias', 'alias', 'env'].map(key => field?.named.get(key)).find(Boolean)
    const given = field === undefined || field !== value ? value : argumentOf(field, 'default', 'default_factory')
    // In pydantic, `...` marks a required field.
    const hasDefault = given !== undefined && given.text !== '...'
    return {
      name: code.constantOf(alias?.items[0] ?? alias) ?? variableOf(prefix + name),
      file,
      fallback: hasDefault ? fallbackOf(code, given) : undefined,
      isRequired: !hasDefault && type.name !== 'Optional',
      isJsonList: type.name.toLowerCase() === 'list',
    }
  })
}

export const settingsIn = (code: ProgramCode): readonly Setting[] =>
  code.sources.flatMap(({ path, types, expressions }) => [
    ...types.flatMap(type =>
      path.endsWith('.py') && isSettings(type) ? declaredIn(code, type, path) : taggedIn(code, type, path),
    ),
    ...expressions.flatMap(
      one => variableReadBy(code, one) ?? (one.is === 'call' ? flagOf(code, one) : undefined) ?? [],
    ),
  ])
