/** Objects that the parts of a group consumer share. */
import type { ConsumerContext } from '../consumer-context.ts'
import type { AssignedPartitions } from './assignment.ts'
import type { AutoCommit } from './auto-commit.ts'
import type { CoordinatorClient } from './group-coordinator.ts'
import type { MembershipRequests } from './membership-requests.ts'
import type { OffsetCommits } from './offset-commits.ts'

export interface GroupContext extends ConsumerContext {
  readonly coordinator: CoordinatorClient
  readonly assignment: AssignedPartitions
  readonly commits: OffsetCommits
  readonly autoCommit: AutoCommit
  readonly requests: MembershipRequests
}
