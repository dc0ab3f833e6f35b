/**
 * Defines how long the harness waits for real processes at each stage of a run. The times suit an idle machine, and
 * `scaledTimeout` stretches them under load.
 */
import { availableParallelism, loadavg } from 'node:os'
import type { Millis } from '../../base/time.ts'

/** The time for a process to connect. It is long because a build tool may compile before it starts the service. */
export const START_MS = 60_000
/** The output of a process is shown to the user if the process has not connected by this time. */
export const SHOW_OUTPUT_AFTER_MS = 10_000
/** A program that is still starting writes a line or opens a connection within this time. */
export const STARTUP_SILENCE_MS = 5_000
/** A client that has connected asks for its topics within this time. */
export const SUBSCRIBE_MS = 20_000
/** A service without progress for this time may have stalled. It exceeds the timeouts and backoffs of clients. */
export const STALL_MS = 45_000
/** A stall must last this long to be a failure: a circuit breaker usually stays open for a minute, and logs errors. */
export const CERTAIN_STALL_MS = 75_000
/** In a search for risks, a service has stalled after this many exits and this much time without progress. */
export const CRASH_LOOP = { exits: 5, ms: 10_000 }
/** Under the condition `latency`, waits allow for this many slow calls and statements per record. */
export const MAX_CALLS_OF_RECORD = 20
/** A server may refuse all requests for this long after a fault, for example while a circuit breaker is open. */
export const MAX_REFUSAL_MS = 63_000
/** Default of `recoveryMs` for a late topic. Clients look for new topics every five minutes by default. */
export const TOPIC_DISCOVERY_MS = 330_000
/** Default of `outageMs`. It outlasts the retries of most frameworks, but is too short to expire a client's session. */
export const OUTAGE_MS = 10_000
/** The longest refusal in a search for risks. It is brief, because the sweep has already let the retries run out. */
export const PROBED_OUTAGE_MS = 2_000
/** The wait for a heartbeat, which is longer than the usual `heartbeat.interval.ms`. */
export const HEARTBEAT_MS = 3_500
/** The wait for a service's first commit, which is longer than `commit.interval.ms` of Kafka Streams. */
export const FIRST_COMMIT_MS = 35_000
/** Experiments do not wait for the commits of a service whose commit interval is longer than this. */
export const RARE_COMMITS_MS = 8_000
/** The timeout for a service's first write. It also applies to the write for a record whose offset is committed. */
export const FIRST_WRITE_MS = 12_000
/** The basic allowance for work that comes late, such as a write after its commit. Many waits derive from it. */
export const LATE_WORK_MS = 1_500
/** The wait for a write of a service that polls its database. It covers a job that runs every minute. */
export const POLLING_JOB_MS = 65_000
/** A write that comes this long after the previous message is assumed to be made by a timer. */
export const TIMER_WRITE_MS = 150
/** A message that a response triggers is expected within this time. */
export const SETTLE_MS = 100
/** An instance that has exited this often counts as unable to start. */
export const MAX_FAILED_STARTS = 2
/** How long `trial doctor` and `trial init` wait for a process to read after a crash at its start. */
export const SURVEY_RESTART_MS = 3_000
/** `trial doctor` and `trial init` end a run after this many crashes at records, with no progress between them. */
export const SURVEY_CRASHES = 4
/** The longest wait for the processes to exit after SIGTERM. */
export const MAX_GRACE_MS = 130_000
/** The upper limit of a wait. A service may never become quiet, for example if each retry of a call has a new path. */
export const MAX_WAIT_MS = 180_000
/** If a wait lasts this long, the user is told what the run is waiting for. */
export const LONG_WAIT_MS = 15_000
/** How long the service is observed before its first record. Rarer periodic work is recognized after the baseline. */
export const IDLE_OBSERVATION_MS = 1_200
/** The wait for an outbox relay that has not been seen yet to send what the first records have stored. */
export const FIRST_RELAY_MS = 5_500

const MAX_SLOWDOWN = 4
const LOAD_EVERY_MS = 2_000
/** The factor is cached, because the load and the processor count come from system files, and waits ask constantly. */
const slowdown = { factor: 1, readAt: -Infinity }

/** Stretches a time that is enough on an idle machine to suit the present load. */
export function scaledTimeout(ms: Millis): Millis {
  if (performance.now() - slowdown.readAt > LOAD_EVERY_MS) {
    slowdown.readAt = performance.now()
    slowdown.factor = Math.min(MAX_SLOWDOWN, Math.max(1, loadavg()[0]! / availableParallelism() / 2))
  }
  return Math.round(ms * slowdown.factor)
}
