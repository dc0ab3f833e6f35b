/**
 * Declares what `trial init` and `trial doctor` learn about this machine, and about a service that runs as real
 * processes. They learn the latter from a survey, which is a run without faults (see `run-survey.ts`).
 */
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import type { Millis } from '../../base/time.ts'
import type { RequestedTopics } from '../../service/hosting/traffic/requested-topics.ts'
import type { RefusedConnection } from '../../plan/sweep/sweep.ts'
import type { FinishedRun } from '../record-run.ts'
import type { ServiceTypes } from '../../service/hosting/service-state.ts'

/** What this machine can do for real processes. */
export interface NetworkAbilities {
  readonly canIsolate: boolean
  /** Whether several instances can connect to the same port of the definition's `ports`. */
  readonly canSharePorts: boolean
}

/** What a run without faults shows of a service with a `command`. */
export interface CommandSurvey {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why the verdict is not valid. */
  readonly reason: string | undefined
  /** The anomaly that was found, if the verdict is invalid. */
  readonly anomaly: string | undefined
  /** The findings that make the verdict invalid. */
  readonly failures?: readonly Finding[] | undefined
  readonly results?: readonly CheckResult[] | undefined
  /** The input topics of which no record had a side effect. */
  readonly idle: readonly string[]
  /** Topics that the service reads and does not write. They are known even if the definition has no feeds. */
  readonly reads: readonly string[]
  /** Topics that the service writes, except changelogs and those that it also reads. */
  readonly writes: readonly string[]
  /** Topics that the service writes and reads, and whose consumers write nothing. They are the ends of a pipeline. */
  readonly lastTopics?: readonly string[]
  /**
   * The sinks that have received side effects, such as `topic shipments`, `table bills` or `POST
   * http://example.com/mails`.
   */
  readonly sinks: readonly string[]
  /** How many instances run side by side: 1 if a second one cannot start, or gets the same records. */
  readonly instances: number
  /** The last lines of the service's output, and the statements that have failed. */
  readonly output: readonly string[]
  /** The connections that the service has attempted and that the harness has refused. */
  readonly refused?: readonly RefusedConnection[]
  /** Databases of the definition to which no process connected. */
  readonly unusedDatabases?: readonly string[]
  /** Warnings, for example about refused connections and unused databases. */
  readonly warnings?: readonly string[]
  /** The ids of the records that the service seems to have rejected. */
  readonly rejectedIds?: ReadonlySet<number>
  /** For each sample record, how many copies the check has accepted as deliberately ignored by the service. */
  readonly filtered?: Readonly<Record<string, number>> | undefined
  /** Whether the service has left records uncommitted, for example after a record that it retries or crashes on. */
  readonly isBlocked?: boolean
  /** How long a record may wait for a commit. This is only set if commits are so rare that trials become slow. */
  readonly rareCommits?: { readonly waitMs: Millis; readonly hasStreams: boolean }
  /** The finished run, or undefined if no process was started. */
  readonly run?: (FinishedRun<ServiceTypes> & { readonly topics: RequestedTopics }) | undefined
}
