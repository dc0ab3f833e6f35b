/** The definition of a Kafka setting, and the check of its value as text (ConfigDef). */

export type ConfigType = 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password'

export interface ConfigKey {
  readonly type: ConfigType
  /** The default as text; null: none. */
  readonly standard: string | null
  readonly least?: number
  readonly most?: number
  readonly oneOf?: readonly string[]
  /** A choice that a list has twice is shown twice, as in Kafka 3.9. */
  readonly showsRepeats?: boolean
}

/** Exclusive limit of each integer type. */
const LIMITS: Readonly<Partial<Record<ConfigType, bigint>>> = { short: 1n << 15n, int: 1n << 31n, long: 1n << 63n }

/** Describes why a text is not a value of this setting; undefined when it is one. */
export function configValueProblem(key: ConfigKey, text: string): string | undefined {
  const value = text.trim()
  if (key.type === 'boolean')
    return /^(true|false)$/i.test(value) ? undefined : 'Expected value to be either true or false'
  const isNumber = key.type === 'double' || key.type in LIMITS
  if (isNumber) return numberProblem(key, value)
  const unknown = (key.type === 'list' ? listItems(value) : [value]).some(item => key.oneOf?.includes(item) === false)
  return unknown ? `String must be one of: ${key.oneOf!.join(', ')}` : undefined
}

function numberProblem({ type, least, most }: ConfigKey, value: string): string | undefined {
  if (!isNumberOf(type, value)) return `Not a number of type ${type.toUpperCase()}`
  if (least !== undefined && Number(value) < least) return `Value must be at least ${least}`
  return most !== undefined && Number(value) > most ? `Value must be no more than ${most}` : undefined
}

function isNumberOf(type: ConfigType, value: string): boolean {
  if (type === 'double') return value !== '' && Number.isFinite(Number(value))
  if (!/^[+-]?\d+$/.test(value)) return false
  const number = BigInt(value.replace('+', ''))
  const limit = LIMITS[type]!
  return number >= -limit && number < limit
}

export function listItems(value: string): string[] {
  return value.trim() === '' ? [] : value.trim().split(/\s*,\s*/)
}

/** The value as Kafka shows it: without blanks, choices once each, and numbers without a plus sign. */
export function shownConfigValue({ type, oneOf, showsRepeats }: ConfigKey, text: string): string {
  if (type === 'list')
    return (oneOf === undefined || showsRepeats ? listItems(text) : [...new Set(listItems(text))]).join(',')
  if (type === 'boolean') return text.trim().toLowerCase()
  return type in LIMITS ? String(BigInt(text.trim().replace('+', ''))) : text.trim()
}

/**
 * A valid value of a numeric setting. Numbers beyond 2^53, which mean `unlimited`, become the greatest safe integer.
 */
export function configNumber(text: string): number {
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER)
}
