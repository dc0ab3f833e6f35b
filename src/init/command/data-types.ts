/**
 * Describes the classes, records, structs and enums of a program as they appear in JSON, for Java, Kotlin, Go, Python
 * and TypeScript. `trial init` builds test records from these descriptions (see record-shapes.ts).
 */
import type { ProgramCode } from '../parsers/code/program-code.ts'
import {
  annotationOf,
  argumentOf,
  calleeOf,
  type DeclaredType,
  dottedName,
  type SourceFile,
  type TypeUse,
  typeUse,
  type Variable,
} from '../parsers/code/syntax.ts'
import { wordsIn } from '../../base/text/identifier-words.ts'

export interface DataField {
  readonly name: string
  readonly type: TypeUse
  /** A value that an annotation allows, or the default. */
  readonly value?: string | undefined
  /** A Java date pattern from `@JsonFormat`. */
  readonly pattern?: string | undefined
}

export interface DataType {
  readonly name: string
  /** The name with its package, as Java's class loader spells it. */
  readonly qualified?: string
  /** The types whose fields this type inherits. */
  readonly bases?: readonly string[]
  readonly fields?: readonly DataField[]
  /** The values of an enum. */
  readonly constants?: readonly string[]
  /** If this type is an alias, the type for which it stands. */
  readonly alias?: TypeUse
}

const NOT_SENT = ['JsonIgnore', 'GeneratedValue', 'Version', 'ManyToOne', 'OneToMany']
const RENAMING = ['JsonProperty', 'SerializedName', 'SerialName', 'JsonbProperty']

const renamed = (code: ProgramCode, field: Variable): string | undefined =>
  code.constantOf(argumentOf(annotationOf(field, ...RENAMING), 'value'))

function jvmType(code: ProgramCode, source: SourceFile, type: DeclaredType, isAllSnake: boolean): DataType {
  const { name, outer = [], bases = [] } = type
  const qualified = [source.package ?? [], [...outer, name].join('$')].flat().join('.')
  if (type.constants !== undefined) {
    const hasValues = source.annotations.some(one => calleeOf(one) === 'JsonValue')
    const constants = type.constants.map(
      one => renamed(code, one) ?? (hasValues ? code.constantOf(one.value) : undefined) ?? one.name,
    )
    return { name, qualified, constants }
  }
  const naming = argumentOf(annotationOf(type, 'JsonNaming'), 'value')?.types[0]?.name
  const isSnake = naming?.startsWith('Snake') ?? isAllSnake
  const fields = (type.fields ?? []).flatMap(field => {
    if (field.type === undefined || field.isStatic || annotationOf(field, ...NOT_SENT)) return []
    return {
      name: renamed(code, field) ?? (isSnake ? wordsIn(field.name).join('_') : field.name),
      type: annotationOf(field, 'Email') ? typeUse('email') : field.type,
      pattern: code.constantOf(annotationOf(field, 'JsonFormat')?.named.get('pattern')),
    }
  })
  return { name, qualified, bases, fields }
}

function goType(code: ProgramCode, { name, bases = [], fields = [], alias }: DeclaredType): DataType {
  if (alias !== undefined) {
    const constants = code.variables.flatMap(({ type, value }) =>
      type?.name === name && value?.is === 'string' ? value.text : [],
    )
    return constants.length > 0 ? { name, constants } : { name, alias }
  }
  const sent = fields.flatMap(({ name: own, type, tags, isStatic }) => {
    const [tag, ...options] = tags?.get('json')?.split(',') ?? []
    if (isStatic || tag === '-' || own[0] !== own[0]!.toUpperCase() || own.startsWith('_')) return []
    const rules = (tags?.get('validate') ?? tags?.get('binding'))?.split(',') ?? []
    const format = options.includes('string')
      ? 'digits'
      : ['uuid', 'email'].find(one => rules.some(rule => rule.startsWith(one)))
    const value = rules
      .find(rule => rule.startsWith('oneof='))
      ?.split('=')[1]!
      .split(' ')[0]
    return { name: tag || own, type: format === undefined || type!.name === 'List' ? type! : typeUse(format), value }
  })
  return { name, bases, fields: sent }
}

const isEnum = (code: ProgramCode, { name, arguments: [first] }: TypeUse): boolean =>
  name === 'Optional' && first !== undefined
    ? isEnum(code, first)
    : code.types.some(type => type.name === name && type.constants !== undefined)

function pythonType(code: ProgramCode, { name, bases = [], fields = [], constants }: DeclaredType): DataType {
  if (constants !== undefined)
    return { name, constants: constants.map(one => code.constantOf(one.value) ?? one.name.toLowerCase()) }
  const config = fields.find(field => field.name === 'model_config')?.value
  const isCamel = dottedName(config?.named.get('alias_generator')).endsWith('to_camel')
  const sent = fields.flatMap(({ name: own, type, value, annotations = [] }) => {
    if (type === undefined || type.name === 'ClassVar' || own.startsWith('_') || own === 'model_config') return []
    const field = [value, ...annotations].find(one => calleeOf(one) === 'Field')
    const given = field !== undefined && field === value ? argumentOf(field, 'default') : value
    // An optional enum is left out, because each of its values asks for special handling, which may be a failure.
    if (given?.is === 'other' && given.text === 'None' && isEnum(code, type)) return []
    const camel = own.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase())
    return {
      name:
        code.constantOf(field?.named.get('validation_alias') ?? field?.named.get('alias')) ?? (isCamel ? camel : own),
      type,
      // A default value is known to be valid, as in `event_type: str = "order.created"`.
      value: (given?.is === 'string' && given.text) || undefined,
    }
  })
  return { name, bases, fields: sent }
}

function nodeType(code: ProgramCode, { name, bases = [], fields = [], constants, alias }: DeclaredType): DataType {
  if (alias !== undefined) return { name, alias }
  if (constants !== undefined) return { name, constants: constants.flatMap(one => code.constantOf(one.value) ?? []) }
  return {
    name,
    bases,
    fields: fields.flatMap(({ name: own, type, isStatic }) => (type && !isStatic ? { name: own, type } : [])),
  }
}

/** @param isSnake whether the settings of Jackson turn all names into snake_case */
export const dataTypesOf = (code: ProgramCode, isSnake: boolean): readonly DataType[] =>
  code.sources.flatMap(source =>
    source.types.map(type => {
      if (source.path.endsWith('.java') || source.path.endsWith('.kt')) return jvmType(code, source, type, isSnake)
      return (source.path.endsWith('.go') ? goType : source.path.endsWith('.py') ? pythonType : nodeType)(code, type)
    }),
  )
