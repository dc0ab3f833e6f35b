/** The controller of ZooKeeper mode: its rules, each known issue with and without its fix, and each defect. */
import { describe, expect, it } from 'vitest'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import * as paths from '../../../../src/kafka/zookeeper/metadata/paths.ts'
import * as data from '../../../../src/kafka/zookeeper/metadata/zk-data.ts'
import { LONG } from '../../../long.ts'
import { create, setData } from '../ensemble/ensemble.ts'
import { Controllers, hostOf, type Options, TOPIC, topicData } from './controllers.ts'

/** With one partition on brokers 1, 2 and 3, and no request left to read. */
function cluster(options?: Options, replicas = [1, 2, 3]): Controllers {
  const world = new Controllers(options).createTopic(replicas)
  for (const id of [1, 2, 3, 4]) world.received(id)
  return world
}

/** The result in Kafka 3.9, and with the defect. */
function withAndWithout<T>(defect: DefectId, run: (options: Options) => T): [T, T] {
  return [run({}), run({ defects: [defect] })]
}

/** Broker 1 goes and comes while the controller does not look. */
function bounce(world: Controllers): void {
  const resume = world.stall(4)
  world.kill(1)
  world.startBroker(1)
  resume()
}

describe('the controller', () => {
  it('creates a partition on its live replicas, and elects from the ISR when the leader dies', () => {
    const world = new Controllers()
    world.received(2)
    world.createTopic([1, 2, 3])
    expect(world.received(2)).toEqual([
      'LeaderAndIsr leader=1 epoch=0 isr=1,2,3 new',
      'UpdateMetadata leader=1 epoch=0',
    ])
    world.kill(1)
    expect(world.state()).toMatchObject({ leader: 2, leaderEpoch: 1, isr: [2, 3], partitionEpoch: 1 })
    expect(world.received(2)[0]).toBe('LeaderAndIsr leader=2 epoch=1 isr=2,3')
    expect(world.all('leader-elected')).toMatchObject([{ leader: 2, previousLeader: 1, reason: 'isr' }])
  })

  it('tells the brokers first at a failover (KAFKA-4443)', LONG, () => {
    const first = withAndWithout('KAFKA-4443', options => {
      const world = cluster(options)
      world.kill(4)
      expect(world.all('controller-ready').at(-1)).toMatchObject({ epoch: 2, liveBrokers: [1, 2, 3] })
      expect(world.all('topic-created')).toHaveLength(1)
      return world.received(2)[0]
    })
    expect(first).toEqual(['UpdateMetadata brokers=1,2,3', 'LeaderAndIsr leader=1 epoch=0 isr=1,2,3'])
  })

  it('is fenced once it has a successor (KAFKA-6082)', LONG, () => {
    const isrs = withAndWithout('KAFKA-6082', options => {
      const world = cluster(options)
      const resume = world.stall(4, 'controller-write')
      const response = world.propose([1, 2])
      world.settle()
      for (let tries = 0; world.activeId === 4 && tries < 5; tries++) {
        world.admin.call({ op: 'delete', path: paths.CONTROLLER_PATH, version: -1 })
        world.settle()
      }
      resume()
      expect(world.controllers.get(4)!.isActive).toBe(false)
      return [world.errorOf(response), world.state().isr]
    })
    expect(isrs).toEqual([
      ['UNKNOWN_SERVER_ERROR', [1, 2, 3]],
      ['NONE', [1, 2]],
    ])
  })
})

