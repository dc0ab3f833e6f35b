/**
 * Chooses values for the fields of the test records that `trial init` builds. The first guess follows from the name of
 * a field. Later values satisfy a demand: a constraint that the service, a validator or a database has revealed.
 */
import fc from 'fast-check'
import { uuidOf } from '../../service/definition/feeds/uuid-of.ts'
import type { Hints } from './hints.ts'
import {
  ABSENT,
  type Constant,
  constant,
  type Field,
  ID,
  isBelow,
  leafValue,
  nameOf,
  OBJECT,
  type Path,
  text,
} from './shape.ts'

/** A constraint on a field, in the terms of JSON Schema. A path alone says that the field is missing or wrong. */
export interface Demand {
  readonly path: Path
  /** A type or a format, in any library's spelling: `integer`, `isUuid`, `date-time`. */
  readonly type?: string | undefined
  readonly options?: readonly unknown[] | undefined
  /** `min` and `max` limit a number, or the length of a string. */
  readonly min?: number | undefined
  readonly max?: number | undefined
  readonly pattern?: RegExp | undefined
  readonly isUnique?: boolean | undefined
  readonly isForbidden?: boolean | undefined
}

const SOME_ID = 1_000_000
const DATE = '2026-01-01T00:00:00.000Z'
const LATER = '2036-01-01T00:00:00.000Z'

/** `orderId` and `ORDER_ID` give `order-id`. */
const wordsOf = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1-$2')
    .replace(/[^A-Za-z\d]+/g, '-')
    .toLowerCase()

const ending = (words: string): RegExp => new RegExp(`(?:^|-)(?:${words.replaceAll(' ', '|')})$`)
const IDENTITY = ending('id uuid guid key no nr number ref reference sku code slug')
const NUMBER = ending(
  'amount price total subtotal quantity qty count cents cost fee tax balance size bytes age duration ms ' +
    'seconds score weight width height seq sequence offset stock rate rating percent index latitude longitude lat lng lon points',
)
const TIME = ending('at date time timestamp ts on')
const ENVELOPE = /^(?:data|payload|body|after|metadata|meta|details?|attributes|properties|context)$/

export const isIdentity = (path: Path): boolean => IDENTITY.test(wordsOf(nameOf(path)))

export const isAmount = (path: Path): boolean => isBelow(path, 'value') && NUMBER.test(wordsOf(nameOf(path)))

/**
 * Makes a string that differs between fields and between records, so that its origin can be told wherever it appears.
 */
const marker = (name: string): Field => text(`${wordsOf(name).replace(/-id$/, '')}-${ID}`)

function uuid(name: string): Field {
  const sum = [...name].reduce((before, letter) => (before * 31 + letter.charCodeAt(0)) % 251, 0)
  return text(uuidOf(SOME_ID, sum).replace(String(SOME_ID), ID))
}

function number(name: string): Field {
  const words = wordsOf(name)
  if (IDENTITY.test(words)) return { is: 'id' }
  if (TIME.test(words)) return constant(Date.parse(DATE))
  return constant(
    /attempt|retr/.test(words) ? 0 : /version/.test(words) ? 1 : /quantity|qty|count|rating/.test(words) ? 2 : 12,
  )
}

function string(name: string): Field {
  const words = wordsOf(name)
  if (TIME.test(words)) return constant(DATE)
  if (NUMBER.test(words)) return constant('12')
  const type = /(?:mail|uuid|guid|url|uri|phone|currency|country|ip)(?=$|-code$|-address$|-number$)/.exec(words)?.[0]
  return (type === undefined || /\wip$/.test(words) ? undefined : ofType(type, name)) ?? marker(name)
}

/** Makes a value for each type; the first match wins. Type names are in lower case, without `is` and punctuation. */
const TYPES: readonly (readonly [RegExp, (name: string) => Field])[] = [
  [/[ug]uid/, uuid],
  [/mail/, name => text(`${wordsOf(name).replace(/-?e?-?mail.*/, '') || 'user'}${ID}@example.com`)],
  [/^ur[li]/, () => text(`https://example.com/${ID}`)],
  [/phone/, () => text(`+49 30 ${ID}`)],
  [/currency|iso4217/, () => constant('EUR')],
  [/country|iso31661/, () => constant('DE')],
  [/^(?:ip|inet|cidr)/, () => constant('192.0.2.1')],
  [/mongoid|objectid|^hex/, () => text(`aaaaaaaaaaaaaaaaf${ID}`)],
  [/cuid/, () => text(`caaaaaaaaaaaaaaaaa${ID}`)],
  [/ulid/, () => text(`01AAAAAAAAAAAAAAAAA${ID}`)],
  [/alphanum/, () => text(`a${ID}`)],
  [/numberstring|digits/, () => text(ID)],
  [/^day$/, () => constant(DATE.slice(0, 10))],
  [/^time$/, () => constant('12:00:00')],
  [/date|timestamp|iso8601/, () => constant(DATE)],
  [/^(?:number|(?:big|small)?int(?!erval)|long|float|double|decimal|numeric|real|positive|l\w+itude)/, number],
  [/^bool/, () => constant(true)],
  [/^array/, () => ({ is: 'list' })],
  [/^(?:object|record|map|nested|notemptyobject)/, () => OBJECT],
  [/^json/, () => ({ is: 'json' })],
  [/^(?:string|text)/, string],
]

