/** The options of `replayToken`. */
import type { Workload } from '../../../workloads/contract.ts'

/** What `replayToken` expects, and where it finds the workload. */
export interface ReplayOptions {
  /** `valid`, or the anomaly that the run must show. */
  readonly expect: string
  /**
   * Your own workloads. The built-in workloads are always available.
   * @default []
   */
  readonly workloads?: readonly Workload[]
  /** Path of a config file that defines further workloads. */
  readonly config?: string
  /**
   * As in `RunTrialsOptions`.
   * @default false
   */
  readonly failOnClusterBug?: boolean
  /**
   * Folder for the report of a run that fails.
   * @default 'reports/runs'
   */
  readonly out?: string
  /**
   * Run the plan only as written: its faults are not moved, and need not fire.
   * @default false
   */
  readonly exact?: boolean
  /** Ends the replay before its next run. */
  readonly signal?: AbortSignal
  /**
   * For a service with a `command`, as in `RunTrialsOptions`.
   * @default false
   */
  readonly isolate?: boolean
  /**
   * For real processes, as in `RunTrialsOptions`.
   * @default false
   */
  readonly allowUnisolated?: boolean
  /**
   * For real processes, as in `RunTrialsOptions`.
   * @default false
   */
  readonly allowRealServers?: boolean
  /** For a token of `trial client`: its flags, such as `{ producer: 'python main.py producer', outage: '10s' }`. */
  readonly client?: Partial<Record<'producer' | 'consumer' | 'outage' | 'recovery', string>>
}
