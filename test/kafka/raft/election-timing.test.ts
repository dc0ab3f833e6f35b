/** Tests when a voter starts its next election: which events restart its timeout, and how long a successor waits. */
import { describe, expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { BeginQuorumEpochResponse, VoteResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { CLUSTER_ID, CONFIG, hostOf, Quorum } from './quorum.ts'

const TIMEOUT_MS = CONFIG.quorumElectionTimeoutMs

/** A quorum in which voter 1 hears only the requests of the test. */
function isolated(voters = [1, 2, 3]): Quorum {
  const quorum = new Quorum({ voters })
  quorum.cut(1)
  return quorum
}

function ask<T>(quorum: Quorum, apiKey: ApiKey, partition: object): T {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0, ...partition }] }]
  return quorum.ask<T>(1, apiKey, { clusterId: CLUSTER_ID, voterId: 1, topics })
}

function isGranted(quorum: Quorum, replicaEpoch: number, preVote: boolean): boolean {
  const request = { replicaEpoch, replicaId: 2, lastOffsetEpoch: 0, lastOffset: 0, preVote }
  return ask<VoteResponse>(quorum, ApiKey.Vote, request).topics[0]!.partitions[0]!.voteGranted
}

const preVotesOf = (quorum: Quorum): number[] =>
  quorum.seen('raft-role', 1).flatMap(({ event, time }) => (event.role === 'prospective' ? [time] : []))

function untilPreVote(quorum: Quorum): number {
  const before = preVotesOf(quorum).length
  return quorum.until(() => preVotesOf(quorum).length > before)
}

describe('the election timeout', () => {
  it('goes on through new epochs', () => {
    const calm = isolated()
    const disturbed = isolated()
    disturbed.run(TIMEOUT_MS - 50)
    isGranted(disturbed, 5, true)
    for (const quorum of [calm, disturbed]) untilPreVote(quorum)
    expect(disturbed.node(1).raft.leaderAndEpoch.epoch).toBe(5)
    expect(preVotesOf(disturbed)).toEqual(preVotesOf(calm))
  })

  it.each(['unattached', 'prospective'])('begins anew with the vote of a node that is %s', role => {
    const calm = isolated()
    const quorum = isolated()
    // Epoch 0 has no leader.
    for (const each of [calm, quorum]) isGranted(each, 1, true)
    for (let i = 0; i < 2; i++) untilPreVote(calm)
    quorum.run(preVotesOf(calm)[role === 'unattached' ? 0 : 1]! - 50)
    expect(quorum.seen('raft-role', 1).at(-1)!.event.role).toBe(role)
    expect(isGranted(quorum, 1, false)).toBe(true)
    const changes = quorum.seen('raft-role', 1).length
    expect(quorum.until(() => quorum.seen('raft-role', 1).length > changes)).toBeGreaterThan(TIMEOUT_MS - 5)
  })

  it('is not waited for a second time after a pre-vote without answers', () => {
    const quorum = isolated()
    quorum.run(5_000)
    const roles = quorum.seen('raft-role', 1).slice(1)
    const waits = roles.flatMap(({ event, time }, i) =>
      event.role === 'unattached' ? [roles[i + 1]!.time - time] : [],
    )
    expect(waits.length).toBeGreaterThan(3)
    expect(Math.max(...waits)).toBeLessThan(10)
  })

  it('is not waited for when half of four voters have refused the pre-vote', () => {
    const quorum = new Quorum({ voters: [1, 2, 3, 4] })
    const leader = quorum.settled()
    const [asking, silent] = quorum.others(leader) as [number, number]
    quorum.cut(asking, [silent])
    quorum.simulation.machine(hostOf(asking)).crashMachine()
    quorum.start(asking)
    const { epoch } = quorum.node(leader).raft.leaderAndEpoch
    const preferredCandidates = [{ candidateId: asking }]
    const partitions = [{ partitionIndex: 0, leaderId: leader, leaderEpoch: epoch, preferredCandidates }]
    quorum.ask(asking, ApiKey.EndQuorumEpoch, { topics: [{ topicName: '__cluster_metadata', partitions }] })
    quorum.run(50)
    const roles = quorum.seen('raft-role', asking).map(({ event }) => event.role)
    expect(roles.slice(-2)).toEqual(['prospective', 'follower'])
  })
})

describe('a successor of a leader that resigns', () => {
  it.each([
    [[1, 3, 4, 5], 0],
    [[3, 1, 4, 5], 37],
    [[3, 4, 1, 5], 74],
    [[3, 4, 5, 1], 148],
    [[3, 4, 5], 300],
  ])('in the list %j waits %d ms', (successors, waitMs) => {
    const preferredCandidates = successors.map(candidateId => ({ candidateId }))
    const quorum = isolated([1, 2, 3, 4, 5])
    ask(quorum, ApiKey.EndQuorumEpoch, { leaderId: 2, leaderEpoch: 1, preferredCandidates })
    quorum.run(400)
    const followed = quorum.seen('raft-role', 1).find(({ event }) => event.role === 'follower')!
    // The timeout begins when the new epoch is on disk.
    expect(preVotesOf(quorum)[0]! - followed.time - waitMs).toBeCloseTo(1, 0)
  })
})

describe('BeginQuorumEpoch for another disk', () => {
  it('is refused, but the node follows its leader', () => {
    const request = { voterDirectoryId: CLUSTER_ID, leaderId: 2, leaderEpoch: 7 }
    const { topics } = ask<BeginQuorumEpochResponse>(isolated(), ApiKey.BeginQuorumEpoch, request)
    expect(topics[0]!.partitions).toMatchObject([
      { errorCode: ErrorCode.INVALID_VOTER_KEY, leaderId: 2, leaderEpoch: 7 },
    ])
  })
})
