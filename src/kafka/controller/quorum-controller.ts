/**
 * The controller of one voter: a single event loop over the metadata log (Kafka: QuorumController).
 *
 *   state    | event                      | effect
 *   ---------|----------------------------|------------------------------------------------------------------------
 *   standby  | batches committed          | applied to the committed state
 *   standby  | snapshot loaded            | replaces the committed state
 *   standby  | this node becomes leader   | active: uncommitted := clone of committed; the first leader of an empty
 *            |                            | log writes the bootstrap records
 *   standby  | operation                  | NOT_CONTROLLER
 *   active   | operation                  | uses the uncommitted state; its records are appended and applied; the
 *            |                            | response waits for the high watermark (a read: for all pending records)
 *   active   | batches committed          | applied to the committed state, too; responses up to that offset are sent
 *   active   | operation fails with       | standby, and raft gives up leadership; UNKNOWN_SERVER_ERROR
 *            | UnexpectedError            |
 *   active   | this node loses leadership | standby: pending operations fail with NOT_CONTROLLER, uncommitted state
 *            |                            | is dropped
 *   any      | deadline of an operation   | REQUEST_TIMED_OUT, as soon as the current event has ended
 *
 * All events, from the log and from requests, go through one queue and run one at a time. Only `contact` does not wait.
 *
 * Unlike Kafka, a rollback drops the uncommitted copy instead of reverting timeline structures. The records of an
 * operation are always a single batch, so there are no metadata transactions.
 */
