/** Brokers in ZooKeeper mode, on a simulated cluster with its ensemble. The client also plays a second controller. */
import { describe, expect, it } from 'vitest'
import type { Task } from '../../../../src/base/task.ts'
import { msToUs } from '../../../../src/base/time.ts'
import type { ObservationOf, Observation } from '../../../../src/simulator/api/observation.ts'
import { ApiKey, type ResponseOf } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../../src/kafka/protocol/errors.ts'
import { LONG } from '../../../long.ts'
import { setUp, TestClient, World } from '../simulated-cluster.ts'

const OTHER_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAABw'

/** A running cluster with `orders`, and one of that topic's followers. */
class Cluster extends World {
  readonly leader: { readonly id: number; readonly host: string; readonly topicId: string }
  readonly follower: { readonly id: number; readonly host: string }

  constructor(o: ConstructorParameters<typeof World>[0] = {}) {
    super({ ...o, metadata: 'zookeeper' })
    this.leader = this.client(function* (client) {
      yield* setUp(client)
      yield* client.produceUntilDone('orders', ['a'])
      return yield* client.leaderOf('orders')
    })
    const id = (this.leader.id % 3) + 1
    this.follower = { id, host: `broker-${id}` }
  }

  seen<Kind extends Observation['kind']>(kind: Kind, host?: string): ObservationOf<Kind>[] {
    return this.events
      .filter(({ event, node }) => event.kind === kind && (host === undefined || node === host))
      .map(({ event }) => event as ObservationOf<Kind>)
  }

  /** The epochs with which the real controller addresses a broker. */
  epochs(host: string): { controllerId: number; controllerEpoch: number; brokerEpoch: number } {
    const { controllerId, controllerEpoch, brokerEpoch } = this.seen('control-request', host).at(-1)!
    return { controllerId, controllerEpoch, brokerEpoch }
  }

  ask<Key extends ApiKey>(host: string, apiKey: Key, body: object): ResponseOf<Key> {
    return this.client(client => client.ask<ResponseOf<Key>>(host, apiKey, body))!
  }

  leaderAndIsr(host: string, state: object, topicId = this.leader.topicId): string {
    const partitionStates = [{ leader: this.leader.id, isr: [1, 2, 3], replicas: [1, 2, 3], ...state }]
    const topicStates = [{ topicName: 'orders', topicId, partitionStates }]
    const { topics } = this.ask(host, ApiKey.LeaderAndIsr, { ...this.epochs(host), topicStates })
    return errorName(topics[0]!.partitionErrors[0]!.errorCode)
  }

  stopReplica(host: string, state: object): string {
    const topicStates = [{ topicName: 'orders', partitionStates: [state] }]
    const { partitionErrors } = this.ask(host, ApiKey.StopReplica, { ...this.epochs(host), topicStates })
    return errorName(partitionErrors[0]!.errorCode)
  }

  wait(ms: number): void {
    this.client(client => client.env.sleep(msToUs(ms)).wait())
  }
}

