/** Where a value stands in a user's files, and the errors that name that place. */
import { LimitError } from '../base/files/input-limits.ts'
import { TrialError } from '../base/trial-error.ts'

/** The value of a flag has the flag as its `file`. */
export interface FilePlace {
  readonly file: string
  readonly line?: number
}

/** A value is worked out only when it is needed, so that one without effect causes no error and reaches no message. */
export interface PlacedValue {
  readonly place: FilePlace
  /** The name as the file has it, such as `KAFKA_NODE_ID`. */
  readonly label: string
  /** @throws TrialError('input') if it needs a variable that has no value */
  readonly text: () => string
  /** The text before other settings were filled into it. Errors use this one, because those may be secrets. */
  readonly written?: string
}

/** By Kafka's names, or by the names of variables. */
export type PlacedValues = ReadonlyMap<string, PlacedValue>

export const SET_FLAG: FilePlace = { file: '--set' }

export const placed = (place: FilePlace, label: string, text: string): PlacedValue => ({
  place,
  label,
  text: () => text,
})

export const placeText = ({ file, line }: FilePlace): string => (line === undefined ? file : `${file}:${line}`)

export const errorAt = (place: FilePlace, cause: string, hint: string): TrialError =>
  new TrialError(place.file.startsWith('--') ? 'usage' : 'input', `${placeText(place)}: ${cause}`, hint)

/** Undefined: it is absent or empty. */
export const textOf = (value: PlacedValue | undefined): string | undefined => value?.text().trim() || undefined

/** For a value that is of use but not needed. */
export function textIfKnown(value: PlacedValue | undefined): string | undefined {
  try {
    return textOf(value)
  } catch (error) {
    if (error instanceof TrialError && !(error instanceof LimitError)) return undefined
    throw error
  }
}

/** What a template leaves for a tool to fill in. */
export const isPlaceholder = (text: string): boolean => /\$\{|\{\{|<%|^\$\w+$|^<[\w -]+>$/.test(text)

/** Only a short word is quoted: a continued line or a missing line break may have joined a password to the value. */
export function invalidValue(value: PlacedValue, takes: string): TrialError {
  const text = value.text().trim()
  const shown = value.written?.trim() ?? text
  const cause = /^[\w.+-]{0,20}$/.test(shown) ? `cannot be '${shown}'` : 'has an invalid value'
  const hint = isPlaceholder(text)
    ? 'pass the file with its placeholders filled in, or use --set NAME=VALUE'
    : `it takes ${takes}${/\s#/.test(text) ? '; a comment needs a line of its own' : ''}`
  return errorAt(value.place, `${value.label} ${cause}`, hint)
}

export function wholeNumberOf(value: PlacedValue, least: number, most = 2 ** 31 - 1): number {
  const text = value.text().trim()
  if (!/^[+-]?\d+$/.test(text) || Number(text) < least || Number(text) > most)
    throw invalidValue(value, `a whole number from ${least} to ${most}`)
  return Number(text)
}
