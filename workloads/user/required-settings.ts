/** Says which generated settings would take away a guarantee that a user's workload requires. */
import { type GuaranteeId, guaranteesFor } from '../../checkers/guarantees.ts'

export const DEFAULT_REQUIRES: readonly GuaranteeId[] = ['read-stays']

/**
 * Unclean elections are the only such setting. Reference producers are idempotent and use acks=all, and the fault
 * budget follows the generated replication.
 */
export function needsCleanElections(requires = DEFAULT_REQUIRES): boolean {
  const { owed } = guaranteesFor({
    uncleanLeaderElection: true,
    acks: -1,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    idempotence: true,
    retries: true,
    maxInFlight: 5,
    isolation: 'read_committed',
    followerReads: false,
    lossyCrashes: 0,
    cleanup: 'delete',
  })
  return requires.some(guarantee => !owed.has(guarantee))
}
