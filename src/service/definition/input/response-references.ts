/**
 * Implements `fromResponse`, with which a step of an entity uses the HTTP response to an earlier step. A reference is a
 * placeholder in the step's data, so a plan can store the step before any response exists, and a stored plan does not
 * depend on the definition's functions.
 */
import { isLargeInteger, parseWithNumbers } from '../../../base/files/exact-json.ts'
import { types } from 'node:util'
import { TrialError } from '../../../base/trial-error.ts'
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'

export type StepResponse = NonNullable<SentRequest['response']>

export const STEP_NAME = /^[\w-]+$/
const FIELD = /^(?:body(?:\.[^.{}"\\]+)*|headers\.[\w.-]+)$/
const REFERENCES = /\{response ([\w-]+) ((?:body|headers)[^{}"]*)\}/g

/**
 * A placeholder for a field of the response to an earlier step of the same entity. As a whole value it keeps the type
 * of the field; it may also stand within a longer text, such as a path.
 * @param step the `name` of a request step
 * @param field `body`, a path into a JSON body such as `body.items.0.id`, or a header such as `headers.location`
 * @throws TrialError('config') for any other field
 * @example
 * ```ts
 * import { type EntityStep, fromResponse } from 'kafka-trial'
 *
 * export const steps: EntityStep[] = [
 *   { name: 'open', path: '/orders', body: id => ({ id }) },
 *   { topic: 'payments', value: id => ({ id, order: fromResponse('open', 'body.orderId') }) },
 * ]
 * ```
 */
export function fromResponse(step: string, field: string): string {
  if (STEP_NAME.test(step) && FIELD.test(field)) return `{response ${step} ${field}}`
  throw new TrialError(
    'config',
    `fromResponse cannot refer to '${field}' of step '${step}'`,
    "give the `name` of a request step, and a field such as 'body.orderId' or 'headers.location'",
  )
}

/** The names of the steps to which a text refers. */
export const referencesIn = (text: string): readonly string[] => [...text.matchAll(REFERENCES)].map(match => match[1]!)

/** Matches the mask that replaces a secret header in the response of a real process. */
export const MASKED = /\[masked:[a-z]+/

/** @throws TrialError('config') if a response lacks a field, or has it masked */
export function resolveReferences<T>(data: T, responses: ReadonlyMap<string, StepResponse>): T {
  const resolve = (one: unknown): unknown => {
    if (typeof one === 'string') return resolveText(one, responses)
    if (typeof one !== 'object' || one === null || types.isUint8Array(one) || types.isDate(one)) return one
    if (Array.isArray(one)) return one.map(resolve)
    return Object.fromEntries(Object.entries(one).map(([name, field]) => [String(resolve(name)), resolve(field)]))
  }
  return resolve(data) as T
}

function resolveText(text: string, responses: ReadonlyMap<string, StepResponse>): unknown {
  const lookUp = (step: string, field: string): unknown => {
    const value = fieldOf(responses.get(step)!, field)
    if (typeof value === 'string' && MASKED.test(value))
      throw new TrialError(
        'config',
        `${field} of the response to step '${step}' may be a credential, so it is masked`,
        'refer to a field of the body, or to the header `location` or `etag`',
      )
    if (value !== undefined) return value
    throw new TrialError(
      'config',
      `the response to step '${step}' has no ${field}`,
      'correct the field in `fromResponse`; a field of the body needs a response in JSON',
    )
  }
  const [first] = text.matchAll(REFERENCES)
  if (first?.[0] === text) return lookUp(first[1]!, first[2]!)
  return text.replace(REFERENCES, (_, step: string, field: string) => {
    const value = lookUp(step, field)
    return typeof value === 'string' ? value : JSON.stringify(value)
  })
}

/** A large integer stays a string, because a number would change the last digits of a 64-bit id. */
const numberOrDigits = (digits: string): number | string => (isLargeInteger(digits) ? digits : Number(digits))

function fieldOf({ headers, body }: StepResponse, field: string): unknown {
  const [part, ...path] = field.split('.')
  if (part === 'headers') return headers[path.join('.').toLowerCase()]
  try {
    const data = parseWithNumbers(body, numberOrDigits)
    return path.reduce((inner, name) => (Object.hasOwn(inner!, name) ? Object(inner)[name] : undefined), data)
  } catch {
    return path.length === 0 ? body : undefined
  }
}
