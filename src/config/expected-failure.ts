/** A failure that a team has accepted for now, and the evidence by which a finding is recognized as that failure. */
import { shapeOf } from '../base/text/text-shape.ts'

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
  /** A field in which the copies of a repeat differ. Absent: they are equal. */
  readonly differsIn?: string
  /** The name of the entry of `checkers` that reports it. */
  readonly checker?: string
  /** The `f` of the operation whose result is wrong. */
  readonly operation?: string
  /** A part of the message of your check, or of an error. Numbers and ids do not count. */
  readonly message?: string
  /** The code of the cause, such as `commit-before-work`. Absent: the run shows none. */
  readonly cause?: string
  /** The call, statement or send that the cause names, such as `GET http://shop/users/*`, unless that is the `sink`. */
  readonly call?: string
  /** Only without a `cause`: what has happened to the input itself, `redelivery`, `error` or `crash`. Absent: anything or nothing. */
  readonly after?: (typeof DISTURBANCES)[number]
  /**
   * True: the entry accepts no failure that also occurs without faults. False: it accepts it with and without them.
   * @default true
   */
  readonly needsFault?: boolean
  /** Why the failure is accepted, such as a link to its ticket. */
  readonly reason: string
  /** The last day on which it is accepted, in UTC: `2027-03-31`. */
  readonly expires?: string
}

export const DISTURBANCES = ['redelivery', 'error', 'crash'] as const

export type FailureEvidence = Omit<ExpectedFailure, 'reason' | 'expires'>

/** An entry that lacks one of these matches only a finding that lacks it too, so no entry is wider than its failure. */
const EQUAL_FIELDS = [
  'anomaly',
  'input',
  'sink',
  'column',
  'differsIn',
  'checker',
  'operation',
  'cause',
  'call',
] as const

/** The findings of these anomalies cannot tell an old bug from a new one. */
const WITHOUT_ENTRY = new Map([
  ['limit-exceeded', 'one finding covers all routes and sinks, so state the amount that you accept in `limits`'],
  ['check-failed', 'it would hide the other assertions, so let your check yield findings instead'],
  ['no-progress', 'a stalled trial skips other checks, so it could hide any bug'],
])

/** @returns undefined if an entry can accept this anomaly */
export const whyNoEntry = (anomaly: string): string | undefined =>
  WITHOUT_ENTRY.has(anomaly) ? `no entry can accept ${anomaly}: ${WITHOUT_ENTRY.get(anomaly)}` : undefined

/** An entry may have the original message or the printed one, so shaping a shape must not change it. */
export function messageShape(message: string): string {
  const shape = shapeOf(message).replaceAll('*', '')
  return shape === message ? shape : messageShape(shape)
}

export const matches = (entry: FailureEvidence, found: FailureEvidence): boolean =>
  EQUAL_FIELDS.every(field => entry[field] === found[field]) &&
  (entry.message === undefined
    ? found.message === undefined
    : found.message !== undefined && messageShape(found.message).includes(messageShape(entry.message))) &&
  (entry.after === undefined || entry.after === found.after) &&
  (entry.needsFault === false || found.needsFault !== false)

/** @param today as `2027-03-31` */
export const hasExpired = ({ expires }: ExpectedFailure, today: string): boolean =>
  expires !== undefined && expires < today

export const quoted = (text: string): string => (/^[ -&(-[\]-~]*$/.test(text) ? `'${text}'` : JSON.stringify(text))

/** The entry as source code. Its empty `reason` is refused, so that nobody accepts a failure without giving one. */
export function entryLine(evidence: FailureEvidence): string {
  const fields = Object.entries({ ...evidence, reason: '' }).map(
    ([name, value]) => `${name}: ${typeof value === 'string' ? quoted(value) : value}`,
  )
  return `{ ${fields.join(', ')} }`
}

/** Such as `never-handled (orders, table bills, commit-before-work)`. */
export function entryName(entry: FailureEvidence): string {
  const { anomaly, input, sink, column, differsIn, checker, operation, message, cause, call, after } = entry
  const copies = differsIn && `copies differ in ${differsIn}`
  const parts = [input, sink, column, copies, checker, operation, message, cause, call, after].filter(Boolean)
  return parts.length === 0 ? anomaly : `${anomaly} (${parts.join(', ')})`
}

interface Expecting {
  readonly expectedFailures?: readonly unknown[]
  /** The run looks for the entries that the definition lacks, so any of its findings may be expected. */
  readonly seeksEntries?: true | undefined
}

/** A check then lists all its findings, and goes on after the first, because an expected one must hide no other. */
export const expectsFailures = (definition: Expecting | undefined): boolean =>
  definition?.seeksEntries === true || (definition?.expectedFailures?.length ?? 0) > 0

/** The definition with which a run is checked. */
export const expectingAsIn = <Definition extends Expecting>(run: Expecting, definition: Definition): Definition =>
  run.seeksEntries ? { ...definition, seeksEntries: true } : definition
