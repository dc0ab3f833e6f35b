/**
 * Coordinator equivalence: after a crash of the coordinator, the next coordinator has exactly the state
 * of the committed log prefix, and clients that retry reach the same result as without the crash. Tests a crash at
 * every operation, not at random operations.
 */
import { expect, test } from 'vitest'
import { loadState } from '../../../../src/kafka/coordinator/load-state.ts'
import { GroupState } from '../../../../src/kafka/coordinator/group/group-state.ts'
import { GROUP_TOPIC } from '../../../../src/kafka/coordinator/internal-topics.ts'
import { Coordinator, form, joinNew, settled } from './group-fixture.ts'
import { LONG } from '../../../long.ts'

type Step = (coordinator: Coordinator) => void

/** State after replaying the whole log or only its committed part. */
function replayed(coordinator: Coordinator, committedOnly: boolean): GroupState {
  const state = new GroupState()
  const leading = () => {
    const log = coordinator.logs.leading(GROUP_TOPIC, 0)!
    return committedOnly ? { ...log, logEndOffset: log.highWatermark } : log
  }
  const visitor = {
    record: state.replay.bind(state),
    endTransaction: state.replayEndTransaction.bind(state),
  }
  coordinator.env.await(
    loadState(coordinator.env, GROUP_TOPIC, { find: leading, isCurrent: () => true, readMs: 0 }, visitor),
  )
  return state
}

const joiningConsumer = { rebalanceTimeoutMs: 20_000, subscribedTopicNames: ['orders'], topicPartitions: [] }

/** Two hundred operations of all kinds, in rounds that differ. */
function scenario(): Step[] {
  const steps: Step[] = []
  let classic: string[] = []
  for (let round = 0; round < 20; round++) {
    steps.push(
      coordinator => void coordinator.commit(round, { groupId: `simple-${round % 3}` }),
      coordinator => void coordinator.txnCommit(100 + round, 70 + (round % 4), { groupId: `simple-${round % 2}` }),
      coordinator => void coordinator.endTransaction(70 + ((round + 2) % 4), round % 3 !== 0),
      coordinator => {
        if (round % 5 === 0) {
          // After a crash this step runs twice; the second run must find these members and remove them.
          coordinator.leave(...classic.map(memberId => ({ memberId })))
          classic = form(coordinator, 1 + (round % 2)).members
        } else if (round % 5 === 4) coordinator.leave(...classic.map(memberId => ({ memberId })))
        else coordinator.join({ memberId: classic[0]! })
      },
      coordinator =>
        void coordinator.sync({
          memberId: classic[0] ?? '',
          generationId: coordinator.state.groups.get('g')?.kind === 'classic' ? round : 0,
          assignments: [],
        }),
      coordinator => void coordinator.join({ groupId: 'static', groupInstanceId: 'one' }),
      coordinator => void coordinator.env.run(200),
      coordinator =>
        void coordinator.consumer({
          groupId: 'new',
          memberId: `m${round % 3}`,
          memberEpoch: round % 7 === 6 ? -1 : 0,
          ...joiningConsumer,
        }),
      coordinator =>
        void coordinator.consumer({
          groupId: 'regex',
          memberId: `m${round % 2}`,
          memberEpoch: 0,
          ...joiningConsumer,
          subscribedTopicNames: null,
          subscribedTopicRegex: round % 2 === 0 ? 'or.*' : 'o.*s',
        }),
      coordinator => void (round % 6 === 5 ? coordinator.topic('orders', 2 + round) : coordinator.env.run(5_000)),
    )
  }
  return steps
}

test(
  'after each of two hundred operations a replay of the log gives the state, and one of its committed prefix what is committed',
  LONG,
  () => {
    const coordinator = new Coordinator({
      server: {
        groupConsumerAssignmentIntervalMs: 0,
        offsetsRetentionMs: 12_000,
        offsetsRetentionCheckIntervalMs: 7_000,
      },
    })
    coordinator.topic('orders', 2)
    const steps = scenario()
    expect(steps.length).toBe(200)
    let ahead = 0
    steps.forEach((step, i) => {
      // At every third operation, followers lag behind.
      coordinator.logs.commitsAtOnce = i % 3 !== 0
      step(coordinator)
      const state = coordinator.state
      const committed = coordinator.committed
      if (state.digest !== committed.digest) ahead++
      for (const [live, again] of [
        [state, replayed(coordinator, false)],
        [committed, replayed(coordinator, true)],
      ] as const) {
        expect(again.describe(), `operation ${i}`).toEqual(live.describe())
        expect(again.digest).toBe(live.digest)
      }
      if (i % 3 === 0) coordinator.logs.commit(0)
    })
    // Check that the scenario was not trivial: groups of each kind exist, offsets expired, and the state was often
    // ahead of the high watermark.
    expect(ahead).toBeGreaterThan(20)
    const kinds = [...coordinator.state.groups].map(([groupId, { kind }]) => `${groupId} ${kind}`)
    expect(kinds).toEqual(expect.arrayContaining(['new consumer', 'regex consumer', 'static classic']))
    expect(coordinator.marks('offsets-expired')).toBeGreaterThan(0)
  },
)

const BOUNDARIES = ['before append', 'before commit', 'before answer'] as const

/** The next coordinator must have the committed prefix, and a client that retries must get the same final offsets. */
function expectRecovery(boundary: (typeof BOUNDARIES)[number]): void {
  const kills = [...scenario().keys()]
  let unchanged = 0
  /**
   * Final offsets that clients fetch when the coordinator crashes during operation `kill` and the client repeats it.
   */
  const final = (kill: number): (number | string)[] => {
    const coordinator = new Coordinator({ server: { groupConsumerAssignmentIntervalMs: 0 } })
    coordinator.topic('orders', 2)
    scenario().forEach((step, i) => {
      if (i === kill) {
        coordinator.logs.commitsAtOnce = boundary === 'before answer'
        if (boundary !== 'before append') step(coordinator)
        coordinator.logs.commitsAtOnce = true
        const committed = replayed(coordinator, true).digest
        const end = coordinator.logs.log(0).highWatermark
        coordinator.failOver()
        // The new coordinator may append records at once, because it completes rebalances without members.
        const untouched = coordinator.logs.log(0).end === end
        if (untouched) unchanged++
        expect(coordinator.state.digest, `operation ${i}`).toBe(
          untouched ? committed : replayed(coordinator, false).digest,
        )
      }
      step(coordinator)
    })
    return ['simple-0', 'simple-1', 'simple-2'].flatMap(groupId => [
      coordinator.fetch({ groupId }),
      coordinator.fetch({ groupId, requireStable: true }),
    ])
  }
  const undisturbed = final(-1)
  expect(undisturbed).toEqual([18, 'UNSTABLE_OFFSET_COMMIT', 19, 'UNSTABLE_OFFSET_COMMIT', 17, 17])
  for (const kill of kills) expect(final(kill), `operation ${kill}`).toEqual(undisturbed)
  expect(unchanged).toBeGreaterThan(0.75 * kills.length)
}

test.each(BOUNDARIES)('a coordinator that is killed %s recovers at each operation', LONG, expectRecovery)

test('a group that was forming is formed again, however often its coordinator dies', () => {
  const coordinator = new Coordinator()
  for (let i = 0; i < 5; i++) {
    joinNew(coordinator)
    coordinator.env.run(i * 40)
    coordinator.failOver()
  }
  const { memberId, answer } = joinNew(coordinator)
  coordinator.env.run(500)
  expect(settled(answer)).toMatchObject({ errorCode: 0, leader: memberId })
})
