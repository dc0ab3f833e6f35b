/** Checks and describes the responses with which faults make an HTTP host refuse calls. */
import * as z from 'zod/mini'
import { fits, wholeWithin } from './schema.ts'
import { shownValue } from './text/shown-value.ts'
import { isFields } from './kinds.ts'

/** A response with which a host says that a call has failed. The call has no effect, whatever the status is. */
export interface FailureResponse {
  /** From 200 to 599. */
  readonly status: number
  /**
   * A text is sent as it is, and an object as JSON. Status 200 needs a body.
   * @default a JSON object whose `message` is the name of the status
   */
  readonly body?: string | object
}

/** A failure response as experiments, plans and tokens hold it. */
export interface InjectedResponse extends FailureResponse {
  readonly body?: string
}

export const STATUSES_WITHOUT_BODY: readonly number[] = [204, 205, 304]
const statusSchema = wholeWithin(200, 599)
export const injectedResponseSchema = z.object({ status: statusSchema, body: z.exactOptional(z.string()) })

/** Says what is wrong with a user's response, in words that follow "a response". */
export function responseProblem(given: unknown): string | undefined {
  if (!isFields(given)) return 'that is not an object'
  const { status, body, ...others } = given
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) return `with the unknown field '${unknown}'`
  if (!fits(statusSchema, status)) return `whose status is ${shownValue(status)} instead of a number from 200 to 599`
  if (body === undefined) return status === 200 ? 'with status 200 and no body that shows the failure' : undefined
  if (STATUSES_WITHOUT_BODY.includes(status)) return `with a body, which status ${status} does not allow`
  return typeof body === 'string' || isJsonObject(body) ? undefined : 'whose body is neither a text nor a JSON object'
}

function isJsonObject(value: unknown): boolean {
  try {
    return !ArrayBuffer.isView(value) && /^[[{]/.test(JSON.stringify(value))
  } catch {
    return false
  }
}

export const injectedResponse = ({ status, body }: FailureResponse): InjectedResponse => ({
  status,
  ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
})

/** Writes a body as one JSON value, from which `injectedResponse` makes the same text again. */
export function bodyLiteral(body: string): string {
  try {
    const value: unknown = JSON.parse(body)
    if (isJsonObject(value) && JSON.stringify(value) === body) return body
  } catch {
    // Any other text is quoted.
  }
  return JSON.stringify(body)
}

/** Such as `401` or `200 {"ok":false}`. */
export const responseText = ({ status, body }: InjectedResponse): string =>
  body === undefined ? String(status) : `${status} ${bodyLiteral(body)}`

/** Every host may respond with this, whatever a definition lists. */
export const RATE_LIMITED: InjectedResponse = { status: 429 }
