/** Tests what the leader of the metadata quorum concludes from the fetches of a replica. */
import { expect, it } from 'vitest'
import { ZERO_UUID } from '../../../src/kafka/protocol/uuid.ts'
import { LeaderProgress } from '../../../src/kafka/raft/leader-progress.ts'
import { VoterSet } from '../../../src/kafka/raft/voter-set.ts'

const key = (id: number) => ({ id, directoryId: ZERO_UUID })

function leaderOfFive(): LeaderProgress {
  const voters = new VoterSet([1, 2, 3, 4, 5].map(id => ({ ...key(id), host: `controller-${id}` })))
  return new LeaderProgress({ self: key(1), voters, epochStart: 0, now: 0, checkQuorumUs: 100, defects: new Set() })
}

it('does not count records that a voter has lost since its previous fetch', () => {
  const progress = leaderOfFive()
  progress.updateSelf(10)
  progress.updateReplica(key(2), 10, 1, 100)
  progress.updateReplica(key(2), 4, 2, 100)
  progress.updateReplica(key(3), 10, 3, 100)
  expect(progress.highWatermark).toBe(4)
})

it('takes a replica that is always one fetch behind as caught up at its previous fetch', () => {
  const progress = leaderOfFive()
  progress.updateSelf(10)
  progress.updateReplica(key(9), 5, 1_000, 100)
  progress.updateSelf(20)
  progress.updateReplica(key(9), 10, 2_000, 100)
  expect(progress.observers.get(9)!.lastCaughtUp).toBe(1_000)
})
