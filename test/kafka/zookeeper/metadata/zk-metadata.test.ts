/** What brokers do with ZooKeeper, against a simulated ensemble: each known issue with and without its switch. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { Future, type Task } from '../../../../src/base/task.ts'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { FixSwitch } from '../../../../src/catalogue/known-issues/known-issues.ts'
import { zookeeperSettings } from '../../../../src/config/zookeeper.ts'
import { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { AdminZkClient } from '../../../../src/kafka/zookeeper/metadata/admin-zk-client.ts'
import { replaceConfigs, updateConfigs } from '../../../../src/kafka/zookeeper/metadata/entity-configs.ts'
import { KafkaZkClient } from '../../../../src/kafka/zookeeper/metadata/kafka-zk-client.ts'
import { placeReplicas } from '../../../../src/kafka/zookeeper/metadata/replica-placement.ts'
import { ZkConfigManager } from '../../../../src/kafka/zookeeper/metadata/zk-config-manager.ts'
import { ZooKeeperClient } from '../../../../src/kafka/zookeeper/metadata/zookeeper-client.ts'
import { openSession } from '../../../../src/kafka/zookeeper/ensemble/client/open-session.ts'
import { LONG } from '../../../long.ts'
import { create, Ensemble, SETTINGS } from '../ensemble/ensemble.ts'

const ORDERS = { type: 'topics', name: 'orders' } as const
const INFO = { id: 1, host: 'broker-1', port: 9092, rack: null }

/** The ZooKeeper clients of a broker, without the broker. */
class Host {
  readonly name: string
  zk!: KafkaZkClient
  readonly admin: AdminZkClient
  private readonly ensemble: Ensemble

  constructor(ensemble: Ensemble, name: string) {
    this.ensemble = ensemble
    this.name = name
    const settings = zookeeperSettings({ zookeeper: { ...SETTINGS, configNotificationExpiryMs: 5_000 } })
    ensemble.simulation.addMachine(name).start(env => {
      this.zk = new KafkaZkClient(new ZooKeeperClient(env, ensemble.hosts, settings, openSession))
    })
    ensemble.until(() => this.zk !== undefined)
    this.admin = new AdminZkClient(this.zk)
    this.run(this.zk.createTopLevelPaths())
  }

  /** The future has the result of the task, or the code of its error. */
  begin<T>(task: Task<T>): Future<T | number | string> {
    const result = new Future<T | number | string>()
    function* settle(): Task<void> {
      try {
        result.complete(yield* task)
      } catch (error) {
        if (!(error instanceof Error && 'code' in error)) throw error
        result.complete(error.code as number | string)
      }
    }
    this.zk.env.spawn('test', settle())
    return result
  }

  run<T>(task: Task<T>): T | number | string {
    return this.ensemble.resultOf(this.begin(task))
  }

  setConfig(name: string, value: string | null, entity: Parameters<typeof updateConfigs>[1] = ORDERS): Task<void> {
    // oxlint-disable-next-line require-yield -- nothing more is read
    return updateConfigs(this.zk, entity, function* (configs) {
      if (value === null) configs.delete(name)
      else configs.set(name, value)
      return configs
    })
  }
}

function start(o: { fix?: FixSwitch | false; defect?: DefectId | false } = {}): [Ensemble, Host, Host] {
  const ensemble = new Ensemble(3, {
    fixes: new Set(o.fix ? [o.fix] : []),
    defects: new Set(o.defect ? [o.defect] : []),
  })
  const hosts = [new Host(ensemble, 'broker-1'), new Host(ensemble, 'broker-2')] as const
  hosts[0].run(hosts[0].zk.client.request(create('/controller')))
  return [ensemble, ...hosts]
}

/** Cuts the host off as soon as a write of the path is committed, before it has the response. Returns the healing. */
function loseResponse(ensemble: Ensemble, host: Host, path: string): () => void {
  let heal: (() => void) | undefined
  ensemble.onEvent = event => {
    if (event.kind === 'zk-committed' && event.paths.includes(path)) heal ??= ensemble.cut(host.name)
  }
  ensemble.until(() => heal !== undefined)
  return heal!
}

/**
 * ZOOKEEPER-2985: a leader without followers expires the session of a host that is cut off, and tells it. The next
 * leader knows nothing of that, and gives the session its whole timeout again.
 */
