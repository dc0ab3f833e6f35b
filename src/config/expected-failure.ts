/** A failure that a team has accepted for now, and the evidence by which a finding is recognized as that failure. */

/** One entry of `expectedFailures`. A failure prints it, and you add the `reason`. */
export interface ExpectedFailure {
  /** Such as `never-handled`. */
  readonly anomaly: string
  /** The topic of the record, or the route of the request. */
  readonly input?: string
  /** The sink that lacks a result, or has a wrong one. */
  readonly sink?: string
  /** The column with the wrong value. */
  readonly column?: string
  /** The key of `limits` that was exceeded. */
  readonly limit?: string
  /** The name of the entry of `checkers` that reports it. */
  readonly checker?: string
  /** The `f` of the operation whose result is wrong. */
  readonly operation?: string
  /** A part of the message of your check, or of an error. Numbers and ids do not count. */
  readonly message?: string
  /** The code of the cause, such as `commit-before-work`. Absent: the run shows none. */
  readonly cause?: string
  /** Only without a `cause`: what has happened to the input itself. Absent: anything or nothing. */
  readonly after?: (typeof DISTURBANCES)[number]
  /** Why the failure is accepted, such as a link to its ticket. */
  readonly reason: string
  /** The last day on which it is accepted, in UTC: `2027-03-31`. */
  readonly expires?: string
}

export const DISTURBANCES = ['redelivery', 'error', 'crash'] as const

export type FailureEvidence = Omit<ExpectedFailure, 'reason' | 'expires'>

/** An entry that lacks one of these matches only a finding that lacks it too, so no entry is wider than its failure. */
const EQUAL_FIELDS = ['anomaly', 'input', 'sink', 'column', 'limit', 'checker', 'operation', 'cause'] as const

export const matches = (entry: FailureEvidence, found: FailureEvidence): boolean =>
  EQUAL_FIELDS.every(field => entry[field] === found[field]) &&
  (entry.message === undefined ? found.message === undefined : found.message?.includes(entry.message) === true) &&
  (entry.after === undefined || entry.after === found.after)

/** @param today as `2027-03-31` */
export const hasExpired = ({ expires }: ExpectedFailure, today: string): boolean =>
  expires !== undefined && expires < today

const quoted = (text: string): string => (/^[ -&(-[\]-~]*$/.test(text) ? `'${text}'` : JSON.stringify(text))

/** The entry as source code. Its empty `reason` is refused, so that nobody accepts a failure without giving one. */
export function entryLine(evidence: FailureEvidence): string {
  const fields = Object.entries({ ...evidence, reason: '' }).map(([name, value]) => `${name}: ${quoted(value)}`)
  return `{ ${fields.join(', ')} }`
}

/** Such as `never-handled (orders, table bills, commit-before-work)`. */
export function entryName(entry: FailureEvidence): string {
  const { anomaly, input, sink, column, limit, checker, operation, message, cause, after } = entry
  const parts = [input, sink, column, limit, checker, operation, message, cause, after].filter(Boolean)
  return parts.length === 0 ? anomaly : `${anomaly} (${parts.join(', ')})`
}

export const expectsFailures = (definition: { readonly expectedFailures?: readonly unknown[] } | undefined): boolean =>
  (definition?.expectedFailures?.length ?? 0) > 0
