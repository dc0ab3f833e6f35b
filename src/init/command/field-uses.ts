/**
 * Finds which JSON keys a program reads from its Kafka records, by following the decoded value through the variables
 * and calls of its source code. `trial init` puts these keys into its test records.
 */
import { functionAround, type ProgramCode } from '../parsers/code/program-code.ts'
import { annotationOf, calleeOf, dottedName, type Expression } from '../parsers/code/syntax.ts'
import { type Path, pathOf } from '../records/shape.ts'
import type { Language } from './found-command.ts'
import { modelFieldsIn } from './model-fields.ts'

/** Maps each field that is read to the type that the surrounding code implies, if any. */
export type FieldUses = ReadonlyMap<Path, string | undefined>

/** These functions parse JSON into an untyped value. */
const DECODER = /(?:json\.loads|JSON\.parse|\.readTree|\.parseString|^JSONObject)$/
const GETTER = /^(?:get|opt|path$|pop$)/
/** Lists, by type, the functions, methods and casts that imply that a value has this type. */
const IMPLIED_TYPES: Readonly<Record<string, readonly string[]>> = {
  number: [
    ...'int float Decimal Number parseInt parseFloat BigInt round abs fromtimestamp float64'.split(' '),
    ...'asLong asInt asDouble getLong getInt getDouble'.split(' '),
  ],
  uuid: ['UUID', 'fromString'],
  date: ['fromisoformat', 'isoparse', 'Date'],
  boolean: ['asBoolean', 'getBoolean', 'bool'],
  object: ['items', 'keys', 'values'],
  array: ['map', 'forEach', 'reduce'],
}
const ARITHMETIC = ['*', '/', '<', '>', '<=', '>=']
const MAX_DEPTH = 5
const MAX_PASSES = 5

const typeImpliedBy = (name = ''): string | undefined =>
  Object.keys(IMPLIED_TYPES).find(type => IMPLIED_TYPES[type]!.includes(name))

function typeAround(use: Expression): string | undefined {
  const { parent } = use
  const own = use.is === 'call' ? (use.items[1]?.is === 'number' ? 'number' : typeImpliedBy(calleeOf(use))) : undefined
  if (own !== undefined || parent === undefined) return own
  if (parent.is === 'operation') return ARITHMETIC.includes(parent.text) ? 'number' : undefined
  if (parent.is === 'cast') return typeImpliedBy(parent.types[0]?.name)
  const name = parent.is === 'member' ? parent.text : calleeOf(parent)
  return name === 'str' || name === 'asText'
    ? typeAround(name === 'str' ? parent : (parent.parent ?? parent))
    : typeImpliedBy(name)
}

/** Tracks which names hold parts of a record. Scopes are ignored, so a record is also followed through queues. */
class RecordFlow {
  private readonly code: ProgramCode
  private readonly hasProperties: boolean
  /** Maps the name of a variable, or `name()` for the result of a function, to the part of the record it holds. */
  private readonly paths = new Map<string, Path>()

  /** @param hasProperties whether the language reads JSON keys as `a.b` */
  constructor(code: ProgramCode, hasProperties: boolean) {
    this.code = code
    this.hasProperties = hasProperties
    for (const { items } of code.callsOf('Unmarshal'))
      if (items[0]?.text.toLowerCase() === 'value') this.bind(items[1]?.text, 'value')
    for (const one of code.variables) if (annotationOf(one, 'Payload')) this.bind(one.name, 'value')
    this.spread()
    // A function that is only registered, and never called, is treated as a handler that receives the record.
    const called = new Set(code.calls.map(calleeOf))
    const passed = new Set(
      code.expressions.flatMap(({ text, is, parent }) => (parent && (is === 'name' || is === 'member') ? text : [])),
    )
    for (const one of code.sources.flatMap(({ path, functions }) => (path.endsWith('.py') ? functions : [])))
      if (annotationOf(one, 'subscriber', 'agent') || (passed.has(one.name) && !called.has(one.name)))
        this.bind(one.parameters[0]?.name, 'value')
    this.spread()
  }

