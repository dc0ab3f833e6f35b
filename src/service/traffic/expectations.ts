/** What a run expects of its services, which decides how long it waits for them. */
import { OutsideKey } from '../../../workloads/outside.ts'
import type { Deployment } from '../../config/workload.ts'
import type { LateWorkOptions } from './late-work.ts'

/** Whether the services get `LONG_QUIET_US` for work that comes late. */
export const WAITS_LONG = new OutsideKey('service-waits-long', () => false)

/** What the plan and the definition say about the services. */
export interface Expectations extends LateWorkOptions {
  /** Undefined in older plans, which run as they did: with new groups, and without a wait for late work. */
  readonly deployment: Deployment | undefined
  readonly lateTopics?: readonly string[]
  /** The partitions that an operator adds, as `topic-partition`. */
  readonly addedPartitions?: readonly string[]
  /** Only the responses of an API are checked, so late side effects need not be waited for. */
  readonly checksOnlyCalls?: boolean
}