describe('a broker in ZooKeeper mode', () => {
  it('serves the versions of 3.9, names the real controller, and hands over its leadership', () => {
    const cluster = new Cluster()
    const { host, id } = cluster.leader
    const { apiKeys, finalizedFeatures } = cluster.ask(host, ApiKey.ApiVersions, {
      clientSoftwareName: 'test',
      clientSoftwareVersion: '1',
    })
    expect(apiKeys.map(({ apiKey, maxVersion }) => `${apiKey}:${maxVersion}`)).toEqual(HIGHEST.trim().split(/\s+/))
    expect(finalizedFeatures).toEqual([])
    const heartbeat = cluster.ask(host, ApiKey.ConsumerGroupHeartbeat, { groupId: 'g' })
    expect(heartbeat.errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION)
    // A client that does not negotiate.
    const blunt = (client: TestClient) => new TestClient(client.env, { ...cluster.cluster, metadata: 'kraft' })
    expect(cluster.client(client => blunt(client).ask(host, ApiKey.Metadata, {}, 13))).toBeUndefined()
    expect(cluster.client(client => blunt(client).ask(host, ApiKey.DescribeQuorum, {}))).toBeUndefined()
    for (const broker of ['broker-1', 'broker-2', 'broker-3'])
      expect(cluster.ask(broker, ApiKey.Metadata, {}).controllerId).toBe(cluster.epochs(host).controllerId)

    cluster.handles.get(host)!.shutdown()
    cluster.wait(300)
    expect(cluster.simulation.machine(host).isRunning).toBe(false)
    expect(cluster.marks('controlled-shutdown-given-up')).toBe(0)
    cluster.start(host)
    const values = cluster.client(function* (client) {
      yield* client.leaderOf('orders', (leaderId, isr) => leaderId !== id && isr.length === 3)
      yield* client.produceUntilDone('orders', ['b'])
      return yield* client.readAll('orders')
    })
    expect(values).toEqual(['a', 'b'])
    expect(cluster.seen('broker-started', host).map(({ cleanShutdown }) => cleanShutdown)).toEqual([false, true])
  })

  it('takes a role only with a greater leader epoch, its own topic id and a live leader', LONG, () => {
    const cluster = new Cluster()
    const { host } = cluster.leader
    const next = { leaderEpoch: 1, partitionEpoch: 1 }
    expect(cluster.leaderAndIsr(host, { leaderEpoch: 0, partitionEpoch: 5 })).toBe('STALE_CONTROLLER_EPOCH')
    expect(cluster.leaderAndIsr(host, next, OTHER_TOPIC_ID)).toBe('INCONSISTENT_TOPIC_ID')
    expect(cluster.leaderAndIsr(host, { ...next, leader: 7, replicas: [7] })).toBe('UNKNOWN_TOPIC_OR_PARTITION')
    expect(cluster.leaderAndIsr(host, { ...next, leader: -1 })).toBe('NONE')
    expect(cluster.client(client => client.produce('orders', ['b']))).toBe(1)
    expect(cluster.leaderAndIsr(host, { ...next, leader: cluster.follower.id })).toBe('NONE')
    // Its cache still names it as the leader.
    expect(cluster.client(client => client.produce('orders', ['c']))).toBe('NOT_LEADER_OR_FOLLOWER')
  })

  it.each([
    [undefined, ['STALE_BROKER_EPOCH', 'NONE']],
    ['KAFKA-7235', ['NONE', 'NONE']],
    ['KAFKA-9839', ['STALE_BROKER_EPOCH', 'STALE_BROKER_EPOCH']],
  ] as const)('checks the epochs of a request, with defect %s', LONG, (defect, expected) => {
    const cluster = new Cluster({ defects: defect === undefined ? [] : [defect] })
    const { host } = cluster.follower
    const own = cluster.epochs(host)
    const send = (epochs: object) => errorName(cluster.ask(host, ApiKey.StopReplica, { ...own, ...epochs }).errorCode)
    expect([-1, 1].map(step => send({ brokerEpoch: own.brokerEpoch + step }))).toEqual(expected)
    expect(send({ controllerEpoch: own.controllerEpoch + 1 })).toBe('NONE')
    expect(cluster.ask(host, ApiKey.UpdateMetadata, own).errorCode).toBe(ErrorCode.STALE_CONTROLLER_EPOCH)
  })

  it.each([
    [undefined, ['FENCED_LEADER_EPOCH', 'NONE']],
    ['KAFKA-9539', ['NONE', 'NONE']],
    ['KAFKA-13972', ['FENCED_LEADER_EPOCH', 'FENCED_LEADER_EPOCH']],
  ] as const)('checks the leader epoch of StopReplica, with defect %s', LONG, (defect, expected) => {
    const cluster = new Cluster({ defects: defect === undefined ? [] : [defect] })
    const { host } = cluster.follower
    cluster.leaderAndIsr(host, { leaderEpoch: 1, partitionEpoch: 1 })
    expect([0, 1].map(leaderEpoch => cluster.stopReplica(host, { leaderEpoch }))).toEqual(expected)
    expect(cluster.seen('log-deleted')).toEqual([])
    expect(cluster.stopReplica(host, { leaderEpoch: -2, deletePartition: true })).toBe('NONE')
    expect(cluster.seen('log-deleted', host)).toHaveLength(1)
  })

  it.each([
    [[], 1],
    [['late-control-request'], 2],
  ] as const)('handles a late copy of UpdateMetadata, with the fixes %j', LONG, (fixes, leaderEpoch) => {
    const cluster = new Cluster({ fixes })
    const { host, topicId, id: leader } = cluster.leader
    const update = (epoch: number) => ({
      ...cluster.epochs(host),
      topicStates: [{ topicName: 'orders', topicId, partitionStates: [{ leader, leaderEpoch: epoch }] }],
    })
    cluster.client(function* (client): Task<void> {
      // The first copy waits on its connection behind a fetch.
      const slow = new TestClient(client.env, cluster.cluster)
      const partitions = [{ fetchOffset: 1, partitionMaxBytes: 1_000 }]
      const ask = function* (apiKey: ApiKey, body: object): Task<void> {
        yield* slow.ask(host, apiKey, body)
      }
      client.env.spawn('fetch', ask(ApiKey.Fetch, { maxWaitMs: 100, minBytes: 1, topics: [{ topicId, partitions }] }))
      client.env.spawn('old', ask(ApiKey.UpdateMetadata, update(1)))
      yield* client.env.sleep(msToUs(30)).wait()
      yield* client.ask(host, ApiKey.UpdateMetadata, update(2))
      yield* client.env.sleep(msToUs(150)).wait()
    })
    const { topics } = cluster.ask(host, ApiKey.Metadata, { topics: [{ name: 'orders' }] })
    expect(topics[0]!.partitions[0]!.leaderEpoch).toBe(leaderEpoch)
    expect(cluster.seen('control-request').filter(({ isLate }) => isLate)).toHaveLength(1 - fixes.length)
  })

  it('exits while the znode of its last session is there, and registers when that has expired', LONG, () => {
    const cluster = new Cluster()
    const { host } = cluster.follower
    const machine = cluster.simulation.machine(host)
    machine.crashProcess()
    cluster.start(host)
    cluster.wait(400)
    expect(machine.isRunning).toBe(false)
    expect(cluster.marks('registration-meets-old-znode')).toBe(1)
    cluster.wait(1_500)
    cluster.start(host)
    cluster.wait(400)
    expect(cluster.seen('broker-started', host)).toHaveLength(2)
  })

  it('has the controller replace a leader whose log directory fails', LONG, () => {
    const cluster = new Cluster({ disks: 2 })
    const { host, id } = cluster.leader
    const dirs = [
      { path: `/${cluster.simulation.machine(host).disks[1]!.id}`, topics: [{ name: 'orders', partitions: [0] }] },
    ]
    cluster.ask(host, ApiKey.AlterReplicaLogDirs, { dirs })
    cluster.wait(300)
    expect(cluster.marks('replica-moved-between-log-dirs')).toBe(1)
    cluster.simulation.machine(host).disks[1]!.setFailing(true)
    cluster.client(client => client.produceUntilDone('orders', ['b']))
    const [partition] = cluster.ask(host, ApiKey.Metadata, { topics: [{ name: 'orders' }] }).topics[0]!.partitions
    expect(partition!.offlineReplicas).toEqual([id])
    expect(partition!.isrNodes).not.toContain(id)
  })

  it('reports an offset as unstable while a plain commit of it is under way', LONG, () => {
    const cluster = new Cluster({ server: { offsetsTopicNumPartitions: 1 } })
    const fetch = { groups: [{ groupId: 'g', topics: [{ name: 'orders', partitionIndexes: [0] }] }] }
    const commit = (committedOffset: number) => ({
      groupId: 'g',
      topics: [{ name: 'orders', partitions: [{ committedOffset }] }],
    })
    const host = cluster.client(client =>
      client.until<ResponseOf<typeof ApiKey.FindCoordinator>, string>(
        ApiKey.FindCoordinator,
        { coordinatorKeys: ['g'] },
        ({ coordinators }) => coordinators[0]!.host || undefined,
      ),
    )
    cluster.wait(300)
    cluster.ask(host, ApiKey.OffsetCommit, commit(4))
    const offset = (requireStable: boolean) =>
      cluster.ask(host, ApiKey.OffsetFetch, { ...fetch, requireStable }).groups[0]!.topics[0]!.partitions[0]
    expect(offset(true)).toMatchObject({ committedOffset: 4, errorCode: ErrorCode.NONE })
    cluster.simulation.machine(host === 'broker-1' ? 'broker-2' : 'broker-1').pause()
    cluster.client(function* (client): Task<void> {
      const send = function* (): Task<void> {
        yield* client.ask(host, ApiKey.OffsetCommit, commit(5))
      }
      client.env.spawn('commit', send())
      yield* client.env.sleep(msToUs(30)).wait()
    })
    expect(offset(true)).toMatchObject({ committedOffset: -1, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT })
    expect(offset(false)).toMatchObject({ committedOffset: 4, errorCode: ErrorCode.NONE })
  })
})

/** By API key, from the message schemas of Kafka 3.9.1 whose listeners include `zkBroker`. */
const HIGHEST = `
  0:11 1:17 2:9 3:12 4:7 5:4 6:8 7:3 8:9 9:9 10:6 11:9 12:4 13:5 14:5 15:5 16:5 17:1 18:4 19:7 20:6 21:2 22:5 23:4
  24:5 25:4 26:4 27:1 28:4 29:3 30:3 31:3 32:4 33:2 34:2 35:4 36:2 37:3 38:3 39:2 40:2 41:3 42:2 43:2 44:1 45:0 46:0
  47:0 48:1 49:1 50:0 51:0 56:3 57:1 58:0 60:1 61:0 65:0 66:1 67:0 68:0 69:0`
