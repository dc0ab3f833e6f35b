/**
 * Checks of values that come from a file: type guards that can also find the part that is wrong. They combine:
 * `isShaped({ id: isCount, name: isText })`.
 */
export interface ValueCheck<T> {
  (value: unknown): value is T
  /** What it accepts, in words that follow `must be`. */
  readonly accepted: string
  /** The first part of a list or object that does not fit; undefined: the value as a whole does not. */
  readonly wrongPart?: (value: unknown) => WrongValue | undefined
}
export type Checked<C> = C extends ValueCheck<infer T> ? T : never

export interface WrongValue {
  /** Where it is, below the checked value: `.topics[0].name`. Empty: the checked value itself. */
  readonly place: string
  readonly value: unknown
  readonly accepted: string
}

type Fields = Readonly<Record<string, unknown>>

/** `accepted`: see Check. */
export const check = <T>(
  accepted: string,
  accepts: (value: unknown) => boolean,
  wrongPart?: ValueCheck<T>['wrongPart'],
): ValueCheck<T> =>
  Object.assign((value: unknown): value is T => accepts(value), {
    accepted,
    ...(wrongPart === undefined ? {} : { wrongPart }),
  })

export function findWrongValue(value: unknown, expected: ValueCheck<unknown>): WrongValue | undefined {
  if (expected(value)) return undefined
  return expected.wrongPart?.(value) ?? { place: '', value, accepted: expected.accepted }
}

export const isFields: ValueCheck<Fields> = check(
  'an object',
  value => typeof value === 'object' && value !== null && !Array.isArray(value),
)
/** May be empty. */
export const isString: ValueCheck<string> = check('a text', value => typeof value === 'string')
export const isText: ValueCheck<string> = check(
  'a text that is not empty',
  value => typeof value === 'string' && value !== '',
)
export const isFlag: ValueCheck<boolean> = check('true or false', value => typeof value === 'boolean')
export const isNumber: ValueCheck<number> = check('a number', Number.isFinite)
export const isWholeNumber: ValueCheck<number> = check('a whole number', Number.isSafeInteger)

const withinWords = (least: number, most: number): string =>
  most === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`

export const isWholeWithin = (least: number, most: number = Number.MAX_SAFE_INTEGER): ValueCheck<number> =>
  check(`a whole number ${withinWords(least, most)}`, value => isWholeNumber(value) && value >= least && value <= most)
export const isNumberWithin = (least: number, most: number): ValueCheck<number> =>
  check(`a number ${withinWords(least, most)}`, value => isNumber(value) && value >= least && value <= most)
/** A whole number from 0 on. */
export const isCount = isWholeWithin(0)

export const isOneOf = <const V extends readonly unknown[]>(...values: V): ValueCheck<V[number]> => {
  const names = values.filter(value => value !== undefined).map(String)
  return check(names.length < 3 ? names.join(' or ') : `one of ${names.join(', ')}`, value => values.includes(value))
}

export const isNullOr = <T>(expected: ValueCheck<T>): ValueCheck<T | null> =>
  check(`null or ${expected.accepted}`, value => value === null || expected(value), expected.wrongPart)

/** For a field that may be missing. */
export const isOptional = <T>(expected: ValueCheck<T>): ValueCheck<T | undefined> =>
  check(expected.accepted, value => value === undefined || expected(value), expected.wrongPart)

export const isListOf = <T>(expected: ValueCheck<T>): ValueCheck<readonly T[]> =>
  check(
    'a list',
    value => Array.isArray(value) && value.every(expected),
    value => {
      const index = Array.isArray(value) ? value.findIndex(element => !expected(element)) : -1
      return index < 0 ? undefined : partOf(`[${index}]`, (value as readonly unknown[])[index], expected)
    },
  )

/** Accepts an object if the named fields pass their checks; further fields are left alone. */
export const isShaped = (shape: Readonly<Record<string, ValueCheck<unknown>>>): ValueCheck<Fields> => {
  const fields = Object.entries(shape)
  const wrongField = (value: Fields): [string, ValueCheck<unknown>] | undefined =>
    fields.find(([field, expected]) => !expected(value[field]))
  return check(
    isFields.accepted,
    value => isFields(value) && wrongField(value) === undefined,
    value => {
      const wrong = isFields(value) ? wrongField(value) : undefined
      return wrong === undefined ? undefined : partOf(`.${wrong[0]}`, (value as Fields)[wrong[0]], wrong[1])
    },
  )
}

/** An object with fields that depend on what it holds, such as its `kind`. */
export const isShapedBy = <T>(shapeOf: (value: Fields) => ValueCheck<unknown>): ValueCheck<T> =>
  check(
    isFields.accepted,
    value => isFields(value) && shapeOf(value)(value),
    value => (isFields(value) ? findWrongValue(value, shapeOf(value)) : undefined),
  )

function partOf(place: string, value: unknown, expected: ValueCheck<unknown>): WrongValue | undefined {
  const wrong = findWrongValue(value, expected)
  return wrong === undefined ? undefined : { ...wrong, place: `${place}${wrong.place}` }
}
