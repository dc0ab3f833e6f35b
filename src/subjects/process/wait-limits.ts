/** How long real processes are waited for on a free machine. `scaledTimeout` scales a time to the present load. */
import { availableParallelism, loadavg } from 'node:os'
import type { Millis } from '../../base/time.ts'

/** A build tool may compile before it starts the service. */
export const START_MS = 60_000
/** From then on the user is shown what a command writes that has not connected. */
export const SILENCE_MS = 10_000
/** A program that is still starting writes a line or opens a connection within this time. */
export const STARTING_MS = 5_000
/** A client that has connected asks for its topics within this time. */
export const SUBSCRIBE_MS = 20_000
/** Longer than the timeouts and pauses of the clients, after which they try again. */
export const STALL_MS = 45_000
/** A stall with evidence must last so long: a circuit breaker usually stays open for a minute, and logs errors. */
export const CERTAIN_STALL_MS = 75_000
/** Beyond the bounds, a service has stalled once its processes have ended so often and so long without progress. */
export const CRASH_LOOP = { exits: 5, ms: 10_000 }
/** Under the condition `latency`, waits allow for so many slow calls and statements. */
export const MAX_CALLS_OF_RECORD = 20
/** A server may refuse all requests for so long after a fault, as while a circuit breaker is open. */
export const REFUSING_MS = 63_000
/** Default of `recoveryMs` for a late topic. Clients look for new topics every five minutes by default. */
export const DISCOVERY_MS = 330_000
/** Default of `outageMs`. It outlasts the retries of most frameworks, and no client's session. */
export const OUTAGE_MS = 10_000
/** Longer than the usual `heartbeat.interval.ms`. */
export const HEARTBEAT_MS = 3_500
/** Longer than `commit.interval.ms` of Kafka Streams. */
export const FIRST_COMMIT_MS = 35_000
/** Experiments do not wait for the commits of a service that commits more rarely. */
export const RARE_COMMITS_MS = 8_000
/** The timeout for a service's first write. It also applies to the write for a record whose offset is committed. */
export const FIRST_WRITE_MS = 12_000
export const LATE_MS = 1_500
/** For a service that keeps asking its database: longer than the period of a job that runs every minute. */
export const POLLED_MS = 65_000
/** A write that comes so long after the message before it is made by a timer. */
export const DETACHED_MS = 150
/** A response has no further message as its consequence after this time. */
export const SETTLE_MS = 100
export const MAX_FAILED_STARTS = 2
/** How long `trial doctor` and `trial init` wait for a process to read after a crash at its start. */
export const RESTART_MS = 3_000
export const MAX_GRACE_MS = 130_000
/** Ends a wait for quiet that never comes, as when each retry of a call has another path. */
export const MAX_WAIT_MS = 180_000
/** From then on the user is told what is waited for. */
export const LONG_WAIT_MS = 15_000
/** How long the service is observed before its first record. Rarer periodic work is recognized after the baseline. */
export const IDLE_MS = 1_200
/** How long a relay that has not shown itself yet gets to send what the first records have stored. */
export const RELAY_MS = 5_500

const MAX_SLOWDOWN = 4
const LOAD_EVERY_MS = 2_000
/** Both numbers come from files of the system, and waits ask for them all the time. */
const slowdown = { factor: 1, readAt: -Infinity }

/** A time that is enough on a free machine, for the present load. */
export function scaledTimeout(ms: Millis): Millis {
  if (performance.now() - slowdown.readAt > LOAD_EVERY_MS) {
    slowdown.readAt = performance.now()
    slowdown.factor = Math.min(MAX_SLOWDOWN, Math.max(1, loadavg()[0]! / availableParallelism() / 2))
  }
  return Math.round(ms * slowdown.factor)
}
