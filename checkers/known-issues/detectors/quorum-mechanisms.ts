/** Detects known issues of Kafka in the metadata quorum. `issue`: the switch (`--fix`) that corrects it. */
import type { Detectors } from '../detector.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'

/**
 * In any election, observers may be ahead of the old leader for a moment. The mechanism therefore counts only if that
 * leader still commits, and only until the quorum elects a leader in a later epoch.
 */
export function quorumMechanisms(registrations: PartitionRegistrations): Detectors {
  const observerEpochs = new Map<string, number>()
  let leaderEpoch = 0
  let isReported = false
  return {
    'raft-role': ({ role, epoch, isVoter }, node) => {
      if (isVoter) observerEpochs.delete(node)
      else observerEpochs.set(node, epoch)
      if (role !== 'leader' || epoch <= leaderEpoch) return
      leaderEpoch = epoch
      isReported = false
    },
    'raft-high-watermark': ({ epoch, asLeader }) => {
      if (!asLeader || isReported || epoch !== leaderEpoch) return undefined
      const ahead = [...observerEpochs].find(([, observerEpoch]) => observerEpoch > epoch)
      if (ahead === undefined) return undefined
      isReported = true
      return {
        issue: 'observer-ahead-of-leader',
        until: { 'raft-role': next => next.role === 'leader' && next.epoch > epoch },
        // A broker without metadata may be a replica of any partition.
        keys: [...registrations.keys()],
        text:
          `still leads the metadata quorum in epoch ${epoch}: ` +
          `${ahead[0]} is in epoch ${ahead[1]} and cannot follow`,
      }
    },
  }
}
