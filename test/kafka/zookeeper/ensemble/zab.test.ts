/** Zab by directed schedules: synchronization, disks, the known issue and the defects. */
import { describe, expect, it } from 'vitest'
import type { SimulationOptions } from '../../../../src/simulator/kernel/options.ts'
import { ZkKey } from '../../../../src/kafka/protocol/zookeeper/keys.ts'
import { create, divergedServers, Ensemble, read, setData, type TestClient } from './ensemble.ts'

/** In a fresh ensemble the highest id leads. */
const A = 'zookeeper-201'
const B = 'zookeeper-202'
const LEADER = 'zookeeper-203'

function started(options: Partial<SimulationOptions> = {}, settings = {}): [Ensemble, TestClient] {
  const ensemble = new Ensemble(3, options, settings)
  const client = ensemble.connect([LEADER])
  client.call(create('/first'))
  ensemble.run(10)
  return [ensemble, client]
}

function write({ call }: TestClient, count: number): void {
  for (let at = 0; at < count; at++) call(create('/n', 'persistent-sequential', 'x'.repeat(200)))
}

const serves = (ensemble: Ensemble, host: string) => ensemble.next('zk-tree', ({ node }) => node === host)

function restart(ensemble: Ensemble, host: string) {
  ensemble.crash(host)
  ensemble.start(host)
  return serves(ensemble, host)
}

const lastSync = (ensemble: Ensemble, follower: number) =>
  ensemble.all('zk-sync').findLast(sync => sync.follower === follower)!.mode

const filesOf = (ensemble: Ensemble, host: string, kind: string): string[] =>
  ensemble.simulation
    .machine(host)
    .disk.files()
    .filter(path => path.includes(`/${kind}.`))

/** The leader logs a write that reaches nobody else, and the others elect one of them. */
function leaveTail(ensemble: Ensemble, { session }: TestClient): () => void {
  const heal = ensemble.cut(LEADER)
  session.submit(create('/tail'))
  ensemble.next('zk-role', ({ role }) => role === 'leading')
  for (const host of [A, B]) ensemble.simulation.network.breakConnections(LEADER, host)
  return heal
}

describe('a follower that returns', () => {
  it.each([
    ['DIFF', 'from the recent commits', 0, 5],
    ['DIFF', 'from the log', 300, 12],
    ['SNAP', 'when the log is larger than a third of a snapshot', 0, 15],
  ])('gets a %s %s', (mode, _, before, missed) => {
    const [ensemble, client] = started({}, { snapCount: 20 })
    write(client, before)
    ensemble.crash(A)
    write(client, missed)
    expect(Object.keys(restart(ensemble, A).mzxids)).toHaveLength(2 + before + missed)
    expect(lastSync(ensemble, 201)).toBe(mode)
    ensemble.run(10)
    restart(ensemble, A)
    expect([lastSync(ensemble, 201), divergedServers(ensemble)]).toEqual(['DIFF', []])
  })

  it.each([
    ['TRUNC', false],
    ['SNAP', true],
  ])('loses by %s what only it has logged', (mode, isWrittenSince) => {
    const [ensemble, client] = started()
    const heal = leaveTail(ensemble, client)
    if (isWrittenSince) ensemble.connect([A, B])
    heal()
    expect(serves(ensemble, LEADER).mzxids).not.toHaveProperty('/tail')
    expect(lastSync(ensemble, 203)).toBe(mode)
    expect(restart(ensemble, LEADER).mzxids).not.toHaveProperty('/tail')
  })
})

