/** Builds the events of a cluster in ZooKeeper mode: brokers 1 to 3, ZooKeeper 201 to 203, and the partition orders-0. */
import { compose } from '../../checkers/compose.ts'
import type { Finding } from '../../checkers/contract.ts'
import { guaranteesFor } from '../../checkers/guarantees.ts'
import { Invariants } from '../../checkers/invariants/invariants.ts'
import { MechanismRecorder } from '../../checkers/known-issues/mechanism-recorder.ts'
import type { Observation, ObservationOf } from '../../src/simulator/api/observation.ts'
import { STRICT } from './history-fixture.ts'

type Change = ObservationOf<'zk-proposed'>['changes'][number]
type Request = ObservationOf<'control-request'>

export const ORDERS = { topic: 'orders', topicId: 'id', partition: 0 }
export const STATE = '/brokers/topics/orders/partitions/0/state'
const BROKERS = [1, 2, 3]

const hostOf = (id: number): string => (id > 200 ? `zookeeper-${id}` : `broker-${id}`)

export class ZooKeeperTrace {
  readonly invariants = new Invariants({
    guarantees: guaranteesFor({ ...STRICT, metadata: 'zookeeper' }),
    uncleanElections: () => false,
    servers: [...BROKERS, 201, 202, 203].map(nodeId => ({
      nodeId,
      host: hostOf(nodeId),
      roles: [nodeId > 200 ? 'zookeeper' : 'broker'],
    })),
  })
  readonly recorder = new MechanismRecorder()
  /** By broker: the zxid of its registration. */
  readonly epochs = new Map<number, number>()
  readonly mzxids: Record<string, number> = {}
  time = 0
  /** Of the last proposal. */
  zxid = 0
  private leader = 201
  private next = 0
  private readonly sessions = new Map<number, number>()

  /** All agree: broker 1 is the controller, and leads orders-0 with the ISR [1 2]. */
  constructor() {
    this.lead(201, 1, 0)
    for (const id of BROKERS) this.start(id).register(id)
    this.elect(1, 1).assign([1, 2]).state(1, 0, [1, 2]).registered(0, [1, 2])
    for (const id of BROKERS) this.unfence(id).request(id, 'UpdateMetadata', { leader: 1, leaderEpoch: 0 })
    this.leads(1, 0, 0, [1, 2]).follows(2, 1, 0)
  }

  see(id: number, event: Observation): this {
    this.invariants.observe(event, hostOf(id), 0, ++this.time)
    this.recorder.observe(event, hostOf(id), 0, this.time)
    return this
  }

  settle(): this {
    this.invariants.checkSettled(() => true, ++this.time)
    return this
  }

  findings(): readonly Finding[] {
    return compose(this.invariants.results()).findings
  }

  lead(id: number, epoch: number, lastZxid: number): this {
    this.leader = id
    this.next = epoch * 2 ** 32 + 1
    return this.see(id, { kind: 'zk-role', role: 'leading', leader: id, epoch, lastZxid })
  }

  propose(by: number, ...changes: Change[]): this {
    const zxid = (this.zxid = this.next++)
    for (const { op, path } of changes)
      if (op === 'delete') delete this.mzxids[path]
      else this.mzxids[path] = zxid
    const sessionId = this.sessions.get(by)!
    return this.see(this.leader, { kind: 'zk-proposed', zxid, sessionId, changes, history: zxid })
  }

  commit(zxid = this.zxid, leader = this.leader): this {
    return this.see(leader, { kind: 'zk-committed', zxid, sessionId: 0, operation: 'multi', paths: [] })
  }

  put(
    by: number,
    path: string,
    data: unknown = null,
    op: Change['op'] = path in this.mzxids ? 'setData' : 'create',
  ): this {
    return this.propose(by, { op, path, data: JSON.stringify(data) }).commit()
  }

  remove(path: string): this {
    return this.put(1, path, null, 'delete')
  }

  serves(id: number, differences: Partial<ObservationOf<'zk-tree'>> = {}): this {
    const { zxid, mzxids } = this
    return this.see(id, { kind: 'zk-tree', zxid, mzxids: { ...mzxids, '/': 0 }, history: zxid, ...differences })
  }