describe('the controller', LONG, () => {
  it('takes out of the ISR who died with its predecessor (KAFKA-3143)', () => {
    const isrs = withAndWithout('KAFKA-3143', options => {
      const world = cluster(options, [1, 2, 4])
      world.kill(4)
      return world.state().isr
    })
    expect(isrs).toEqual([
      [1, 2],
      [1, 2, 4],
    ])
  })

  it('resigns when its session expires, drops queued requests, and registers its broker again', () => {
    const world = cluster()
    const old = world.active
    const epoch = world.epochOf(4)
    const resume = world.stall(4)
    void old.listPartitionReassignments({ timeoutMs: 0, topics: null })
    const dropped = world.propose([1, 2])
    const refused = old.listPartitionReassignments({ timeoutMs: 0, topics: null })
    const heal = world.cut(hostOf(4))
    world.run(1_600)
    heal()
    world.next('zk-session-state', ({ state }) => state === 'expired')
    world.settle()
    resume()
    world.run(300)
    expect([old.isActive, dropped.isSettled, refused.result().errorCode]).toEqual([
      false,
      false,
      ErrorCode.NOT_CONTROLLER,
    ])
    expect(world.all('broker-registered').at(-1)).toMatchObject({ brokerId: 4, brokerEpoch: old.brokerEpoch })
    expect(old.brokerEpoch).toBeGreaterThan(epoch)
  })

  it('treats a bounce as a failure and a start (KAFKA-7235)', () => {
    const seen = withAndWithout('KAFKA-7235', options => {
      const world = cluster(options)
      bounce(world)
      return [world.state().leader, world.received(1).filter(text => text.startsWith('LeaderAndIsr'))]
    })
    expect(seen).toEqual([
      [2, ['LeaderAndIsr leader=2 epoch=1 isr=2,3']],
      [1, []],
    ])
  })

  it('keeps the last member of an ISR (KAFKA-5083)', () => {
    const leaders = withAndWithout('KAFKA-5083', options => {
      const world = cluster(options, [1])
      world.kill(1)
      world.startBroker(1)
      return world.state().leader
    })
    expect(leaders).toEqual([1, -1])
  })

  it('moves leaders off a broker that shuts down, and names those that it cannot move', () => {
    const world = new Controllers().createTopic([1, 2], [1, 2, 3], [2, 1], [1])
    world.settled(world.propose([1]))
    const shutDown = (brokerEpoch: number) =>
      world.settled(world.active.controlledShutdown({ brokerId: 1, brokerEpoch }))
    expect(shutDown(world.epochOf(1) - 1).errorCode).toBe(ErrorCode.STALE_BROKER_EPOCH)
    expect(shutDown(world.epochOf(1)).remainingPartitions).toEqual([{ topicName: TOPIC, partitionIndex: 0 }])
    expect([1, 2, 3].map(index => world.state(index))).toMatchObject([
      { leader: 2, isr: [2, 3] },
      { leader: 2, isr: [2] },
      { leader: 1, isr: [1] },
    ])
  })

  it('finds the replicas of a failed log directory by LeaderAndIsr', () => {
    const world = cluster()
    world.failedDisks.add(1)
    const path = `${paths.LOG_DIR_EVENT_NOTIFICATION_PATH}/${paths.LOG_DIR_EVENT_PREFIX}`
    const created = world.admin.call(create(path, 'persistent-sequential', data.LogDirEventZNode.encode(1)))
    world.settle()
    expect(world.state()).toMatchObject({ leader: 2, isr: [2, 3] })
    expect(world.exists(created.path!)).toBe(false)
  })

  it('elects outside the ISR once the topic allows it', () => {
    const world = cluster()
    world.settled(world.propose([1]))
    world.kill(1)
    expect(world.state()).toMatchObject({ leader: -1, isr: [1] })
    const configs = data.ConfigEntityZNode.encode(new Map([['unclean.leader.election.enable', 'true']]))
    world.admin.call(create(paths.configPath('topics', TOPIC), 'persistent', configs))
    world.active.enableTopicUncleanLeaderElection(TOPIC)
    world.settle()
    expect(world.state()).toMatchObject({ leader: 2, isr: [2], leaderRecoveryState: 1 })
    expect(world.all('leader-elected').map(({ reason }) => reason)).toEqual(['none', 'unclean'])
  })

  it('gives a partition back to its preferred leader once that is in sync', () => {
    const world = cluster({ server: { leaderImbalanceCheckIntervalMs: 400 } })
    bounce(world)
    world.run(500)
    const request = { electionType: 0, topicPartitions: [{ topic: TOPIC, partitions: [0, 1] }], timeoutMs: 50 }
    expect(world.settled(world.active.electLeaders(request)).replicaElectionResults![0]!.partitionResult).toMatchObject(
      [
        { partitionId: 1, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
        { partitionId: 0, errorCode: ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE },
      ],
    )
    world.settled(world.propose([2, 3, 1]))
    world.run(500)
    expect(world.all('leader-elected').at(-1)).toMatchObject({ leader: 1, reason: 'preferred' })
  })

  it('skips a block of producer ids when the response of ZooKeeper is lost', () => {
    const world = cluster()
    const allocate = () => world.active.allocateProducerIds({ brokerId: 1, brokerEpoch: world.epochOf(1) })
    const blocks = [world.settled(allocate()), world.settled(world.loseResponse(1, allocate))]
    expect(blocks.map(({ producerIdStart }) => producerIdStart)).toEqual([0, 2_000])
  })

  it('deletes a topic only when all replicas have responded, also across a failover', () => {
    const world = cluster()
    world.kill(3)
    world.received(1)
    world.admin.call(create(paths.deleteTopicPath(TOPIC)))
    world.settle()
    expect(world.received(1)).toEqual([
      'UpdateMetadata leader=-2 epoch=0',
      'StopReplica epoch=-2',
      'StopReplica epoch=-2 delete',
    ])
    world.kill(4)
    expect(world.exists(paths.topicPath(TOPIC))).toBe(true)
    world.startBroker(3)
    world.settle()
    expect(world.received(3)).toContain('StopReplica epoch=-2 delete')
    expect([paths.topicPath(TOPIC), paths.deleteTopicPath(TOPIC)].map(path => world.exists(path))).toEqual([
      false,
      false,
    ])
  })
})

describe('a reassignment', LONG, () => {
  it('completes when the target is in sync, also under the next controller', () => {
    const world = cluster({}, [1, 2])
    expect(world.reassign([3, 2])).toBe('NONE')
    expect(world.assignment().get(0)).toEqual({ replicas: [3, 2, 1], addingReplicas: [3], removingReplicas: [1] })
    expect(world.received(3)[0]).toBe('LeaderAndIsr leader=1 epoch=1 isr=1,2 new')
    world.kill(4)
    world.settled(world.propose([1, 2, 3]))
    expect(world.state()).toMatchObject({ leader: 3, isr: [2, 3] })
    expect(world.assignment().get(0)).toEqual(data.replicaAssignment([3, 2]))
    expect(world.received(1)).toContain(`StopReplica epoch=${world.state().leaderEpoch} delete`)
  })

  it('can be cancelled, and is refused for a broker that is not alive', () => {
    const world = cluster({}, [1, 2])
    expect([null, [1, 5], [1, 3], null].map(target => world.reassign(target))).toEqual([
      'NO_REASSIGNMENT_IN_PROGRESS',
      'INVALID_REPLICA_ASSIGNMENT',
      'NONE',
      'NONE',
    ])
    expect(world.assignment().get(0)).toEqual(data.replicaAssignment([1, 2]))
    expect(world.received(3)).toContain('StopReplica epoch=1 delete')
  })

  it('can be asked for by a znode', () => {
    const world = cluster()
    const listed = data.ReassignPartitionsZNode.encode([{ topic: TOPIC, partition: 0, replicas: [2, 3] }])
    world.admin.call(create(paths.REASSIGN_PARTITIONS_PATH, 'persistent', listed))
    world.run(300)
    expect(world.state()).toMatchObject({ leader: 2, isr: [2, 3] })
    expect(world.exists(paths.REASSIGN_PARTITIONS_PATH)).toBe(false)
  })

  it('spreads the raised leader epoch (KAFKA-9212)', () => {
    const told = withAndWithout('KAFKA-9212', options => {
      const world = cluster(options, [1, 2])
      world.reassign([1, 3])
      return world.received(4).at(-1)
    })
    expect(told).toEqual(['UpdateMetadata leader=1 epoch=1', 'UpdateMetadata leader=1 epoch=0'])
  })

  it.each([false, true])('removes a partition that was just added, unless fixed (%s)', isFixed => {
    const world = cluster({ fixes: isFixed ? ['unconditional-znode-write'] : [] }, [1, 2])
    const resume = world.stall(4, 'controller-write')
    void world.askToReassign([1, 3])
    world.settle()
    world.admin.call(setData(paths.topicPath(TOPIC), topicData([1, 2], [2, 3])))
    resume()
    expect([world.assignment().size, world.all('zk-update-overwritten').length]).toEqual(isFixed ? [2, 0] : [1, 1])
  })
})

describe('AlterPartition', LONG, () => {
  it('raises only the partition epoch, and refuses what is outdated', () => {
    const world = cluster()
    const before = world.state()
    expect(world.errorOf(world.propose([1, 2]))).toBe('NONE')
    expect(world.state()).toMatchObject({ leaderEpoch: 0, partitionEpoch: 1, isr: [1, 2] })
    expect(world.received(2)).toEqual(['UpdateMetadata leader=1 epoch=0'])
    expect(world.errorOf(world.propose([1], before))).toBe('INVALID_UPDATE_VERSION')
    expect(world.errorOf(world.propose([1], world.state(), { 1: 1 }))).toBe('STALE_BROKER_EPOCH')
    world.kill(2)
    expect(world.errorOf(world.propose([1, 3], before))).toBe('FENCED_LEADER_EPOCH')
  })

  it('sends a leader that is ahead to another controller (KAFKA-14154)', () => {
    const errors = withAndWithout('KAFKA-14154', options => {
      const world = cluster(options)
      return world.errorOf(world.propose([1], { ...world.state(), leaderEpoch: 1, partitionEpoch: 1 }))
    })
    expect(errors).toEqual(['NOT_CONTROLLER', 'FENCED_LEADER_EPOCH'])
  })

  it('accepts a repeat (KAFKA-14144)', () => {
    const errors = withAndWithout('KAFKA-14144', options => {
      const world = cluster(options)
      const before = world.state()
      world.settled(world.propose([1, 2], before))
      return world.errorOf(world.propose([1, 2], before))
    })
    expect(errors).toEqual(['NONE', 'INVALID_UPDATE_VERSION'])
  })

  it('refuses a member that is not live (KAFKA-14140)', () => {
    const results = withAndWithout('KAFKA-14140', options => {
      const world = cluster(options)
      world.kill(3)
      return [world.errorOf(world.propose([1, 2, 3])), world.all('partition-registered').at(-1)!.inactive]
    })
    expect(results).toEqual([
      ['INELIGIBLE_REPLICA', []],
      ['NONE', [3]],
    ])
  })
})

describe.each([false, true])('a known issue (fixed: %s)', LONG, isFixed => {
  const mechanisms = isFixed ? 0 : 1

  it('isr-ignores-broker-epoch', () => {
    const world = cluster()
    const epoch = world.epochOf(3)
    world.kill(3)
    world.startBroker(3, 'unclean')
    if (isFixed) world.fixes.add('isr-ignores-broker-epoch')
    expect(world.errorOf(world.propose([1, 2, 3], world.state(), { 3: epoch }))).toBe(
      isFixed ? 'INELIGIBLE_REPLICA' : 'NONE',
    )
    expect(world.all('stale-replica-joined-isr')).toHaveLength(mechanisms)
  })

  it('alter-partition-meets-own-write', () => {
    const world = cluster({ fixes: isFixed ? ['alter-partition-meets-own-write'] : [] })
    const before = world.state()
    const response = world.loseResponse(1, () => world.propose([1, 2], before))
    expect(world.errorOf(response)).toBe(isFixed ? 'NONE' : 'INVALID_UPDATE_VERSION')
    expect(world.state().isr).toEqual([1, 2])
    expect(world.all('isr-change-met-own-write')).toHaveLength(mechanisms)
  })

  it('new-partition-meets-own-write', () => {
    const world = new Controllers({ fixes: isFixed ? ['new-partition-meets-own-write'] : [] })
    const topic = create(paths.topicPath(TOPIC), 'persistent', topicData([1, 2]))
    world.loseResponse(3, () => world.admin.session.submit(topic))
    expect(world.state().leader).toBe(1)
    expect(world.received(1).some(text => text.startsWith('LeaderAndIsr'))).toBe(isFixed)
    expect(world.all('partition-creation-met-own-write')).toHaveLength(mechanisms)
  })

  /** Broker 3 leaves the ISR, then 2 with all committed records, and then 1 is the last. All three are down. */
  function lastStanding(): Controllers {
    const world = cluster()
    for (const id of [3, 2, 1]) world.kill(id)
    if (isFixed) world.fixes.add('last-replica-standing')
    return world
  }

  it('last-replica-standing', () => {
    const world = lastStanding()
    world.startBroker(1, 'unclean')
    // Broker 2 is down, but eligible: it has not joined against the rules.
    expect(world.all('partition-registered').at(-1)).toMatchObject({ isr: [isFixed ? 2 : 1], inactive: [] })
    world.startBroker(3)
    expect(world.state().leader).toBe(isFixed ? -1 : 1)
    world.startBroker(2)
    expect(world.state().leader).toBe(isFixed ? 2 : 1)
    expect(world.all('unclean-replica-trusted')).toHaveLength(mechanisms)
  })

  it('last-replica-standing: the last member leads after a clean restart, and if no other is trusted', () => {
    const clean = lastStanding()
    const unclean = lastStanding()
    clean.startBroker(1)
    for (const id of [1, 2]) unclean.startBroker(id, 'unclean')
    expect([clean.state().leader, unclean.state().leader]).toEqual([1, 1])
    expect(clean.all('unclean-replica-trusted')).toEqual([])
  })

  it('last-replica-standing: a restart that no controller has seen', () => {
    const world = cluster({ fixes: isFixed ? ['last-replica-standing'] : [] })
    const resumes = [2, 3].map(id => world.stall(id))
    world.stall(4)
    world.kill(1, 4)
    world.startBroker(1, 'unclean')
    for (const resume of resumes) resume()
    expect(world.state()).toMatchObject(isFixed ? { leader: 2, isr: [2, 3] } : { leader: 1, isr: [1, 2, 3] })
    expect(world.all('unclean-replica-trusted')).toHaveLength(mechanisms)
  })
})
