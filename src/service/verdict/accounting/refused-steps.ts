/** Checks that the service has got its input, and has accepted a request of each route. Otherwise it is not tested. */
import { isAccepted, routeNames } from '../../hosting/requests/http-messages.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { coded } from '../../../../checkers/verdict.ts'
import { hasSingleRecords } from '../../definition/input/generate-entity.ts'
import { checkApi } from '../api-verdict.ts'
import type { Check } from '../check.ts'
import { whyNotRun } from './unknown-reasons.ts'
import type { InputRecord, StepOutcome } from '../../record/service-record.ts'

const MAX_SHOWN_LENGTH = 300
/** If a route has fewer requests than this, faults alone can explain that all of them have failed. */
const MIN_REQUESTS = 5

export const checkInput: Check = checked => {
  const { definition, trial, context, run, baseline } = checked
  const why = whyRequestsFailed(definition, trial.input, context.faultFreeUntil !== Infinity)
  const refused = coded('requests-failed', why)
  const lacksRequests = !run.gotInput && !definition.feeds.some(feed => hasSingleRecords(definition, feed))
  const noneAccepted = lacksRequests ? (refused ?? checkApi(checked).whyPartlyChecked) : undefined
  return {
    whyNothingChecked: whyNotRun(run, baseline, checked, noneAccepted),
    whyPartlyChecked: run.realTime?.unknownReason ?? refused,
  }
}

/** Returns why some kind of request has not been tested, because none was accepted. */
export const whyRequestsFailed = (definition: ResolvedService, input: InputRecord, hadFaults: boolean) =>
  whyNoneAccepted(definition, input) ?? whyStepsRefused(input, hadFaults)

const statusOf = ({ outcome }: StepOutcome): number | undefined =>
  typeof outcome === 'string' ? undefined : outcome.status

/**
 * Returns why a step of `entities` was never tested. An entity's steps stop at the first request that is not accepted,
 * so if all entities stop there, their later steps never ran.
 * @param hadFaults if false, no fault can explain a missing response or a 5xx
 */
function whyStepsRefused({ outcomes }: InputRecord, hadFaults: boolean): string | undefined {
  const isAnyAccepted = outcomes.some(step => isAccepted(statusOf(step)))
  for (const route of new Set(outcomes.map(step => step.route))) {
    const ofRoute = outcomes.filter(step => step.route === route)
    const refusal = ofRoute.find(step => (statusOf(step) ?? 500) < 500)
    if (ofRoute.some(step => isAccepted(statusOf(step))) || refusal?.isChecked === false) continue
    if (refusal === undefined && hadFaults && isAnyAccepted && ofRoute.length < MIN_REQUESTS) continue
    const { outcome } = refusal ?? ofRoute.at(-1)!
    const got = typeof outcome === 'string' ? `no response (${outcome})` : `${outcome.status} ${outcome.body}`
    return `no step ${route} was accepted; one got ${shortened(got.replace(/\s+/g, ' ').trim(), MAX_SHOWN_LENGTH)}`
  }
  return undefined
}

/** Returns why the trial has not tested a route of `requests`, or undefined if it has tested all of them. */
function whyNoneAccepted({ name, requests = [] }: ResolvedService, input: InputRecord) {
  const sent = input.requests
  const names = routeNames(requests)
  const checkedRequests = requests.flatMap((request, index) =>
    request.checked === false ? [] : { ...request, route: names[index]! },
  )
  for (const { route, service = name, port } of checkedRequests) {
    const ofRoute = sent.filter(request => request.route === route)
    const ports = [...(input.ports.get(service) ?? [])]
    if (ports.length === 0) return `no request was sent, since ${service} never listened for HTTP`
    if (port !== undefined && !ports.includes(port))
      return `no request was sent, since ${service} listened at port ${ports.join(', ')}, not at ${port}`
    // Shrinking may have removed the requests of a route.
    if (ofRoute.some(({ response }) => isAccepted(response?.status)) || (ofRoute.length === 0 && sent.length > 0))
      continue
    const last = ofRoute.findLast(({ response }) => response !== undefined) ?? ofRoute.at(-1)
    if (last === undefined) return `no request was sent, since no instance of ${service} was up`
    const body = last.response && shortened(last.response.body.replace(/\s+/g, ' ').trim(), MAX_SHOWN_LENGTH)
    const got = last.response ? `${last.response.status}${body ? `: ${body}` : ''}` : `no response (${last.error})`
    return `no request ${route} was accepted; the last one got ${got}`
  }
  return undefined
}
