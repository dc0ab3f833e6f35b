/**
 * Observes what a service does with one test record of `trial init`: which fields it reads or misses, as which types it
 * uses them, and with what it compares them. The code that instrument.ts inserts calls these methods, and those that
 * wrap an expression return its value. The watcher recognises a field of the record by its value.
 */
import { isUserPath } from '../../../workloads/user/scripts/user-place.ts'
import { complaintsIn, type Foreign, namedInText, requiredBy } from './complaints.ts'
import { type Demand, isConstant } from './demands.ts'
import { ofMongoose } from './documents.ts'
import {
  constant,
  type Field,
  ID,
  isBelow,
  isLeaf,
  nameOf,
  namesOf,
  type Path,
  pathOf,
  type Shape,
  text,
  valueAt,
} from './shape.ts'
import { ID_DIGITS } from '../../base/names/record-ids.ts'

/** A constraint or value that is worth trying. Unlike a demand, it is not known to be required. */
export type Idea = Demand & { readonly field?: Field }

const MAX_OPTIONS = 40
/** A longer length in a comparison is treated as an upper limit, which no generated string reaches. */
const MAX_LENGTH = 64
/** These properties are not fields of a record: loggers, promises and type checks look for them on any object. */
const NO_FIELDS = /^(?:then|toJSON|constructor|length|inspect|stack|get[A-Z]\w*|\d+|[_$].*[_$])$/
/** These libraries read fields on the service's behalf, as in `@Payload('sku')`. */
const ACCESSORS = /[\\/]node_modules[\\/](?:lodash|ramda|underscore|@nestjs[\\/].*rpc-params-factory)/

export class Watcher {
  readonly demands: Demand[] = []
  readonly ideas: Idea[] = []
  /** The fields that the service's code has read, including missing fields. */
  readonly reads = new Set<Path>()
  /** The code positions that ran before anything failed. */
  readonly coverage = new Set<number | string>()
  readonly errors: unknown[] = []
  /** The fields for which the service has added an item to a list of errors. */
  readonly objections: Path[] = []
  isParsed = false
  /** The value that was last passed to a validator. */
  private subject: unknown = {}
  private readonly shape: Shape
  private readonly id: number
  /** Maps each value to the paths that hold it. Strings are in lower case, since services normalise them. */
  private readonly leaves = new Map<unknown, Path[]>()
  private readonly objects: (readonly [Path, Foreign])[] = []
  /** Maps the record's objects and their copies to their paths, and other objects to undefined. */
  private readonly paths = new WeakMap<object, Path | undefined>()
  private readonly methods = new Set<Path>()
  private operand: unknown
  /** The field that was read last. */
  private latest: Path | undefined
  /** The string of the record whose length was read last. */
  private measured: string | undefined

  constructor(shape: Shape, id: number) {
    this.shape = shape
    this.id = id
    for (const [path, field] of shape) {
      const value = keyOf(valueAt(shape, path, id))
      if (isLeaf(field) || field.is === 'json') this.leaves.set(value, [...(this.leaves.get(value) ?? []), path])
    }
  }

  /** The fields that hold this value. */
  pathsOf(value: Foreign): readonly Path[] {
    if (typeof value !== 'object' || value === null) return this.leaves.get(keyOf(value)) ?? []
    if (Buffer.isBuffer(value)) return value.length < 100 ? this.pathsOf(value.toString()) : []
    if (!this.paths.has(value)) this.paths.set(value, this.objects.find(([, own]) => isCopy(value, own))?.[0])
    const path = this.paths.get(value)
    return path === undefined ? [] : [path]
  }

  /** Wraps the objects of a value in proxies, which note when the service reads a missing field. */
  watched(value: Foreign, path: Path): Foreign {
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value
    for (const name of Object.keys(value)) value[name] = this.watched(value[name], pathOf(path, name))
    const note = (name: string | symbol, trap: Function): void => {
      if (typeof name !== 'string' || name in value || NO_FIELDS.test(name)) return
      // Other libraries also ask for fields that are optional, or that no record has.
      const caller = callerOf(trap)
      if (isUserPath(caller) || ACCESSORS.test(caller)) this.asked(path, name)
    }
    const get = (target: Foreign, name: string | symbol): unknown => (note(name, get), target[name])
    const has = (target: Foreign, name: string | symbol): boolean => (note(name, has), name in target)
    const given = Array.isArray(value) ? value : new Proxy(value, { get, has })
    this.paths.set(given, path)
    if (!Array.isArray(value)) this.objects.push([path, value])
    return given
  }

