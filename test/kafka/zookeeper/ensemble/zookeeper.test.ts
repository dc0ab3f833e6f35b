/** ZooKeeper by itself, step by step: operations, sessions, watches, synchronization and disks. */
import { describe, expect, it } from 'vitest'
import { ZkKey } from '../../../../src/kafka/protocol/zookeeper/keys.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { create, Ensemble, read, setData } from './ensemble.ts'

describe('operations', () => {
  it.each([1, 3, 5])('are served by a fresh ensemble of %i within 300 ms', size => {
    const ensemble = new Ensemble(size)
    const { call } = ensemble.connect()
    expect(call(create('/a', 'persistent', 'x'))).toMatchObject({ code: 'OK', path: '/a', stat: { version: 0 } })
    expect(ensemble.simulation.now).toBeLessThan(300_000)
    expect(call(read('getData', '/a'))).toMatchObject({ data: 'x', stat: { czxid: 2 ** 32 + 2 } })
  })

  it("are refused with ZooKeeper's codes", () => {
    const { call } = new Ensemble(1).connect()
    for (const request of [create('/a'), create('/a/e', 'ephemeral')]) call(request)
    const refused = [
      [create('/a'), 'NODEEXISTS'],
      [create('/b/c'), 'NONODE'],
      [create('/a/e/c'), 'NOCHILDRENFOREPHEMERALS'],
      [create('/a/'), 'BADARGUMENTS'],
      [create('/a/..'), 'BADARGUMENTS'],
      [read('exists', 'a'), 'BADARGUMENTS'],
      [setData('/a', 'x', 1), 'BADVERSION'],
      [{ op: 'delete', path: '/a', version: 0 }, 'NOTEMPTY'],
      [{ op: 'delete', path: '/', version: -1 }, 'BADARGUMENTS'],
    ] as const
    expect(refused.map(([request]) => call(request).code)).toEqual(refused.map(([, code]) => code))
  })

  it('number sequential znodes by creations, and count deletions only in cversion', () => {
    const { call } = new Ensemble(1).connect()
    call(create('/q'))
    expect(call(create('/q/n', 'persistent-sequential')).path).toBe('/q/n0000000000')
    call({ op: 'delete', path: '/q/n0000000000', version: 0 })
    expect(call(create('/q/', 'ephemeral-sequential')).path).toBe('/q/0000000001')
    expect(call(read('getChildren', '/q'))).toMatchObject({ children: ['0000000001'], stat: { cversion: 3 } })
  })

  it('of a multi take effect together or not at all', () => {
    const { call } = new Ensemble(3).connect()
    const multi = (version: number) =>
      call({ op: 'multi', operations: [create('/a'), { op: 'check', path: '/a', version }, setData('/a', 'x')] })
    const results = [{ code: 'OK' }, { code: 'BADVERSION' }, { code: 'RUNTIMEINCONSISTENCY' }]
    expect(multi(1)).toEqual({ code: 'BADVERSION', results })
    const { stat } = multi(0).results![2]!
    expect(stat).toMatchObject({ version: 1, mzxid: stat!.czxid })
  })

  it('of a session run in order, also before the first is committed', () => {
    const ensemble = new Ensemble(3)
    const { session } = ensemble.connect()
    const requests = [create('/a'), setData('/a', 'x', 0), read('getData', '/a'), setData('/a', 'y', 1)]
    const responses = requests.map(request => session.submit(request)).map(future => ensemble.resultOf(future))
    expect(responses.map(({ stat }) => stat?.version)).toEqual([0, 1, 1, 2])
  })
})

