/** Follows a decoded record through variables and calls, and collects the keys that the code reads from it. */
import { functionAround, type ProgramCode } from '../parsers/code/program-code.ts'
import { annotationOf, calleeOf, dottedName, type Expression } from '../parsers/code/syntax.ts'
import { type Path, pathOf } from '../records/shape.ts'
import type { Language } from './found-command.ts'
import { modelFieldsIn } from './model-fields.ts'

/** With the type that the code around it shows, if any. */
export type FieldUses = ReadonlyMap<Path, string | undefined>

/** They give JSON without a type. */
const DECODER = /(?:json\.loads|JSON\.parse|\.readTree|\.parseString|^JSONObject)$/
const GETTER = /^(?:get|opt|path$|pop$)/
/** What a value must be, by the function that takes it, the method that is called on it, or the type it is cast to. */
const DEMANDS: Readonly<Record<string, readonly string[]>> = {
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

const demandOf = (name = ''): string | undefined => Object.keys(DEMANDS).find(type => DEMANDS[type]!.includes(name))

function typeAround(use: Expression): string | undefined {
  const { parent } = use
  const own = use.is === 'call' ? (use.items[1]?.is === 'number' ? 'number' : demandOf(calleeOf(use))) : undefined
  if (own !== undefined || parent === undefined) return own
  if (parent.is === 'operation') return ARITHMETIC.includes(parent.text) ? 'number' : undefined
  if (parent.is === 'cast') return demandOf(parent.types[0]?.name)
  const name = parent.is === 'member' ? parent.text : calleeOf(parent)
  return name === 'str' || name === 'asText'
    ? typeAround(name === 'str' ? parent : (parent.parent ?? parent))
    : demandOf(name)
}

/** Names count across functions and files, so a record is also followed through a queue or a field. */
class RecordFlow {
  private readonly code: ProgramCode
  private readonly hasProperties: boolean
  /** By the name of a variable, or of a function with `()` for its result. */
  private readonly paths = new Map<string, Path>()

  /** @param hasProperties the language reads keys as `a.b` */
  constructor(code: ProgramCode, hasProperties: boolean) {
    this.code = code
    this.hasProperties = hasProperties
    for (const { items } of code.callsOf('Unmarshal'))
      if (items[0]?.text.toLowerCase() === 'value') this.bind(items[1]?.text, 'value')
    for (const one of code.variables) if (annotationOf(one, 'Payload')) this.bind(one.name, 'value')
    this.spread()
    // A client or a framework calls a handler that the code only registers.
    const called = new Set(code.calls.map(calleeOf))
    const passed = new Set(
      code.expressions.flatMap(({ text, is, parent }) => (parent && (is === 'name' || is === 'member') ? text : [])),
    )
    for (const one of code.sources.flatMap(({ path, functions }) => (path.endsWith('.py') ? functions : [])))
      if (annotationOf(one, 'subscriber', 'agent') || (passed.has(one.name) && !called.has(one.name)))
        this.bind(one.parameters[0]?.name, 'value')
    this.spread()
  }

  /** The part of the record that an expression stands for. */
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
        // The value of a consumer's record, but not that of a constant such as `Status.PAID`.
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

  /** What a function of a library makes of the whole value, as `deserializer(message.value(), context)` does. */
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
        // A loop over the whole value is one over a stream or batch of records.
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
    // `for key in ("id", "total"): if key not in record`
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