  /** Registers an object as a copy of a field, for a client that passes headers in another form, such as a Map. */
  alias(copy: object, path: Path): void {
    this.paths.set(copy, path)
  }

  /**
   * Replaces `JSON.parse` during an experiment.
   * @param fed the text of the record's value
   */
  parsed(source: unknown, parse: () => unknown, fed: string): unknown {
    const written = Buffer.isBuffer(source) ? source.toString() : source
    if (typeof written !== 'string') return parse()
    if (written === fed) this.isParsed = true
    const [path] = written === fed ? ['value'] : this.pathsOf(written)
    if (path === undefined) return parse()
    if (this.shape.get(path)?.is === 'text') this.ideas.push({ path, type: 'json' })
    return this.watched(parse(), path)
  }

  ran(place: number | string): void {
    if (this.errors.length === 0) this.coverage.add(place)
  }

  reached<T>(value: T, place: number): T {
    this.ran(place)
    return value
  }

  read<T>(value: T, ...names: readonly unknown[]): T {
    const isObject = typeof value === 'object'
    if (typeof value === 'string' && names[0] === 'length') this.measured = value
    for (const path of isObject || this.isMarked(value) ? this.pathsOf(value) : []) {
      for (const name of names.filter(one => typeof one === 'string')) {
        if (name === 'length' && isObject && !Array.isArray(value)) this.ideas.push({ path, type: 'array' })
        if (Object.hasOwn(Object(value), name) ? this.shape.has(pathOf(path, name)) : name in Object(value)) {
          if (this.shape.has(pathOf(path, name))) this.asked(path, name)
        } else if (!NO_FIELDS.test(name) && (value as Foreign)[name] === undefined) this.asked(path, name)
      }
    }
    return value
  }

  called<T>(value: T, name: unknown): T {
    if (value === null || value === undefined || typeof name !== 'string' || name in Object(value)) return value
    const type = name in [] ? 'array' : name in Object(0) ? 'number' : name in Object('') ? 'string' : undefined
    for (const path of this.pathsOf(value)) {
      this.methods.add(pathOf(path, name))
      if (type !== undefined) this.demands.push({ path, type })
    }
    return value
  }

  used<T>(value: T, type: string): T {
    const fits =
      type === 'array'
        ? Array.isArray(value)
        : typeof value !== 'object' && !Number.isNaN(type === 'date' ? +new Date(value as string) : Number(value))
    const isMisread = type === 'date' && this.isMarked(value)
    // Code that takes a list or a single item asks of both whether they are lists.
    const into = type === 'array' && typeof value === 'object' ? this.ideas : this.demands
    if (!fits || isMisread) for (const path of this.pathsOf(value)) into.push({ path, type })
    return value
  }

  /** Observes the comparison `typeof tested() === type`. */
  typed<T>(type: T, tested: () => unknown, place: number): T {
    this.ran(place)
    const value = attempt(tested)
    if (typeof value !== type) for (const path of this.pathsOf(value)) this.ideas.push({ path, type: String(type) })
    return type
  }

  left<T>(value: T, place: number): T {
    this.ran(place)
    return (this.operand = value)
  }

  /** Observes the right operand of an equality test such as `===`, after `left` has noted the left operand. */
  right<T>(value: T): T {
    this.offerLength(value, [0])
    this.offer(this.operand, [value])
    this.offer(value, [this.operand])
    return value
  }

  /** Observes the right operand of an ordering comparison such as `<`. */
  bound<T>(value: T): T {
    this.offerLength(value, [1, -1])
    for (const [one, other] of [
      [this.operand, value],
      [value, this.operand],
    ]) {
      if (typeof other !== 'number' || !Number.isFinite(other)) continue
      this.used(one, 'number')
      if (one !== this.id) this.offer(one, other > 1 ? [other + 1, other - 1] : [other + 1])
    }
    return value
  }

