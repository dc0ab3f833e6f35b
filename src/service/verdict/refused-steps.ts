/** An entity ends at a request that is not accepted. If all of them end there, their later steps were never tested. */
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import { isAccepted } from '../requests/http-messages.ts'
import { STEP_OUTCOMES, type StepOutcome } from '../requests/sent-requests.ts'

const MAX_SHOWN = 300
/** Faults may well hit all requests of a route that has fewer. */
const MIN_REQUESTS = 5

const statusOf = ({ outcome }: StepOutcome): number | undefined =>
  typeof outcome === 'string' ? undefined : outcome.status

/** @param hadFaults false: no fault can explain a missing response or a 5xx */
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
    return `no step ${route} was accepted; one got ${got.replace(/\s+/g, ' ').trim().slice(0, MAX_SHOWN)}`
  }
  return undefined
}
