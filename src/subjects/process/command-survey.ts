/** What `trial init` and `trial doctor` learn about this machine, and about a service with a `command`. */
import type { FinishedRun } from '../../../workloads/contract.ts'
import type { RequestedTopics } from '../../service/traffic/requested-topics.ts'
import type { RefusedConnection } from '../../plan/sweep/sweep.ts'

/** What this machine can do for real processes. */
export interface NetworkAbilities {
  readonly canIsolate: boolean
  /** Several instances can connect to one port of `ports`. */
  readonly canSharePorts: boolean
}

/** What a run without faults shows of a service with a `command`. */
export interface CommandSurvey {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why it is not valid. */
  readonly reason: string | undefined
  /** Of the finding, if it is invalid. */
  readonly anomaly: string | undefined
  /** The sink in which that anomaly was found. */
  readonly failedSink?: string | undefined
  /** Topics that were fed, and of which no record had a side effect. */
  readonly idle: readonly string[]
  /** Topics that it reads and does not write itself. They are known even if the definition has no feeds. */
  readonly reads: readonly string[]
  /** Topics that it writes, without those that it reads itself and without changelogs. */
  readonly writes: readonly string[]
  /** Where records have side effects: `topic shipments`, `table bills`, `POST http://example.com/mails`. */
  readonly places: readonly string[]
  /** How many instances run side by side: 1 if a second one cannot start, or gets the same records. */
  readonly instances: number
  /** The last lines of its output, and the statements that have failed. */
  readonly output: readonly string[]
  readonly refused?: readonly RefusedConnection[]
  /** Databases of the definition to which no process connected. */
  readonly unusedDatabases?: readonly string[]
  /** About refused connections and unused databases. */
  readonly warnings?: readonly string[]
  /** The records that it seems to have rejected. */
  readonly rejectedIds?: ReadonlySet<number>
  /** It has left records without a commit, as behind one that it retries or that ends it. */
  readonly isBlocked?: boolean
  /** Undefined: no process was started. */
  readonly run?:
    | (Pick<FinishedRun, 'history' | 'outside' | 'isDrained'> & { readonly topics: RequestedTopics })
    | undefined
}