import { invariant } from '../../base/assert.ts'
import { Future, Signal } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { bootstrapRecords, METADATA_VERSION_FEATURE } from '../metadata/features.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { RaftMetadataBatch, RaftMetadataSnapshot } from '../raft/raft-client.ts'
import type { SnapshotGenerator } from '../raft/snapshot-generator.ts'
import { BrokerHeartbeats } from './broker-heartbeats.ts'
import { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { observeChanges, observePartitions } from './observe-changes.ts'
import { PERIODIC_TASKS } from './periodic-tasks.ts'
import type { PeriodicTask } from './periodic-tasks.ts'
import { UnassignedReplica } from './unassigned-replica.ts'
import { UnexpectedError } from './unexpected-error.ts'

/** The part of the raft client that a controller needs. */
export interface ControllerRaft {
  /** Offset of the next record that the leader appends. */
  readonly nextWriteOffset: number
  /**
   * Appends one atomic batch and returns the offset of its last record. Throws ApiError when this node is not the
   * leader of `epoch`.
   */
  append(epoch: number, records: readonly MetadataRecord[]): number
  /** Gives up leadership of `epoch`. No effect in another epoch. */
  resign(epoch: number): void
  register(listener: {
    handleLoadSnapshot(snapshot: RaftMetadataSnapshot): void
    handleCommit(batches: readonly RaftMetadataBatch[]): void
    handleLeaderChange(leader: { readonly leaderId: number; readonly epoch: number }): void
  }): void
}

export interface QuorumControllerOptions {
  readonly nodeId: number
  readonly clusterId: string
  readonly server: ServerConfig
  readonly raft: ControllerRaft
  readonly snapshots?: SnapshotGenerator
  /**
   * Voters of a statically configured quorum. Features can change only when all of them have registered. Empty when the
   * log stores the voters, or when controllers do not register.
   */
  readonly configuredVoters?: readonly number[]
  /** Called with the committed metadata after each change. */
  readonly published?: (image: MetadataImage) => void
}

export type ControllerOperation<R> = (state: ControllerState, context: ControllerContext) => Decision<R>

/** Limits the wait of an operation in the queue (KafkaEventQueue#appendWithDeadline). */
export interface Deadline {
  readonly at: Micros
  /** Runs instead of the operation, if this controller is active. It writes no records. */
  readonly expired: (state: ControllerState, context: ControllerContext) => void
}

interface Queued {
  readonly event: () => void
  readonly cause: number
  readonly expiresAt?: Micros | undefined
}

/** The default of `chargePartitions`: no quota. For a client with a quota, `startController` replaces it. */
const UNLIMITED = (): void => {}

/** State that exists only while this controller is active. */
interface Claim {
  readonly epoch: number
  /** Includes all appended records. */
  readonly state: ControllerState
  readonly heartbeats: BrokerHeartbeats
  /** Responses that wait for the high watermark, in order of offset. */
  readonly pending: { readonly offset: number; readonly complete: () => void; readonly fail: () => void }[]
}

export class QuorumController {
  private readonly env: Env
  private readonly options: QuorumControllerOptions
  /** Includes only committed records. */
  private committed = new ControllerState()
  private claim: Claim | undefined = undefined
  private readonly queue: Queued[] = []
  private readonly wake = new Signal()

  constructor(env: Env, options: QuorumControllerOptions) {
    this.env = env
    this.options = options
    options.raft.register({
      handleLoadSnapshot: snapshot => this.enqueue(() => this.handleLoadSnapshot(snapshot)),
      handleCommit: batches => this.enqueue(() => this.handleCommit(batches)),
      handleLeaderChange: leader => this.enqueue(() => this.handleLeaderChange(leader)),
    })
    env.spawn('controller', this.run())
  }

  get isActive(): boolean {
    return this.claim !== undefined
  }

  /** Cluster metadata up to the high watermark, as applied by this node. Read only. */
  get committedImage(): MetadataImage {
    return this.committed.image
  }

  /**
   * Queues an operation. The future completes when its records are committed. It fails with an ApiError of the
   * operation, or with NOT_CONTROLLER when this node is not the active controller. If it loses that role in the
   * meantime, the records may or may not be committed.
   */
  submit<R>(operation: ControllerOperation<R>, deadline?: Deadline): Future<R> {
    const future = new Future<R>()
    this.enqueue(() => {
      if (deadline === undefined || this.env.now() < deadline.at) return this.perform(operation, future)
      if (this.claim !== undefined) deadline.expired(this.claim.state, this.contextOf(this.claim))
      future.fail(new ApiError(ErrorCode.REQUEST_TIMED_OUT))
    }, deadline?.at)
    return future
  }

  /**
   * Records a heartbeat at once, before it waits in the queue, so that a long queue does not fence brokers. Returns
   * false when this controller is not active.
   */
  contact(brokerId: number, brokerEpoch: number): boolean {
    this.claim?.heartbeats.contact(brokerId, brokerEpoch, this.env.now())
    return this.claim !== undefined
  }

  private *run(): Task<void> {
    for (;;) {
      while (this.queue.length === 0) yield* this.wake.wait()
      if (this.firstExpired() === -1) yield* this.env.pause('controller-event')
      const { event, cause } = this.queue.splice(Math.max(0, this.firstExpired()), 1)[0]!
      this.env.cause = cause
      event()
    }
  }

  private firstExpired(): number {
    return this.queue.findIndex(({ expiresAt }) => expiresAt !== undefined && expiresAt <= this.env.now())
  }

  private enqueue(event: () => void, expiresAt?: Micros): void {
    this.queue.push({ event, cause: this.env.cause, expiresAt })
    this.wake.notifyAll()
  }

  private handleLoadSnapshot(snapshot: RaftMetadataSnapshot): void {
    // Only a replica that is behind the log loads a snapshot, so this node is no longer the leader.
    if (this.claim !== undefined) this.renounce(this.claim)
    this.committed = ControllerState.ofSnapshot(snapshot)
    this.options.snapshots?.loaded()
    this.options.published?.(this.committed.image)
  }

  private handleCommit(batches: readonly RaftMetadataBatch[]): void {
    let bytes = 0
    for (const batch of batches) {
      // Raft reports the lost leadership first. As a safeguard, a batch of another leader must not complete pending
      // responses here.
      if (this.claim !== undefined && batch.epoch > this.claim.epoch) this.renounce(this.claim)
      this.committed.apply(batch)
      const pending = this.claim?.pending
      while (pending?.[0] !== undefined && pending[0].offset <= batch.lastOffset) pending.shift()!.complete()
      bytes += batch.sizeInBytes
    }
    const last = batches.at(-1)
    if (last === undefined) return
    this.options.snapshots?.committed(this.committed.image, bytes, last.timestamp)
    this.options.published?.(this.committed.image)
  }

  private handleLeaderChange(leader: { readonly leaderId: number; readonly epoch: number }): void {
    if (this.claim !== undefined) this.renounce(this.claim)
    if (leader.leaderId === this.options.nodeId) this.activate(leader.epoch)
  }

  private activate(epoch: number): void {
    const { server } = this.options
    const state = this.committed.clone()
    const heartbeats = new BrokerHeartbeats(msToUs(server.brokerSessionTimeoutMs), state.image, this.env.now())
    const claim: Claim = { epoch, state, heartbeats, pending: [] }
    this.claim = claim
    this.env.observe({ kind: 'controller-active', epoch })
    observePartitions(this.env, state.image)
    const isNew = !state.image.features.has(METADATA_VERSION_FEATURE)
    // Put this event first in the queue: no operation may run before the bootstrap records are applied.
    const begin = (): void => {
      this.perform(() => ({ records: isNew ? bootstrapRecords(server) : [], response: undefined }), new Future<void>())
      for (const task of PERIODIC_TASKS) this.schedule(task, claim, task.periodMs(server))
    }
    this.queue.unshift({ event: begin, cause: this.env.cause })
  }

  private renounce(claim: Claim): void {
    this.claim = undefined
    this.env.observe({ kind: 'controller-inactive', epoch: claim.epoch })
    for (const pending of claim.pending) pending.fail()
  }

  /**
   * Gives up leadership after an unexpected error, because another controller may succeed
   * (QuorumController#handleEventException).
   */
  private stepDown(claim: Claim, error: UnexpectedError): void {
    if (error instanceof UnassignedReplica) this.env.observe({ kind: 'unassigned-replica-considered', ...error.where })
    this.renounce(claim)
    this.options.raft.resign(claim.epoch)
  }

  /**
   * Runs one operation on the uncommitted state and appends its records. `future` completes when they are committed.
   */
  private perform<R>(operation: ControllerOperation<R>, future: Future<R>): void {
    const { claim } = this
    const { raft } = this.options
    if (claim === undefined) {
      future.fail(new ApiError(ErrorCode.NOT_CONTROLLER))
      return
    }
    let decision: Decision<R>
    try {
      decision = operation(claim.state, this.contextOf(claim))
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      if (error instanceof UnexpectedError) this.stepDown(claim, error)
      future.fail(error)
      return
    }
    const { records, response, onAppended } = decision
    if (records.length > 0 && !this.append(claim, records)) {
      future.fail(new ApiError(ErrorCode.NOT_CONTROLLER))
      return
    }
    for (const observation of decision.observations ?? []) this.env.observe(observation)
    onAppended?.(raft.nextWriteOffset - 1)
    // A read may have seen uncommitted state, so its response waits for all pending records.
    const waitFor = records.length > 0 ? raft.nextWriteOffset - 1 : claim.pending.at(-1)?.offset
    if (waitFor === undefined) future.complete(response)
    else {
      claim.pending.push({
        offset: waitFor,
        complete: () => future.complete(response),
        fail: () => future.fail(new ApiError(ErrorCode.NOT_CONTROLLER)),
      })
    }
  }

  /**
   * Appends and applies one batch. If raft has already lost leadership, this controller becomes standby and the
   * function returns false.
   */
  private append(claim: Claim, records: readonly MetadataRecord[]): boolean {
    const { raft } = this.options
    const baseOffset = raft.nextWriteOffset
    let lastOffset: number
    try {
      lastOffset = raft.append(claim.epoch, records)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      this.renounce(claim)
      return false
    }
    invariant(
      lastOffset === baseOffset + records.length - 1,
      'a batch must be appended at the next write offset, whole',
    )
    const { heartbeats, state } = claim
    const before = new Map(state.image.brokers)
    const delta = state.apply({ baseOffset, lastOffset, epoch: claim.epoch, records })
    for (const record of records) {
      if (record.type === 'RegisterBrokerRecord') {
        // A broker that registers again starts without its previous metadata offset and controlled shutdown.
        if (before.has(record.data.brokerId)) heartbeats.remove(record.data.brokerId)
        heartbeats.register(record.data.brokerId, record.data.fenced)
      } else if (record.type === 'BrokerRegistrationChangeRecord') {
        const broker = state.image.brokers.get(record.data.brokerId)
        if (broker !== undefined) heartbeats.register(broker.brokerId, broker.fenced)
      } else if (record.type === 'UnregisterBrokerRecord') {
        heartbeats.remove(record.data.brokerId)
      }
    }
    observeChanges(this.env, state.image, before, delta, records)
    return true
  }

  private contextOf({ epoch, heartbeats }: Claim): ControllerContext {
    const { nodeId, server, clusterId, raft, configuredVoters = [] } = this.options
    const { nextWriteOffset } = raft
    return {
      nodeId,
      configuredVoters,
      server,
      clusterId,
      heartbeats,
      nextWriteOffset,
      defects: this.env.defects,
      fixes: this.env.fixes,
      now: this.env.now(),
      chargePartitions: UNLIMITED,
      resolves: host => this.env.network.resolves(host),
      draw: (purpose, n) => this.env.draw(purpose, `${epoch}:${nextWriteOffset}`, n),
    }
  }

  /**
   * Runs a periodic task after `delayMs`, and then again after each period (`againMs` if there is more to do), while
   * this controller stays active.
   */
  private schedule(task: PeriodicTask, claim: Claim, delayMs: number): void {
    if (delayMs <= 0) return
    this.env.timer(msToUs(delayMs), () => {
      if (this.claim !== claim) return
      this.enqueue(() => {
        if (this.claim !== claim) return
        let again = false
        this.perform((state, context) => {
          const decision = task.run(state, context)
          again = decision.response
          return decision
        }, new Future<boolean>())
        this.schedule(task, claim, again ? task.againMs : task.periodMs(this.options.server))
      })
    })
  }
}