function expireOnlyAtLeader(ensemble: Ensemble, host: Host, reconnect: () => void): void {
  const { leader } = ensemble
  const followers = ensemble.hosts.filter(server => server !== leader)
  ensemble.run(SETTINGS.sessionTimeoutMs - 100)
  ensemble.cut(leader)
  ensemble.next('zk-session-expired', event => event.host === host.name)
  reconnect()
  // Packets to a server that is down are refused at once, so the host soon comes to the leader.
  ensemble.crash(...followers)
  ensemble.next('zk-session-state', ({ node, state }) => node === host.name && state === 'expired')
  ensemble.crash(leader)
  ensemble.start(...followers)
  ensemble.next('zk-session-state', ({ node, state }) => node === host.name && state === 'connected')
}

it('does not repeat a request for ever while its session is being closed', () => {
  const [, one] = start()
  one.begin(one.zk.client.close())
  expect(one.run(one.zk.client.request(create('/late')))).toBe('SESSIONEXPIRED')
})

describe('the registration of a broker', () => {
  it('has the czxid of its znode as epoch, also if the response is lost', () => {
    const [ensemble, one, two] = start()
    const registered = one.begin(one.zk.registerBroker(INFO))
    const heal = loseResponse(ensemble, one, '/brokers/ids/1')
    ensemble.next('zk-session-state', ({ state }) => state === 'disconnected')
    heal()
    const epoch = ensemble.resultOf(registered)
    expect(ensemble.all('zk-write-repeated').at(-1)).toMatchObject({ path: '/brokers/ids/1' })
    expect(two.run(two.zk.getAllBrokers())).toMatchObject([{ ...INFO, epoch }])
    expect(two.run(two.zk.registerBroker(INFO))).toBe('NODEEXISTS')
    expect(ensemble.all('zk-registration-refused')).toMatchObject([{ owner: 'earlier-process' }])
  })

  it.each([false, true])('replaces the znode of its expired session, but not with KAFKA-7165 (%s)', hasDefect => {
    const [ensemble, one] = start({ defect: hasDefect && 'KAFKA-7165' })
    const first = one.run(one.zk.registerBroker(INFO)) as number
    expireOnlyAtLeader(ensemble, one, ensemble.cut(one.name))
    const second = one.run(one.zk.registerBroker(INFO))
    if (hasDefect) expect(second).toBe('NODEEXISTS')
    else expect(second).toBeGreaterThan(first)
    const owners = ensemble.all('zk-registration-refused').map(({ owner }) => owner)
    expect(owners).toEqual(hasDefect ? ['registered-session'] : [])
  })

  it.each([false, true])('KAFKA-14845: gives up at the znode of a lost registration, unless fixed (%s)', isFixed => {
    const [ensemble, one] = start({ fix: isFixed && 'KAFKA-14845' })
    one.run(one.zk.registerBroker(INFO))
    const heal = ensemble.cut(one.name)
    ensemble.next('zk-session-expired')
    heal()
    ensemble.next('zk-session-state', ({ state }) => state === 'connected')
    const lost = one.begin(one.zk.registerBroker(INFO))
    expireOnlyAtLeader(ensemble, one, loseResponse(ensemble, one, '/brokers/ids/1'))
    expect(lost.result()).toBe('SESSIONEXPIRED')
    const third = one.run(one.zk.registerBroker(INFO))
    ensemble.run(2 * SETTINGS.sessionTimeoutMs)
    expect(one.run(one.zk.getAllBrokers())).toMatchObject(isFixed ? [{ epoch: third }] : [])
    expect(ensemble.all('zk-registration-refused')).toMatchObject(isFixed ? [] : [{ owner: 'unknown-session' }])
  })
})

describe.each([false, true])('unconditional-znode-write (fixed: %s)', isFixed => {
  const fix = isFixed && 'unconditional-znode-write'

  it.each([false, true])('two changes of configs overlap (the znode exists: %s)', exists => {
    const [ensemble, one, two] = start({ fix })
    if (exists) one.run(replaceConfigs(one.zk, ORDERS, new Map()))
    const changes = [one.begin(one.setConfig('a', '1')), two.begin(two.setConfig('b', '2'))]
    expect(changes.map(change => ensemble.resultOf(change))).toEqual([undefined, undefined])
    expect(one.run(one.zk.getEntityConfigs('topics', 'orders'))).toHaveProperty('size', isFixed ? 2 : 1)
    expect(ensemble.all('zk-update-overwritten')).toMatchObject(isFixed ? [] : [{ path: '/config/topics/orders' }])
  })

  it('partitions are added to an assignment that has changed', LONG, () => {
    const [ensemble, one, two] = start({ fix })
    one.run(one.admin.createTopic('orders', new Map(), [[1]]))
    const read = () => (one.run(one.zk.getTopicAssignments(['orders'])) as Map<string, never>).get('orders')!
    const before = read()
    expect(two.run(two.admin.addPartitions('orders', before, [[2], [2]]))).toBe(true)
    expect(one.run(one.admin.addPartitions('orders', before, [[1]]))).toBe(!isFixed)
    expect(read()).toHaveProperty('partitions.size', isFixed ? 3 : 2)
    expect(ensemble.all('zk-update-overwritten')).toHaveLength(isFixed ? 0 : 1)
  })

  it('a creation loses the race for the name', LONG, () => {
    const [ensemble, one, two] = start({ fix })
    one.run(one.admin.createTopic('orders', new Map([['a', 'winner']]), [[1]]))
    const refusal = two.run(two.admin.createTopic('orders', new Map([['a', 'loser']]), [[2]]))
    expect(refusal).toBe(ErrorCode.TOPIC_ALREADY_EXISTS)
    expect(two.run(two.zk.getEntityConfigs('topics', 'orders'))).toEqual(new Map([['a', isFixed ? 'winner' : 'loser']]))
    expect(ensemble.all('zk-update-overwritten')).toHaveLength(isFixed ? 0 : 1)
  })
})

