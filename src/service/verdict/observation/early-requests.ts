/** Finds the requests that a load balancer with a readiness probe and a known port would not have sent. */
import { groupBy } from '../../../base/group-by.ts'
import { isAccepted } from '../../hosting/requests/http-messages.ts'
import type { InputRecord } from '../../record/service-record.ts'

type Requests = InputRecord['requests']

/** Empty if none is accepted, because then nothing shows that they came too early. */
function beforeFirstAccepted(requests: Requests): Requests {
  const first = requests.findIndex(({ response }) => isAccepted(response?.status))
  return requests.slice(0, Math.max(0, first))
}

/** Returns the ids of the requests that got a 503 from a starting instance, or have tried a port for metrics. */
export function earlyRequests({ requests, misdirected }: InputRecord): ReadonlySet<number> {
  const ofInstances = [...groupBy(requests, ({ host }) => host).values()].flatMap(beforeFirstAccepted)
  return new Set([...ofInstances.flatMap(({ id, response }) => (response?.status === 503 ? id : [])), ...misdirected])
}
