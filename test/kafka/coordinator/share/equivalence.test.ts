/**
 * Coordinator equivalence of share coordinators: after a crash, the next coordinator has exactly the
 * state of the committed log prefix, and leaders that retry reach the same result as without the crash. Tests a crash
 * at every operation, not at random operations.
 */
import { expect, test } from 'vitest'
import type { Future } from '../../../../src/base/task.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import { MetadataDelta } from '../../../../src/kafka/metadata/metadata-delta.ts'
import { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import { SHARE_GROUP_TOPIC } from '../../../../src/kafka/coordinator/internal-topics.ts'
import { loadState } from '../../../../src/kafka/coordinator/load-state.ts'
import { ShareCoordinator } from '../../../../src/kafka/coordinator/share/share-coordinator.ts'
import { ShareState } from '../../../../src/kafka/coordinator/share/share-state.ts'
import { ApiError } from '../../../../src/kafka/protocol/api-error.ts'
import { errorName } from '../../../../src/kafka/protocol/errors.ts'
import { metadataRecord } from '../../../../src/kafka/protocol/metadata-records.ts'
import { uuidFromDraws } from '../../../../src/kafka/protocol/uuid.ts'
import { FakeEnv } from '../../client/fake-env.ts'
import { MemoryStateLogs } from '../memory-state-logs.ts'
import { LONG } from '../../../long.ts'

const TOPIC_ID = uuidFromDraws(1, 1, 1, 1)
const PARTITIONS = [0, 1, 2]
const ACKNOWLEDGED = 2
const AVAILABLE = 0

class Bench {
  readonly env = new FakeEnv()
  readonly logs = new MemoryStateLogs()
  readonly coordinator: ShareCoordinator

  constructor() {
    const image = new MetadataImage()
    MetadataDelta.applying(image, [
      metadataRecord('TopicRecord', { name: 't', topicId: TOPIC_ID }),
      ...PARTITIONS.map(partitionId =>
        metadataRecord('PartitionRecord', { topicId: TOPIC_ID, partitionId, replicas: [1], isr: [1], leader: 1 }),
      ),
    ])
    const server = {
      ...DEFAULT_SERVER_CONFIG,
      share: { shareCoordinatorStateTopicNumPartitions: 1, shareCoordinatorSnapshotUpdateRecordsPerSnapshot: 4 },
    }
    this.coordinator = new ShareCoordinator(this.env, { server, image, logs: this.logs })
    this.coordinator.onElection(0, this.logs.log(0).leaderEpoch)
    this.env.run(1)
  }

  /** Returns the response, or the name of the error; undefined while it waits for the high watermark. */
  ask<T>(future: Future<T>): T | string | undefined {
    this.env.run(1)
    if (!future.isSettled) return undefined
    try {
      return future.result()
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return errorName(error.code)
    }
  }

  /** Loses leadership and regains it in a new epoch, with only the committed records. */
  failOver(): void {
    this.logs.loseLeadership(0)
    this.coordinator.onResignation(0, undefined)
    this.coordinator.onElection(0, this.logs.lead(0))
    this.env.run(1)
  }

  get state(): ShareState {
    return this.coordinator.runtime.read(0, shard => shard.state)
  }

  get committed(): ShareState {
    return this.coordinator.runtime.read(0, shard => shard.committed())
  }

  /** State after replaying the whole log or only its committed part. */
  replayed(committedOnly: boolean): ShareState {
    const state = new ShareState()
    const find = () => {
      const log = this.logs.leading(SHARE_GROUP_TOPIC, 0)!
      return committedOnly ? { ...log, logEndOffset: log.highWatermark } : log
    }
    this.env.await(
      loadState(
        this.env,
        SHARE_GROUP_TOPIC,
        { find, isCurrent: () => true, readMs: 0 },
        { record: state.replay.bind(state), endTransaction: () => {} },
      ),
    )
    return state
  }
}

type Step = (bench: Bench) => void

/** Two hundred operations of all kinds on three share-partitions of two groups, in rounds that differ. */
function scenario(): Step[] {
  const steps: Step[] = []
  for (let round = 0; round < 25; round++) {
    const id = { groupId: `g${round % 2}`, topicId: TOPIC_ID, partition: round % 3 }
    const other = { ...id, groupId: `g${(round + 1) % 2}`, partition: (round + 1) % 3 }
    const write =
      (of: typeof id, leaderEpoch: number, startOffset: number): Step =>
      bench =>
        void bench.ask(
          bench.coordinator.writeState(of, {
            stateEpoch: Math.floor(round / 6),
            leaderEpoch,
            startOffset,
            deliveryCompleteCount: round % 4,
            batches: [
              {
                firstOffset: startOffset + 1,
                lastOffset: startOffset + 2,
                deliveryState: ACKNOWLEDGED,
                deliveryCount: 1,
              },
              {
                firstOffset: startOffset + 3,
                lastOffset: startOffset + 3,
                deliveryState: AVAILABLE,
                deliveryCount: 1 + (round % 3),
              },
            ],
          }),
        )
    steps.push(
      bench => void bench.ask(bench.coordinator.initialize(id, Math.floor(round / 6), -1)),
      bench => void bench.ask(bench.coordinator.readAndFence(id, Math.floor(round / 4))),
      write(id, Math.floor(round / 4), round),
      write(id, Math.floor(round / 4), round + 2),
      bench =>
        void bench.ask(bench.coordinator.initialize(other, Math.floor(round / 6), round % 5 === 0 ? 100 + round : -1)),
      write(other, Math.floor(round / 4) + (round % 2), round + 1),
      // Request of a deposed leader.
      write(id, Math.floor(round / 4) - 1, round + 9),
      bench =>
        void (round % 8 === 7
          ? bench.ask(bench.coordinator.deleteState(id))
          : bench.ask(bench.coordinator.readAndFence(other, Math.floor(round / 4) + (round % 2)))),
    )
  }
  return steps
}

test('replays of the log and of its committed prefix give their states after each of 200 operations', LONG, () => {
  const bench = new Bench()
  const steps = scenario()
  expect(steps.length).toBe(200)
  let ahead = 0
  steps.forEach((step, i) => {
    // At every third operation, followers lag behind.
    bench.logs.commitsAtOnce = i % 3 !== 0
    step(bench)
    const state = bench.state
    const committed = bench.committed
    if (state.digest !== committed.digest) ahead++
    for (const [live, again] of [
      [state, bench.replayed(false)],
      [committed, bench.replayed(true)],
    ] as const) {
      expect([...again.partitions], `operation ${i}`).toEqual([...live.partitions])
      expect(again.digest).toBe(live.digest)
    }
    if (i % 3 === 0) bench.logs.commit(0)
  })
  expect(ahead).toBeGreaterThan(20)
  expect(bench.state.partitions.size).toBeGreaterThan(3)
})

test.each(['before append', 'before commit', 'before answer'] as const)(
  'killed %s of each of two hundred operations: the next one has the committed prefix, and who asks again finds the ' +
    'same states in the end',
  LONG,
  boundary => {
    let lost = 0
    /** Final state that leaders read when the coordinator crashes during operation `kill` and the leader repeats it. */
    const final = (kill: number): readonly string[] => {
      const bench = new Bench()
      scenario().forEach((step, i) => {
        if (i === kill) {
          bench.logs.commitsAtOnce = boundary === 'before answer'
          if (boundary !== 'before append') step(bench)
          bench.logs.commitsAtOnce = true
          if (bench.logs.log(0).end > bench.logs.log(0).highWatermark) lost++
          const committed = bench.replayed(true)
          bench.failOver()
          expect([...bench.state.partitions], `operation ${i}`).toEqual([...committed.partitions])
          expect(bench.state.digest).toBe(committed.digest)
        }
        step(bench)
      })
      return bench.state.describe()
    }
    const undisturbed = final(-1)
    expect(undisturbed.length).toBeGreaterThan(3)
    for (let kill = 0; kill < 200; kill++) expect(final(kill), `operation ${kill}`).toEqual(undisturbed)
    // When the coordinator crashes before the commit, most write operations lose records.
    if (boundary === 'before commit') expect(lost).toBeGreaterThan(80)
    else expect(lost).toBe(0)
  },
)