  /** Observes a key that is looked up in an object, a list, the cases of a `switch`, a pattern or a string. */
  among<T>(key: T, container: () => unknown): T {
    const within: Foreign = attempt(container)
    if (within === undefined || within === null) return key
    const [pattern, tested] = key instanceof RegExp ? [key, within] : [within, key]
    if (pattern instanceof RegExp) for (const path of this.pathsOf(tested)) this.ideas.push({ path, pattern })
    else if (typeof within === 'string' && typeof key === 'string') {
      const fields = [constant(key), text(`${key}${ID}`), text(`${ID}${key}`)]
      for (const path of this.pathsOf(within)) this.ideas.push(...fields.map(field => ({ path, field })))
    } else if (this.pathsOf(key).length > 0) this.offer(key, attempt(() => keysOf(within)) ?? [])
    else if (typeof key === 'string') this.read(within, key)
    else if (key === 0 && !Array.isArray(within)) this.used(within, 'array')
    return key
  }

  /** Observes the result of a function that is named after a format, such as `isEmail`. */
  tested<T>(result: T, given: () => unknown, type: string): T {
    if (result === false) for (const path of this.pathsOf(attempt(given))) this.ideas.push({ path, type })
    return result
  }

  /** Observes a push to a list of errors, and blames the field read last. Coverage alone would reward the error. */
  objected<T>(complaint: T): T {
    if (this.latest !== undefined) this.objections.push(this.latest)
    return complaint
  }

  caught(error: unknown = 'an error that the service ignores'): void {
    if (this.errors.includes(error) || this.id === 0) return
    this.errors.push(error)
    const complaints = attempt(() => this.located(complaintsIn(error, ''), this.subject)) ?? []
    this.demands.push(...complaints, ...(attempt(() => this.ofDocuments(error)) ?? []))
    if (complaints.length === 0) this.complained(attempt(() => String((error as Error).message ?? error)) ?? '')
  }

  /**
   * Derives demands from MongoDB errors. mongoose names the fields of its document, not those of the record, and the
   * driver does not say which value is an invalid ObjectId.
   */
  private ofDocuments(error: unknown): readonly Demand[] {
    const own = [...this.shape].filter(([path]) => isBelow(path, 'value'))
    if (/\b24[ -](?:character )?hex/.test(String(error)))
      for (const [path] of own) if (/id$/i.test(path)) this.ideas.push({ path, type: 'objectid' })
    return ofMongoose(error).flatMap(({ names, value, ...demand }) => {
      const named = own.flatMap(([path]) => (path.endsWith(pathOf('', ...names)) ? path : []))
      const objects = this.objects.flatMap(([path]) => (path.startsWith('value') ? pathOf(path, ...names) : []))
      const paths = value === undefined ? objects : [named, this.pathsOf(value)].find(({ length }) => length > 0)
      return (paths ?? []).map(path => ({ ...demand, path }))
    })
  }

  /** Derives demands from an error message or a log. An ORM's field names usually match those of the record. */
  complained(message: string): void {
    for (const { name, type, isMissing } of namedInText(message)) {
      const held = [...this.shape.keys()].filter(path => isBelow(path, 'value') && nameOf(path) === name)
      const shown = new RegExp(`\\b${name}: "([^"]*)"`).exec(message)?.[1]
      const objects = this.objects.map(([path]) => path).filter(path => path.startsWith('value'))
      const paths = isMissing ? objects.map(path => pathOf(path, name)) : shown ? this.pathsOf(shown) : held
      this.demands.push(...paths.map(path => ({ path, type })))
    }
    const quoted = [...this.leaves].filter(([value]) => this.isMarked(value) && message.includes(value as string))
    const type = /uuid|e-?mail|date|url|number|integer/i.exec(message.replace(/\S*\d{7}\S*/g, ''))?.[0]
    if (quoted.length === 1 && type !== undefined) this.ideas.push(...quoted[0]![1].map(path => ({ path, type })))
  }

  catching(handler: Foreign): unknown {
    if (typeof handler !== 'function') return handler
    return (error: unknown) => (this.caught(error), handler(error))
  }

  /** Observes an argument of a function that may be a validator. */
  checked<T>(value: T, index: number): T {
    if (index === 0 || this.sourceOf(value) !== undefined) this.subject = value
    return value
  }

  /**
   * Translates the paths in a validator's demands into paths of the record. The validator may have been given the
   * record, a part of it, or an object assembled from parts.
   * @param demands their paths are relative to `subject`, and begin with an empty name
   */
  located(demands: readonly Demand[], subject: unknown): readonly Demand[] {
    return demands.flatMap(demand => {
      const names = namesOf(demand.path).slice(1)
      let inner: Foreign = subject
      for (let at = 0; at <= names.length; inner = inner?.[names[at]!], at++) {
        const source = this.sourceOf(inner)
        if (source !== undefined) return { ...demand, path: pathOf(source, ...names.slice(at)) }
      }
      return typeof subject === 'object' && names.length > 0 ? { ...demand, path: pathOf('value', ...names) } : []
    })
  }

