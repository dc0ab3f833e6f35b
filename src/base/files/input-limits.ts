/** The limits on users' files, and how a reader reports one. docs/reference/command-line.md lists them. */
import { plainText } from '../text/plain-text.ts'
import { TrialError } from '../trial-error.ts'

const MIB = 1 << 20
const FACTOR = 'KAFKA_TRIAL_LIMIT_FACTOR'

interface InputLimit {
  readonly max: number
  /** What `max` counts. */
  readonly unit: string
  readonly hint: string
  /** The stack or the longest string of Node sets it, so users cannot raise it. */
  readonly isFixed?: true
}

export const INPUT_LIMITS = {
  'file-size': { max: 8 * MIB, unit: 'bytes', hint: 'keep only the part that is needed' },
  'project-file-size': { max: MIB, unit: 'bytes', hint: 'move any settings in it to a smaller file' },
  'data-size': { max: 512 * MIB, unit: 'bytes', hint: 'check that this is the right file', isFixed: true },
  depth: { max: 500, unit: 'levels of nesting', hint: 'check the program that wrote it', isFixed: true },
  'yaml-tokens': { max: 500_000, unit: 'YAML tokens', hint: 'keep only the part that is needed' },
  expansion: { max: 100_000, unit: 'values from aliases or references', hint: 'use fewer of them' },
  'variable-length': { max: MIB, unit: 'characters in an expanded variable', hint: 'use fewer variables in it' },
  'sample-fields': { max: 10_000, unit: 'fields', hint: 'give fewer samples, or shorten their lists' },
  'generated-size': { max: 32 * MIB, unit: 'bytes', hint: 'generate smaller values, or fewer' },
  includes: { max: 500, unit: 'uses of include and extends', hint: 'pass the output of `docker compose config`' },
} as const satisfies Record<string, InputLimit>

export type LimitName = keyof typeof INPUT_LIMITS

export function limitOf(name: LimitName): number {
  const { max, isFixed }: InputLimit = INPUT_LIMITS[name]
  if (isFixed) return max
  const factor = Number(process.env[FACTOR])
  return factor > 1 ? Math.min(Math.floor(max * factor), INPUT_LIMITS['data-size'].max) : max
}

/** Such as `8 MiB` or `10 000 fields`. */
export function limitText(name: LimitName): string {
  const max = limitOf(name)
  const { unit } = INPUT_LIMITS[name]
  return unit === 'bytes' ? `${max / MIB} MiB` : `${String(max).replace(/\B(?=(?:\d{3})+$)/g, ' ')} ${unit}`
}

export function limitHint(name: LimitName): string {
  const { hint, isFixed }: InputLimit = INPUT_LIMITS[name]
  return isFixed ? hint : `${hint}, or multiply the limits, as with ${FACTOR}=4`
}

export class LimitError extends TrialError {
  readonly limit: LimitName

  constructor(limit: LimitName, file: string) {
    super('input', `'${file}' exceeds the ${limit} limit of ${limitText(limit)}`, limitHint(limit))
    this.limit = limit
  }
}

/** @throws LimitError */
export function checkLimit(name: LimitName, amount: number, file: string): void {
  // Parsers call this for each token, and reading the environment is slow.
  if (amount > INPUT_LIMITS[name].max && amount > limitOf(name)) throw new LimitError(name, file)
}

/** Checks parsed data before recursive code walks it. @throws LimitError */
export function withinDepth<T>(data: T, file: string, depth = 1): T {
  if (typeof data !== 'object' || data === null) return data
  checkLimit('depth', depth, file)
  for (const inner of Array.isArray(data) ? data : Object.values(data)) withinDepth(inner, file, depth + 1)
  return data
}

const warnings = new Set<string>()

/**
 * For a reader that searches a project, and goes on without a file that exceeds a limit. It warns once.
 * @param consequence completes the sentence "..., so"
 */
export function warnOfSkipped({ message, hint }: LimitError, consequence = 'nothing in it is used'): void {
  const sentence = `warning: ${message}, so ${consequence}. If that matters, ${hint}`
  // A terminal may show a line of progress, which the warning replaces.
  const start = process.stderr.isTTY ? '\r\u001b[2K' : ''
  if (!warnings.has(sentence)) process.stderr.write(`${start}${plainText(sentence)}\n`)
  warnings.add(sentence)
}