  /** Returns the part of the record that an expression stands for. */
  pathAt(expression: Expression | undefined): Path | undefined {
    if (expression === undefined) return undefined
    const { is, text, of, items } = expression
    const below = (owner: Expression | undefined, key: Expression | undefined): Path | undefined => {
      const path = this.pathAt(owner)
      const name = path === undefined || key?.is === 'number' ? undefined : this.code.constantOf(key)
      return (
        path &&
        (key?.is === 'number' ? pathOf(path, 0) : name && /^[\w.@-]+$/.test(name) ? pathOf(path, name) : undefined)
      )
    }
    switch (is) {
      case 'name':
        return this.paths.get(text)
      case 'cast':
        return this.pathAt(of)
      case 'index':
        return below(of, items[0])
      case 'operation':
        return ['or', '||', '??', '?:', 'if'].includes(text) ? this.pathAt(items[0]) : undefined
      case 'member': {
        const path = this.pathAt(of)
        const isMethod = expression.parent?.is === 'call' && expression.parent.of === expression
        if (path !== undefined && this.hasProperties && !isMethod && text !== 'length') return pathOf(path, text)
        // `record.value` is the value of a Kafka record, but `.value` of a constant such as `Status.PAID` is not.
        const isOfRecord = of?.is === 'name' && of.text[0] !== of.text[0]!.toUpperCase()
        return text === 'value' && isOfRecord ? 'value' : undefined
      }
      case 'call': {
        const name = calleeOf(expression)
        if (DECODER.test(dottedName(of))) return this.pathAt(items[0]) ?? 'value'
        if (
          name === 'readValue' &&
          items[1]?.types.some(type => type.name.endsWith('Map') || type.arguments[0]?.name.endsWith('Map'))
        )
          return 'value'
        if (name === 'value') return this.pathAt(of)
        return (
          (GETTER.test(name) ? below(of?.of, items[0]) : undefined) ??
          this.paths.get(`${name}()`) ??
          this.decoded(expression)
        )
      }
      default:
        return undefined
    }
  }

  /** Recognises a library call that decodes the whole value, such as `deserializer(message.value(), context)`. */
  private decoded(call: Expression): Path | undefined {
    const isDecoder = /deseriali[sz]e|decode|parse/i.test(calleeOf(call))
    return isDecoder && this.pathAt(call.items[0] ?? call.of?.of) === 'value' ? 'value' : undefined
  }

  private bind(name: string | undefined, path: Path | undefined): void {
    if (name && path !== undefined && !this.paths.has(name) && path.split('\t').length <= MAX_DEPTH)
      this.paths.set(name, path)
  }

  private spread(): void {
    const { code } = this
    const functions = new Map<string, typeof code.functions>()
    for (const one of code.functions) functions.set(one.name, [...(functions.get(one.name) ?? []), one])
    for (let pass = 0; pass < MAX_PASSES; pass++) {
      for (const { name, value, isItem } of code.variables) {
        const path = this.pathAt(value)
        // A loop over the whole value is taken to iterate over a stream or batch of records.
        this.bind(name, path !== undefined && isItem && path !== 'value' ? pathOf(path, 0) : path)
      }
      for (const call of code.calls)
        for (const { parameters } of functions.get(calleeOf(call) || '()') ?? [])
          for (const [at, { name }] of parameters.entries())
            this.bind(name, this.pathAt(call.named.get(name) ?? call.items[at]))
      for (const one of code.expressions) {
        const path = one.is === 'operation' && one.text === 'return' ? this.pathAt(one.items[0]) : undefined
        const owner = path && functionAround(one)?.name
        if (owner) this.bind(`${owner}()`, path)
      }
    }
  }
}

export function fieldUsesIn(code: ProgramCode, language: Language): FieldUses {
  const flow = new RecordFlow(code, language === 'node')
  const uses = new Map<Path, string | undefined>(
    language === 'python' ? modelFieldsIn(code, one => flow.pathAt(one)) : [],
  )
  const use = (path: Path | undefined, type?: string): void => {
    if (path !== undefined && path !== 'value') uses.set(path, uses.get(path) ?? type)
  }
  const lists = new Map(
    code.variables.flatMap(({ name, value, isItem }) => (isItem && value ? [[name, value] as const] : [])),
  )
  for (const expression of code.expressions) {
    const { is, text, items, parent } = expression
    const isAssigned = parent?.is === 'operation' && parent.text === '=' && parent.items[0] === expression
    const path = isAssigned ? undefined : flow.pathAt(expression)
    if (path !== undefined) use(path, typeAround(expression))
    // The keys may come from a list, as in `for key in ("id", "total"): if key not in record`.
    const [owner, key] =
      is === 'operation' && text === 'in'
        ? [items[1], items[0]]
        : [expression.of, is === 'index' ? items[0] : undefined]
    const list = key?.is === 'name' ? lists.get(key.text) : undefined
    const whole = list && flow.pathAt(owner)
    for (const item of whole ? (code.valuesOf(list)[0] ?? list).items : [])
      if (item.is === 'string') use(pathOf(whole!, item.text))
  }
  return uses
}
