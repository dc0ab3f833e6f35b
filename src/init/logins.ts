/** Finds the calls with which a service has logged in during a try. Each process repeats them, so they are no results. */
import { groupBy } from '../base/group-by.ts'
import { isFields } from '../base/kinds.ts'
import { jsonIn, Responses } from '../service/definition/feeds/responses.ts'
import { idsIn, sideEffectOfCall } from '../service/side-effects.ts'
import type { Observed } from './draft.ts'

export interface Logins {
  /** The sinks of the calls that hold no id of the input, and return `access_token` as OAuth 2.0 does. */
  readonly certain: readonly string[]
  /** Other sinks whose response the service has sent in an `Authorization` header. It may have paid for that. */
  readonly possible: readonly string[]
}

export function loginsIn({ calls, service, runState }: Observed): Logins {
  const responses = new Responses(service?.definition.responses)
  const isLogin = (call: Observed['calls'][number]): boolean => {
    const url = URL.parse(call.url)
    const body = jsonIn(Buffer.from((url && responses.to(call, url)?.body) ?? '').toString())
    return isFields(body) && 'access_token' in body && idsIn(sideEffectOfCall(call).text).size === 0
  }
  const bySink = groupBy(calls, call => sideEffectOfCall(call).sink)
  const certain = [...bySink].flatMap(([sink, same]) => (same.every(isLogin) ? sink : []))
  return { certain, possible: [...runState.obtainedCredentials.issuers].filter(sink => !certain.includes(sink)) }
}