  stop(id: number): this {
    return this.see(id, { kind: 'process-stopped', how: 'machine-crash', reason: '' })
  }

  start(id: number): this {
    this.sessions.set(id, this.time)
    return this.see(id, { kind: 'process-started', wiped: false })
      .see(id, { kind: 'broker-started', brokerId: id, cleanShutdown: false })
      .see(id, { kind: 'zk-session-state', state: 'connected', sessionId: this.sessions.get(id)!, server: '' })
  }

  expire(id: number): this {
    return this.see(id, { kind: 'zk-session-state', state: 'expired', sessionId: this.sessions.get(id)!, server: '' })
  }

  repeats(id: number, path: string): this {
    return this.see(id, { kind: 'zk-write-repeated', path })
  }

  register(id: number): this {
    this.put(id, `/brokers/ids/${id}`, null, 'create').epochs.set(id, this.zxid)
    return this
  }

  unfence(id: number): this {
    return this.see(1, { kind: 'broker-unfenced', brokerId: id, brokerEpoch: this.epochs.get(id)! })
  }

  elect(id: number, epoch: number): this {
    return this.put(id, '/controller', null, 'create')
      .put(id, '/controller_epoch', epoch)
      .see(id, { kind: 'controller-active', epoch })
  }

  assign(replicas: readonly number[], rest: object = {}): this {
    return this.put(1, '/brokers/topics/orders', { topic_id: ORDERS.topicId, partitions: { 0: replicas }, ...rest })
  }

  state(leader: number, leaderEpoch: number, isr: readonly number[], controllerEpoch = 1): this {
    return this.put(1, STATE, { leader, leader_epoch: leaderEpoch, isr, controller_epoch: controllerEpoch })
  }

  /** What the controller says of the partition. */
  registered(partitionEpoch: number, isr: readonly number[], inactive: readonly number[] = []): this {
    const state = { leader: 1, leaderEpoch: 0, partitionEpoch, replicas: [1, 2], isr, inactive }
    const unused = { elr: [], lastKnownElr: [], recovering: false, metadataOffset: this.zxid }
    return this.see(1, { kind: 'partition-registered', ...ORDERS, ...state, ...unused })
  }

  request(
    id: number,
    api: Request['api'],
    about: Omit<Request['partitions'][number], 'topic' | 'partition'>,
    rest: Partial<Request> = {},
  ): this {
    const partitions = [{ topic: ORDERS.topic, partition: 0, ...about }]
    const epochs = { controllerEpoch: 1, brokerEpoch: this.epochs.get(id)! }
    return this.see(id, {
      kind: 'control-request',
      api,
      controllerId: 1,
      ...epochs,
      isLate: false,
      partitions,
      ...rest,
    })
  }

  leads(id: number, leaderEpoch: number, partitionEpoch: number, isr: readonly number[]): this {
    const role = { leaderEpoch, partitionEpoch, isr, logEndOffset: 0, highWatermark: 0 }
    return this.see(id, { kind: 'became-leader', ...ORDERS, ...role })
  }

  follows(id: number, leader: number, leaderEpoch: number): this {
    return this.see(id, { kind: 'became-follower', ...ORDERS, leader, leaderEpoch, logEndOffset: 0 })
  }

  /** Brokers 1 and 2 append offset 0, and broker 1 commits it. */
  replicate(): this {
    const batch = {
      baseOffset: 0,
      lastOffset: 0,
      leaderEpoch: 0,
      crc: 1,
      producerId: -1,
    } as ObservationOf<'log-append'>['batch']
    for (const id of [1, 2]) this.see(id, { kind: 'log-append', ...ORDERS, batch, asLeader: id === 1 })
    const moved = { leaderEpoch: 0, offset: 1, previous: 0, asLeader: true, maximalIsr: [1, 2] }
    return this.see(1, { kind: 'high-watermark', ...ORDERS, ...moved })
  }

  /** The broker comes back without its disk. */
  wipe(id: number): this {
    return this.stop(id).see(id, { kind: 'process-started', wiped: true }).start(id)
  }
}