it.each([false, true])('create-topic-meets-own-write: refuses its own topic, unless fixed (%s)', isFixed => {
  const [ensemble, one] = start({ fix: isFixed && 'create-topic-meets-own-write' })
  const created = one.begin(one.admin.createTopic('orders', new Map(), [[1]]))
  const heal = loseResponse(ensemble, one, '/brokers/topics/orders')
  ensemble.next('zk-session-state', ({ state }) => state === 'disconnected')
  heal()
  expect(ensemble.resultOf(created)).toBe(isFixed ? undefined : ErrorCode.TOPIC_ALREADY_EXISTS)
  expect(one.run(one.zk.pathExists('/brokers/topics/orders'))).toBe(true)
  expect(ensemble.all('zk-create-topic-met-own-write')).toHaveLength(isFixed ? 0 : 1)
})

describe('configs', () => {
  it('reach other brokers, also those that were without a session, and each change is published once', () => {
    const [ensemble, one, two] = start()
    const image = new MetadataImage()
    two.run(new ZkConfigManager(two.zk, image, () => {}).start())
    one.run(one.setConfig('a', '1'))
    ensemble.until(() => image.topicConfig('orders').has('a'))
    const heal = ensemble.cut(two.name)
    ensemble.next('zk-session-expired')
    one.run(one.setConfig('a', '2'))
    ensemble.run(5_000)
    heal()
    ensemble.until(() => image.topicConfig('orders').get('a') === '2')
    expect(ensemble.all('configs-changed').map(({ configs }) => configs)).toEqual([{ a: '1' }, { a: '2' }])
    ensemble.run(100)
    expect(one.run(one.zk.getChildren('/config/changes'))).toEqual([])
  })

  it("of a user's client become a quota, and leave no znodes", () => {
    const [ensemble, one, two] = start()
    const image = new MetadataImage()
    const client = { type: 'users', name: '<default>/clients/a%20b' } as const
    one.run(one.setConfig('producer_byte_rate', '1024', client))
    ensemble.run(50)
    two.run(new ZkConfigManager(two.zk, image, () => {}).start())
    const entity = [
      { entityType: 'user', entityName: null },
      { entityType: 'client-id', entityName: 'a b' },
    ]
    expect([...image.quotas.values()]).toEqual([{ entity, values: new Map([['producer_byte_rate', 1024]]) }])
    one.run(one.setConfig('producer_byte_rate', null, client))
    ensemble.until(() => image.quotas.size === 0)
    expect(one.run(one.zk.getChildren('/config/users'))).toEqual([])
  })

  it('are not written while there is no controller', () => {
    const [, one] = start()
    one.run(one.zk.client.request({ op: 'delete', path: '/controller', version: -1 }))
    expect(one.run(one.setConfig('a', '1'))).toBe(ErrorCode.STALE_CONTROLLER_EPOCH)
  })
})

it('places replicas as in the examples of AdminUtils', () => {
  const place = (racks: readonly (string | null)[], partitions: number): string[] =>
    placeReplicas(
      racks.map((rack, id) => ({ id, rack })),
      { firstPartition: 0, partitions, replicationFactor: 3, startIndex: 0, shift: 0 },
    ).map(replicas => replicas.join(''))
  expect(place([null, null, null, null, null], 10).join(' ')).toBe('012 123 234 340 401 023 134 240 301 412')
  expect(place(['1', '3', '3', '2', '2', '1'], 7).join(' ')).toBe('031 315 154 542 420 203 042')
})
