/** Validates and looks up `failureResponses`, the responses with which a definition says that its hosts can fail. */
import {
  injectedResponse,
  type InjectedResponse,
  RATE_LIMITED,
  responseProblem,
  responseText,
} from '../../base/failure-response.ts'
import { isFields } from '../../base/kinds.ts'
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { ServiceDefinition } from './definition.ts'
import type { Refuse } from '../../definition/refusal.ts'

type Listing = Pick<ServiceDefinition, 'failureResponses'>

const HOST = /^(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?$/i
const EXAMPLE = "for example { 'pay.example.com': [{ status: 401 }, { status: 200, body: { ok: false } }] }"

export function checkFailureResponses({ failureResponses = {} }: Listing, refuse: Refuse): void {
  if (!isFields(failureResponses)) refuse('has `failureResponses` that are not listed by host', EXAMPLE)
  for (const [host, responses] of Object.entries(failureResponses)) {
    // The key is not shown, because a URL may hold a credential.
    if (host !== '*' && !HOST.test(host))
      refuse('has a key in `failureResponses` that is not just the name of a host', EXAMPLE)
    if (!Array.isArray(responses)) refuse(`has no list for '${host}' in \`failureResponses\``, EXAMPLE)
    for (const problem of Array.from(responses, responseProblem))
      if (problem !== undefined) refuse(`gives '${host}' in \`failureResponses\` a response ${problem}`, EXAMPLE)
  }
}

/** A host without a port stands for all its ports. */
function isHostOf(host: string, origin: string): boolean {
  if (host === '*') return true
  if (!URL.canParse(origin)) return false
  const { hostname, port, protocol } = new URL(origin)
  return [hostname, `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`].includes(host.toLowerCase())
}

function listedFor({ failureResponses = {} }: Listing, origin: string): readonly InjectedResponse[] {
  const all = Object.entries(failureResponses).flatMap(([host, own]) => (isHostOf(host, origin) ? own : []))
  return [...new Map(all.map(injectedResponse).map(one => [responseText(one), one])).values()]
}

/** Every service must handle 429, and 503, which is the response of a `refuse` that names none. */
export const isListed = (definition: Listing, origin: string, response: InjectedResponse): boolean =>
  [{ status: 503 }, RATE_LIMITED, ...listedFor(definition, origin)].some(
    one => responseText(one) === responseText(response),
  )

export const uncalledHosts = ({ failureResponses = {} }: Listing, origins: readonly string[]): readonly string[] =>
  Object.keys(failureResponses).filter(host => !origins.some(origin => isHostOf(host, origin)))

/**
 * Gives each call to an outside host the responses that are listed for that host.
 * @param outsideOriginOf returns undefined for a call within the trial
 */
export function withFailureResponses<Point extends InjectionPoint>(
  points: readonly Point[],
  definition: Listing,
  outsideOriginOf = ({ isInternal, scope }: Point): string | undefined => (isInternal ? undefined : scope),
): readonly Point[] {
  return points.map(point => {
    const origin = point.protocol === 'http' ? outsideOriginOf(point) : undefined
    return origin === undefined ? point : { ...point, failureResponses: listedFor(definition, origin) }
  })
}