  private sourceOf(value: unknown): Path | undefined {
    const paths = this.pathsOf(value)
    return paths.find(path => this.reads.has(path)) ?? (typeof value === 'object' ? paths[0] : undefined)
  }

  /**
   * Observes the result of a validator.
   * @param involved returns the validator and its arguments
   */
  validated<T>(result: T, involved: () => readonly Foreign[]): T {
    const { subject } = this
    const take = (said: Foreign): void => {
      const others = said === false ? involved() : []
      const complaints = [said, ...others].flatMap(one => complaintsIn(one, ''))
      const schema = others.map(one => one?.schema ?? one).find(one => one?.type === 'object' && one.properties)
      this.demands.push(...this.located(complaints.length > 0 ? complaints : requiredBy(schema, ''), subject))
    }
    const safely = (said: unknown): void => attempt(() => take(said))
    if (result instanceof Promise) result.then(safely, safely)
    else safely(result)
    return result
  }

  private asked(path: Path, name: string): void {
    if (this.methods.has(pathOf(path, name))) return
    this.reads.add((this.latest = pathOf(path, name)))
    this.ran(name)
  }

  /** Returns whether a string surely comes from this experiment. Other values may equal a field by chance. */
  private isMarked(value: unknown): boolean {
    if (typeof value !== 'string') return false
    return value.includes(String(this.id)) || (value.endsWith('-7') && this.leaves.has(value))
  }

  private offerLength(limit: unknown, offsets: readonly number[]): void {
    const { measured } = this
    this.measured = undefined
    if (typeof limit !== 'number' || limit < 2 || limit > MAX_LENGTH || this.operand !== measured?.length) return
    for (const path of this.pathsOf(measured))
      this.ideas.push(...offsets.map(by => ({ path, type: 'string', min: limit + by, max: limit + by })))
  }

  private offer(value: unknown, others: readonly unknown[]): void {
    if (typeof value === 'object' && !Buffer.isBuffer(value)) return
    // A value that contains an id comes from this record or an earlier one, and is not a constant of the service.
    const options = others.filter(isConstant).filter(one => one !== value && one !== '' && !ID_DIGITS.test(String(one)))
    for (const path of this.pathsOf(value)) {
      // A seeded row is read without a proxy, so only this comparison shows that the service has got further.
      if (path.startsWith('rows')) this.ran(path)
      for (const option of options.slice(0, MAX_OPTIONS)) this.ideas.push({ path, field: constant(option) })
    }
  }
}

const keyOf = (value: unknown): unknown => (typeof value === 'string' ? value.toLowerCase() : value)

function keysOf(container: Foreign): readonly unknown[] {
  if (Array.isArray(container)) return container
  if (container instanceof Map || container instanceof Set) return [...container.keys()]
  if (typeof container.eventNames === 'function') return container.eventNames()
  return Object.keys(container)
}

/** Recognises a copy made by a spread or a validator: it shares a value, and has a subset or superset of the fields. */
function isCopy(value: Foreign, original: Foreign): boolean {
  const valueOf = (name: string): unknown => Object.getOwnPropertyDescriptor(value, name)?.value
  const own = Object.keys(original)
  const isShared = (name: string): boolean =>
    valueOf(name) === original[name] || (Buffer.isBuffer(original[name]) && valueOf(name) === String(original[name]))
  if (ArrayBuffer.isView(value) || !own.some(isShared)) return false
  const names = Object.keys(value).filter(name => valueOf(name) !== undefined)
  return own.every(name => names.includes(name)) || names.every(name => own.includes(name))
}

/** Swallows errors, because an expression that only the watcher evaluates must not disturb the service. */
function attempt<T>(code: () => T): T | undefined {
  try {
    return code()
  } catch {
    return undefined
  }
}

/** Returns the file of the code that called the given function. */
function callerOf(called: Function): string {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  Object.assign(Error, { prepareStackTrace: (_: Error, calls: unknown) => calls, stackTraceLimit: 1 })
  Error.captureStackTrace(holder, called)
  const file = holder.stack?.[0]?.getFileName()
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  return file ?? ''
}
