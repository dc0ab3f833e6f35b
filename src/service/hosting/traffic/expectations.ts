/** Declares the settings from which `ServiceTraffic` decides how long a trial waits for its services to finish. */
import type { Feed } from './loaded-topics.ts'
import type { Deployment } from '../../../config/workload.ts'
import type { ReadTopic } from '../../record/traffic-record.ts'
import type { LateWorkOptions } from './late-work.ts'
import type { KnownTimers } from './timer-wait.ts'

/** What the plan and the definition say about the services. */
export interface Expectations extends LateWorkOptions {
  /**
   * Whether the consumer groups ran before the trial. Undefined for a service with only generated operations:
   * its groups are new, and `LateWork` is not used.
   */
  readonly deployment: Deployment | undefined
  readonly knownTimers?: KnownTimers | undefined
  readonly leftInBaseline?: readonly ReadTopic[] | undefined
  /** A trial cannot know which late work the user's `check` expects. */
  readonly hasCheck?: boolean
  readonly feeds?: readonly Feed[]
  readonly lateTopics?: readonly string[]
  /** The partitions that an operator adds, as `topic-partition`. */
  readonly addedPartitions?: readonly string[]
  /** Only the responses of an API are checked, so late side effects need not be waited for. */
  readonly checksOnlyCalls?: boolean
}