describe('the disk', () => {
  it('gets one fsync for writes that come together', () => {
    const [ensemble, { session }] = started()
    const before = ensemble.all('zk-logged').length
    const responses = Array.from({ length: 9 }, () => session.submit(setData('/first', 'x')))
    ensemble.resultOf(responses.at(-1)!)
    expect(ensemble.all('zk-logged', before).filter(({ asLeader }) => asLeader).length).toBeLessThanOrEqual(2)
  })

  it('may have a damaged snapshot, for which an older one and the log make up', () => {
    const [ensemble, client] = started()
    write(client, 45)
    ensemble.run(10)
    const { disk } = ensemble.simulation.machine(A)
    disk.damage(filesOf(ensemble, A, 'snapshot').at(-1)!, 20, Uint8Array.of(0))
    const { zxid } = restart(ensemble, A)
    expect(ensemble.all('zk-state-loaded').at(-1)).toMatchObject({ source: 'recovery', lastZxid: zxid })
  })

  it.each(['log', 'snapshot'])('with its only %s damaged stops the server, until it is replaced', kind => {
    const [ensemble] = started()
    const machine = ensemble.simulation.machine(A)
    machine.disk.damage(filesOf(ensemble, A, kind)[0]!, 20, Uint8Array.of(0))
    ensemble.crash(A)
    ensemble.start(A)
    ensemble.until(() => !machine.isRunning)
    machine.replaceDisk()
    expect(restart(ensemble, A).mzxids).toHaveProperty('/first')
    expect(lastSync(ensemble, 201)).toBe('SNAP')
  })

  it.each(['setFull', 'setFailingSync', 'setFailing'] as const)('stops the leader after %s', fail => {
    const [ensemble, client] = started()
    const machine = ensemble.simulation.machine(LEADER)
    machine.disk[fail](true)
    expect([client.call(create('/a')).code, machine.isRunning]).toEqual(['CONNECTIONLOSS', false])
    expect(ensemble.connect([A, B]).call(create('/b')).code).toBe('OK')
    machine.disk[fail](false)
    expect(restart(ensemble, LEADER).mzxids).toHaveProperty('/b')
  })
})

describe('a committed write', () => {
  /** A gets the write by a DIFF, and stops between the new epoch and its log. */
  function afterEpochBeforeLog(options: Partial<SimulationOptions>) {
    const [ensemble, client] = started(options)
    ensemble.crash(A)
    expect(client.call(create('/acked')).code).toBe('OK')
    ensemble.crash(LEADER)
    const release = ensemble.simulation.machine(A).stall('zk-epoch-stored', undefined)
    ensemble.start(A)
    ensemble.next('thread-stalled')
    ensemble.crash(A, B)
    release()
    ensemble.start(A, LEADER)
    return [ensemble.connect([A]).call(read('exists', '/acked')).code, ensemble.all('zk-epoch-before-log').length]
  }

  it('is lost by ZOOKEEPER-4785, and not with its fix', () => {
    expect(afterEpochBeforeLog({})).toEqual(['NONODE', 1])
    expect(afterEpochBeforeLog({ fixes: new Set(['ZOOKEEPER-4785']) })).toEqual(['OK', 0])
  })

  /** The leader dies between A's SNAP and NEWLEADER; A follows the next one, and restarts. */
  function afterUnfinishedSnap(options: Partial<SimulationOptions>) {
    const [ensemble, client] = started(options)
    ensemble.crash(A)
    client.call(create('/acked'))
    write(client, 12)
    ensemble.simulation.network.holdNext({ from: [LEADER], to: [A], apiKeys: [ZkKey.ZabNewLeader], isResponse: false })
    ensemble.start(A)
    ensemble.next('zk-state-loaded', ({ source }) => source === 'SNAP')
    ensemble.simulation.machine(LEADER).crashMachine()
    ensemble.connect([B])
    ensemble.run(10)
    restart(ensemble, A)
    return [ensemble.connect([A]).call(read('exists', '/acked')).code, divergedServers(ensemble)]
  }

  it('is missing on one server by ZOOKEEPER-3642', () => {
    expect(afterUnfinishedSnap({ defects: new Set(['ZOOKEEPER-3642']) })).toEqual(['NONODE', [A]])
    expect(afterUnfinishedSnap({})).toEqual(['OK', []])
  })
})

describe('a write that was never committed', () => {
  function afterDeposedLeaderRestarts(options: Partial<SimulationOptions>) {
    const [ensemble, client] = started(options)
    leaveTail(ensemble, client)()
    serves(ensemble, LEADER)
    ensemble.connect([A]).call(create('/later'))
    ensemble.run(10)
    restart(ensemble, LEADER)
    return [ensemble.connect([LEADER]).call(read('exists', '/tail')).code, divergedServers(ensemble)]
  }

  it('is back on one server by ZOOKEEPER-2845', () => {
    expect(afterDeposedLeaderRestarts({ defects: new Set(['ZOOKEEPER-2845']) })).toEqual(['OK', [LEADER]])
    expect(afterDeposedLeaderRestarts({})).toEqual(['NONODE', []])
  })
})
