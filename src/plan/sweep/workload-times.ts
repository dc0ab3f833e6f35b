/** The times of an experiment on a user's workload. Its clients and its cluster have shortened timeouts. */
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import { DEFAULT_CONSUMER_CONFIG } from '../../config/client.ts'
import type { Plan } from '../plan.ts'
import type { FaultSetting, FaultTimes } from './experiment-faults.ts'

/** The time for another client to take over. It also covers a short lease that the clients keep in a database. */
const TAKE_OVER_US = msToUs(4_000)
const STEP_US = msToUs(10_000)

interface WorkloadTimes extends FaultTimes, Pick<FaultSetting, 'sessionMs' | 'outageMs'> {
  /** How long a step waits for its injection point, beyond the usual length of a trial. */
  readonly stepUs: Micros
  /** How long the clients work after the last fault, so that its consequences show without further input. */
  readonly idleUs: Micros
}

/** @param surveyedMs the session timeout in the baseline, which the user may have set */
export function workloadTimes({ clients, cluster: { server } }: Plan, surveyedMs: Millis = 0): WorkloadTimes {
  const { requestTimeoutMs = DEFAULT_CONSUMER_CONFIG.requestTimeoutMs } =
    clients.find(({ kind }) => kind === 'consumer')?.config ?? {}
  // By default a session lasts for two request timeouts, and the poll interval and the delivery timeout for six.
  const sessionMs = Math.max(2 * requestTimeoutMs, server.groupConsumerSessionTimeoutMs, surveyedMs)
  return {
    sessionMs,
    outageMs: 7 * requestTimeoutMs,
    holdUs: msToUs(Math.round(requestTimeoutMs / 2)),
    brokerDownUs: msToUs(2 * server.brokerSessionTimeoutMs),
    takeOverUs: TAKE_OVER_US,
    stepUs: STEP_US,
    idleUs: msToUs(sessionMs + 2 * requestTimeoutMs),
  }
}
