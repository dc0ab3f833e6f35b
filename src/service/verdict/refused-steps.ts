/** Finds routes of which the service has accepted no request, so that the trial says nothing about them. */
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import { isAccepted, routeNames } from '../requests/http-messages.ts'
import { sentRequests, STEP_OUTCOMES, type StepOutcome } from '../requests/sent-requests.ts'
import { LOAD_BALANCER } from '../requests/load-balancer.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { shortened } from '../../base/shortened.ts'

const MAX_SHOWN = 300
/** Faults may well hit all requests of a route that has fewer. */
const MIN_REQUESTS = 5

const statusOf = ({ outcome }: StepOutcome): number | undefined =>
  typeof outcome === 'string' ? undefined : outcome.status

/**
 * An entity ends at a request that is not accepted. If all of them end there, their later steps were never tested.
 * @param hadFaults false: no fault can explain a missing response or a 5xx
 */
export function whyStepsRefused(outside: ReadonlyOutside, hadFaults: boolean): string | undefined {
  const all = STEP_OUTCOMES.in(outside)
  const isAnyAccepted = all.some(step => isAccepted(statusOf(step)))
  for (const route of new Set(all.map(step => step.route))) {
    const own = all.filter(step => step.route === route)
    const refusal = own.find(step => (statusOf(step) ?? 500) < 500)
    if (own.some(step => isAccepted(statusOf(step))) || refusal?.isChecked === false) continue
    if (refusal === undefined && hadFaults && isAnyAccepted && own.length < MIN_REQUESTS) continue
    const { outcome } = refusal ?? own.at(-1)!
    const got = typeof outcome === 'string' ? `no response (${outcome})` : `${outcome.status} ${outcome.body}`
    return `no step ${route} was accepted; one got ${shortened(got.replace(/\s+/g, ' ').trim(), MAX_SHOWN)}`
  }
  return undefined
}

/** Why the trial says nothing about the requests; undefined: it does, or the definition has none. */
export function whyNoneAccepted({ name, requests = [] }: ResolvedService, outside: ReadonlyOutside) {
  const [sent, names] = [sentRequests(outside), routeNames(requests)]
  const checked = requests.flatMap((request, at) =>
    request.checked === false ? [] : { ...request, route: names[at]! },
  )
  for (const { route, service = name, port } of checked) {
    const own = sent.filter(request => request.route === route)
    const ports = [...(LOAD_BALANCER.in(outside).ports.get(service) ?? [])]
    if (ports.length === 0) return `no request was sent, since ${service} never listened for HTTP`
    if (port !== undefined && !ports.includes(port))
      return `no request was sent, since ${service} listened at port ${ports.join(', ')}, not at ${port}`
    // Shrinking may have removed the requests of a route.
    if (own.some(({ response }) => isAccepted(response?.status)) || (own.length === 0 && sent.length > 0)) continue
    const last = own.findLast(({ response }) => response !== undefined) ?? own.at(-1)
    if (last === undefined) return `no request was sent, since no instance of ${service} was up`
    const body = last.response && shortened(last.response.body.replace(/\s+/g, ' ').trim(), MAX_SHOWN)
    const got = last.response ? `${last.response.status}${body ? `: ${body}` : ''}` : `no response (${last.error})`
    return `no request ${route} was accepted; the last one got ${got}`
  }
  return undefined
}
