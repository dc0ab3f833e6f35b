/** Computes the responses to a service's HTTP calls to hosts outside the trial, from `responses` in its definition. */
import { TrialError } from '../../../base/trial-error.ts'
import { shownValue } from '../../../base/text/shown-value.ts'
import { atVirtualTime } from '../../../../workloads/user/globals/replace-globals.ts'
import { thrownAt } from '../../../../workloads/user/scripts/thrown-at.ts'
import { plainName, portOf } from '../../hosting/registry/addresses.ts'
import type { HttpRequest, OutsideAnswer, OutsideCall } from '../../hosting/runtime.ts'
import type { HttpCall, HttpResponse, ResponseDefinition } from './definition.ts'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import { isPromise } from '../../../base/runtime/built-ins.ts'

/** `[METHOD] [scheme://]host[:port][/path]` */
export const RESPONSE_PATTERN = /^(?:([A-Z]+) +)?(?:https?:\/\/)?([\w.*-]+)(?::(\d+))?(\/[^\s?#]*)?$/

const wildcards = (pattern: string): string => pattern.replace(/[^\w*/-]/g, '\\$&').replaceAll('*', '[^/]*')

export class Responses {
  private readonly rules

  constructor(responses: Readonly<Record<string, ResponseDefinition>> = {}) {
    this.rules = Object.entries(responses).map(([pattern, response]) => {
      const [, method, host = '', port, path = ''] = RESPONSE_PATTERN.exec(pattern)!
      return {
        pattern,
        response,
        method,
        host: new RegExp(`^${wildcards(plainName(host))}$`, 'i'),
        port: port === undefined ? undefined : Number(port),
        path: new RegExp(`^${wildcards(path.replace(/\/$/, ''))}(?:/|$)`),
      }
    })
  }

  /** Whether a pattern names this host and port. Calls to it then get these responses, even on `localhost`. */
  namesAddress(host: string, port: number): boolean {
    return this.rules.some(rule => rule.port === port && rule.host.test(plainName(host)))
  }

  /** @returns undefined if no pattern matches @throws TrialError('config') when the user's function fails */
  to({ method, headers, body, nowMs }: HttpRequest & Pick<OutsideCall, 'nowMs'>, url: URL): OutsideAnswer | undefined {
    const rule = this.rules.find(
      one =>
        (one.method ?? method) === method &&
        (one.port ?? portOf(url)) === portOf(url) &&
        one.host.test(plainName(url.hostname)) &&
        one.path.test(url.pathname),
    )
    if (rule === undefined) return undefined
    try {
      const answer = () => respond(rule.response, { method, url, headers, body, json: jsonIn(body) })
      return nowMs === undefined ? answer() : atVirtualTime(nowMs, answer)
    } catch (error) {
      const place = thrownAt(error)
      throw new TrialError(
        'config',
        `the response for '${rule.pattern}' failed${place === undefined ? '' : ` at ${place}`}: ${String(error)}`,
        'the function gets the call and the response, may set `response.status`, and returns the body',
      )
    }
  }
}

function respond(definition: ResponseDefinition, call: HttpCall): OutsideAnswer {
  const response: HttpResponse = { status: 200, headers: {} }
  const body: unknown = typeof definition === 'function' ? definition(call, response) : definition
  const { status } = response
  if (isPromise(body)) {
    body.catch(() => {})
    throw new TypeError('it is async, but must be a plain function')
  }
  if (!Number.isInteger(status) || status < 200 || status > 599) throw new RangeError(`status ${shownValue(status)}`)
  const isText = typeof body === 'string' && jsonIn(body) === undefined
  const type = body instanceof Uint8Array ? 'application/octet-stream' : isText ? 'text/plain' : 'application/json'
  // `Headers` refuses what HTTP cannot carry, and has names in lower case.
  const headers = { 'content-type': type, ...Object.fromEntries(new Headers(response.headers)) }
  return { status, headers, body: status === 204 ? '' : bytesOf(body === undefined ? {} : body) }
}

export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