export function ofType(type: string, name: string): Field | undefined {
  const plain = type.replace(/^is(?=[A-Z])|\W|_/g, '').toLowerCase()
  return TYPES.find(([pattern]) => pattern.test(plain))?.[1](name)
}

export const isKnownType = (type: string): boolean => ofType(type, '') !== undefined

/** Guesses the value of a field of which only the name is known. */
export function guess(path: Path, hints: Hints): Field {
  const name = nameOf(path)
  const words = wordsOf(name)
  if (!/^(?:value|responses)/.test(path)) return /retr|attempt|version/.test(words) ? constant('1') : string(name)
  if (path.endsWith('\t0')) return /(?:id|tag|mail|name|code|sku|role|url)$/.test(words) ? string(name) : OBJECT
  if (ENVELOPE.test(name) && hints(name).type !== 'array') return OBJECT
  // An identifier is more often a string, and PostgreSQL reports an error if it needs a number.
  if (IDENTITY.test(words)) return string(name)
  if (NUMBER.test(words) || /version|attempt|retr/.test(words)) return number(name)
  const { type } = hints(name)
  if (type !== undefined && !(type === 'number' && TIME.test(words))) return ofType(type, name)!
  if (/^(?:is|has|can|should)-|enabled|active|success/.test(words)) return constant(true)
  return /(?:items|lines|ids|tags|products|list)$/.test(words) ? { is: 'list' } : string(name)
}

/** Returns values of many types, to be tried in turn when nothing says what is wrong with a field. */
export function otherForms(path: Path, hints: Hints): readonly Field[] {
  const name = nameOf(path)
  const forms = [uuid(name), { is: 'id' } as const, text(ID), OBJECT, constant(1), constant(LATER), constant(true)]
  return [...hints(name).samples.slice(0, 4).map(constant), ...forms, { is: 'list' }, string(name)]
}

export const isConstant = (value: unknown): value is Constant => /^(?:string|number|boolean)$/.test(typeof value)

/** Returns values that may satisfy a demand, the most likely first. */
export function meeting(demand: Demand, present: Field | undefined, hints: Hints): readonly Field[] {
  const { path, type, options = [], pattern, min, max } = demand
  const name = nameOf(path)
  if (demand.isForbidden === true) return [ABSENT]
  if (options.some(isConstant)) return options.filter(isConstant).map(constant)
  const before = present === undefined || present.is === 'absent' ? undefined : present
  if (demand.isUnique === true)
    return [before?.is === 'constant' && typeof before.value === 'number' ? { is: 'id' } : marker(name)]
  if (pattern !== undefined) return matching(pattern, name, hints)
  const typed = type === undefined ? undefined : ofType(type, name)
  const field = (type === 'string' && isString(before) ? before : typed) ?? before ?? guess(path, hints)
  const isVague = before !== undefined && typed === undefined && min === undefined && max === undefined
  return isVague ? otherForms(path, hints) : [withinLimits(field, min, max)]
}

const isString = (field: Field | undefined): boolean => typeof (field && leafValue(field, SOME_ID)) === 'string'

function withinLimits(field: Field, min = -Infinity, max = Infinity): Field {
  const value = leafValue(field, SOME_ID)
  if (typeof value === 'number') {
    if (value >= min && value <= max) return field
    return constant(value < min ? Math.min(Math.floor(min) + 1, max) : Math.max(Math.min(12, max / 2) | 0 || max, min))
  }
  if (typeof value !== 'string' || (value.length >= min && value.length <= max)) return field
  const padding = (length: number): string => 'x'.repeat(Math.max(0, min - length))
  if (field.is !== 'text' || max < String(SOME_ID).length)
    return constant((value + padding(value.length)).slice(0, max))
  return value.length > max ? text(ID + padding(String(SOME_ID).length)) : text(field.template + padding(value.length))
}

/** Returns strings that match the pattern, preferring those that can hold the record's id. */
function matching(pattern: RegExp, name: string, hints: Hints): readonly Field[] {
  const plain = new RegExp(pattern.source, pattern.flags.replace(/[gy]/g, ''))
  const samples = [...hints(name).samples.slice(0, 4), ...generatedMatches(plain)]
  const withId = samples.flatMap(sample =>
    Array.from({ length: sample.length + 1 }, (_, at) => [
      sample.slice(0, at) + ID,
      sample.slice(0, at) + ID + sample.slice(at + String(SOME_ID).length),
    ]).flat(),
  )
  const usual = [string(name), uuid(name), text(ID), ofType('email', name)!, constant(DATE), constant('EUR')]
  const unique = withId.filter(template => !/\d\{id\}|\{id\}\d/.test(template)).map(text)
  return [...usual, ...unique, ...samples.map(constant)]
    .filter(field => plain.test(String(leafValue(field, SOME_ID))))
    .slice(0, 2)
}

function generatedMatches({ source }: RegExp): readonly string[] {
  try {
    return fc.sample(fc.stringMatching(new RegExp(source), { size: 'xsmall' }), { seed: 1, numRuns: 8 })
  } catch {
    // fast-check does not support all of the syntax of regular expressions.
    return []
  }
}

/** Merges the demands into a single demand for each field. */
export function merged(demands: readonly Demand[]): readonly Demand[] {
  const byPath = new Map<Path, Demand>()
  for (const demand of demands) {
    const said = Object.entries(demand).filter(([, value]) => value !== undefined && value !== false)
    byPath.set(demand.path, { ...Object.fromEntries(said), ...byPath.get(demand.path) } as Demand)
  }
  return [...byPath.values()]
}