describe('a session', () => {
  it('lives by its pings, and through the time without a leader', () => {
    const ensemble = new Ensemble(3)
    const { call, states } = ensemble.connect()
    call(create('/e', 'ephemeral'))
    ensemble.run(3_000)
    expect(states).toEqual(['connected'])
    ensemble.crash(...ensemble.hosts)
    ensemble.run(3_000)
    ensemble.start(...ensemble.hosts)
    expect(call(read('exists', '/e')).code).toBe('OK')
  })

  it('expires behind a partition, and learns it only from a server', () => {
    const ensemble = new Ensemble(3)
    const owner = ensemble.connect()
    const other = ensemble.connect()
    owner.call(create('/e', 'ephemeral'))
    other.call(setData('/', 'barrier'))
    other.call(read('exists', '/e', true))
    const heal = ensemble.cut(owner.host)
    ensemble.run(1_000)
    expect(other.events).toEqual([])
    ensemble.run(400)
    expect(other.events).toEqual([{ type: 'deleted', path: '/e' }])
    expect(ensemble.all('zk-session-expired')).toMatchObject([{ host: owner.host }])
    expect(owner.session.state).toBe('connecting')
    heal()
    expect(owner.call(read('exists', '/')).code).toBe('SESSIONEXPIRED')
    expect(owner.states).toEqual(['connected', 'connecting', 'expired'])
  })

  it('gets no response to a read while its expiry is not committed', () => {
    const trace = new ColumnarTrace()
    const ensemble = new Ensemble(3, { trace })
    ensemble.connect()
    const { leader } = ensemble
    const owner = ensemble.connect([leader])
    const filter = { from: [owner.host], to: [leader], apiKeys: [ZkKey.ZkRead], isResponse: false }
    const release = ensemble.simulation.network.holdNext(filter)
    owner.session.submit(read('exists', '/'))
    ensemble.simulation.machine(owner.host).pause()
    ensemble.run(1_000)
    ensemble.cut(leader)
    ensemble.next('zk-session-expired')
    release()
    ensemble.run(1_500)
    const senders = Array.from({ length: trace.length }, (_, row) => trace.at(row)).flatMap(one =>
      one.type === 'frame' && one.frame.apiKey === ZkKey.ZkRead ? one.from : [],
    )
    expect(new Set(senders)).toEqual(new Set([owner.host]))
  })

  it('takes its ephemeral znodes along when it is closed, and closes without a server too', () => {
    const ensemble = new Ensemble(3)
    const owner = ensemble.connect()
    const other = ensemble.connect()
    owner.session.submit(create('/e', 'ephemeral'))
    ensemble.resultOf(owner.session.close())
    expect(other.call(create('/e')).code).toBe('OK')
    ensemble.cut(other.host)
    ensemble.resultOf(other.session.close())
    expect([owner.session.state, other.session.state]).toEqual(['closed', 'closed'])
  })

  it('reports a lost connection for a write that was executed', () => {
    const ensemble = new Ensemble(3)
    const { host, call } = ensemble.connect()
    const filter = { from: ensemble.hosts, to: [host], apiKeys: [ZkKey.ZkWrite], isResponse: true }
    ensemble.simulation.network.holdNext(filter)
    expect([call(create('/a')).code, call(create('/a')).code]).toEqual(['CONNECTIONLOSS', 'NODEEXISTS'])
  })

  it('refuses a write that comes late over its former connection', () => {
    const ensemble = new Ensemble(3)
    const { host, call } = ensemble.connect()
    const filter = { from: [host], to: ensemble.hosts, apiKeys: [ZkKey.ZkWrite], isResponse: false }
    const release = ensemble.simulation.network.holdNext(filter)
    expect([call(create('/a')).code, call(read('exists', '/a')).code]).toEqual(['CONNECTIONLOSS', 'NONODE'])
    release()
    expect(ensemble.next('zk-committed').operation).toBe('error')
  })

  it('gets, after a reconnect, each event that it missed, and keeps its other watches', () => {
    const ensemble = new Ensemble(3)
    const watcher = ensemble.connect()
    const writer = ensemble.connect()
    for (const path of ['/data', '/gone', '/parent', '/same']) watcher.call(create(path))
    for (const path of ['/data', '/gone', '/new', '/same']) watcher.call(read('exists', path, true))
    watcher.call(read('getChildren', '/parent', true))
    for (const server of ensemble.hosts) ensemble.simulation.network.breakConnections(watcher.host, server)
    const heal = ensemble.cut(watcher.host)
    const operations = [setData('/data', 'x'), create('/new'), create('/parent/child')]
    writer.call({ op: 'multi', operations: [...operations, { op: 'delete', path: '/gone', version: 0 }] })
    heal()
    ensemble.next('zk-session-state', ({ state }) => state === 'connected')
    for (const data of ['x', 'y']) watcher.call(setData('/same', data))
    expect(watcher.events.map(({ type, path }) => `${path} ${type}`)).toEqual([
      '/data data-changed',
      '/gone deleted',
      '/new created',
      '/parent children-changed',
      '/same data-changed',
    ])
  })
})
