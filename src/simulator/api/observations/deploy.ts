/** What a process of a user's service meets in a deploy. */
import type { Millis } from '../../../base/time.ts'

export type DeployObservation =
  /** A fetch has brought it records. Deploys wait for this, to come in the middle of the work. */
  | { readonly kind: 'service-fetched' }
  /** It gets SIGTERM, or SIGKILL at the end of its grace period. */
  | {
      readonly kind: 'service-signalled'
      readonly signal: 'SIGTERM' | 'SIGKILL'
      readonly hasListener: boolean
      readonly gracePeriodMs: Millis
    }
  /** It ends after SIGTERM. Only in a trace. */
  | {
      readonly kind: 'service-exited'
      /** `exit code 0`, or `killed by SIGTERM`. */
      readonly reason: string
      /** For each timer of the user's code that never fires now, the line that has set it. */
      readonly timers: readonly string[]
      /** The line that has ended the process. */
      readonly source: string | null
    }
