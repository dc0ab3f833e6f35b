/**
 * The broker's registration and heartbeats at the controller (Kafka: BrokerLifecycleManager).
 *
 *   starting --caught up with the metadata--> recovery --unfenced--> running
 *   running --shutdown requested--> pending-shutdown --controller agrees--> shutting-down
 *   any --registration timed out, or shutdown requested while not running--> shutting-down
 *   any --report of a failed log directory timed out--> as if a shutdown was requested
 *
 * The broker registers first, then sends heartbeats, one request at a time. The registration returns `brokerEpoch`,
 * which identifies this incarnation of the broker and never changes afterwards.
 */
import { Future } from '../../../../base/task.ts'
import type { Task } from '../../../../base/task.ts'
import { msToUs } from '../../../../base/time.ts'
import type { Millis } from '../../../../base/time.ts'
import { BROKER_PORT } from '../../../../config/cluster.ts'
import type { ClusterConfig, ServerSpec } from '../../../../config/cluster.ts'
import type { ControllerChannel, ControllerReply } from '../../../controller/controller-channel.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import { supportedFeatures } from '../../../metadata/features.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { BrokerHeartbeatResponse } from '../../../protocol/generated/types.ts'
import { uuidFromDraws } from '../../../protocol/uuid.ts'
import { heartbeatRetryDelayMs } from './heartbeat-timing.ts'

/**
 * Interval in the state `starting`: the controller reports in a heartbeat response that the broker has caught up, and
 * the broker cannot continue before.
 */
const STARTING_HEARTBEAT_MS = 10
/**
 * Delay after the first response to a shutdown request: the controller often moves the leaderships within this time.
 */
const FIRST_SHUTDOWN_HEARTBEAT_MS = 50
/** log.dir.failure.timeout.ms */
const LOG_DIR_FAILURE_TIMEOUT_MS = 30_000

export type BrokerState = 'starting' | 'recovery' | 'running' | 'pending-shutdown' | 'shutting-down'

export interface BrokerLifecycleOptions {
  readonly cluster: ClusterConfig
  readonly spec: ServerSpec
  readonly channel: Pick<ControllerChannel, 'send'>
  /**
   * The broker epoch in the clean-shutdown file; -1 after an unclean shutdown. If it matches the last registration, the
   * controller knows that this broker lost no acknowledged record, and keeps it in the ELR (KIP-966).
   */
  readonly previousBrokerEpoch: number
  /** Ids of the online log directories. */
  readonly logDirs: readonly string[]
  /** Begins a controlled shutdown of the broker. */
  readonly shutdown: () => void
  /** Offset of the latest metadata applied by this broker. */
  readonly metadataOffset: () => number
}

export class BrokerLifecycle {
  readonly incarnationId: string
  /** Completes when the controller confirms that this broker has caught up with the metadata. */
  readonly caughtUp = new Future<void>()
  readonly unfenced = new Future<void>()
  /**
   * Completes when the broker may stop: the controller has moved its leaderships away, or the broker was never running.
   * `Broker` completes it, too, when the controlled shutdown has timed out.
   */
  readonly mayShutDown = new Future<void>()
  private readonly env: Env
  private readonly o: BrokerLifecycleOptions
  private current: BrokerState = 'starting'
  private epoch = -1
  private refusedEpoch = -1
  private isReadyToUnfence = false
  private isCommunicating = false
  /** True if a request became due while another was in flight: the next request then follows without delay. */
  private sendsAgainAtOnce = false
  private failedAttempts = 0
  private gotShutdownResponse = false
  private next: Timer | undefined = undefined
  /** Log directories that failed since the start, by id; true once the controller has acknowledged the failure. */
  private readonly offlineDirs = new Map<string, boolean>()

  constructor(env: Env, o: BrokerLifecycleOptions) {
    this.env = env
    this.o = o
    this.incarnationId = uuidFromDraws(
      env.draw('incarnation-id', env.incarnation, 0),
      env.draw('incarnation-id', env.incarnation, 1),
      env.draw('incarnation-id', env.incarnation, 2),
      env.draw('incarnation-id', env.incarnation, 3),
    )
  }

  get state(): BrokerState {
    return this.current
  }

  /** -1 before the registration. */
  get brokerEpoch(): number {
    return this.epoch
  }

  /** Registers the broker, with retries until `initialBrokerRegistrationTimeoutMs` has passed. */
  start(): void {
    this.env.timer(msToUs(this.o.cluster.server.initialBrokerRegistrationTimeoutMs), () => {
      if (this.epoch === -1) this.beginShutdown()
    })
    this.communicate()
  }

  /** From now on, heartbeats request that the broker is unfenced. */
  setReadyToUnfence(): void {
    this.isReadyToUnfence = true
    this.schedule(0)
  }

  /**
   * Requests that the controller moves leaderships away. A broker that is not unfenced yet leads no partitions and
   * shuts down at once.
   */
  beginControlledShutdown(): void {
    if (this.current === 'pending-shutdown') return
    if (this.current !== 'running') return this.beginShutdown()
    this.current = 'pending-shutdown'
    this.env.observe({ kind: 'controlled-shutdown', brokerId: this.o.spec.nodeId })
    this.schedule(0)
  }

  /**
   * Reports a failed log directory in the next heartbeats. If the controller does not respond in time, the broker shuts
   * down: the controller would otherwise keep it as the leader of partitions in that directory.
   */
  reportOfflineDirectory(directoryId: string): void {
    this.offlineDirs.set(directoryId, false)
    if (this.epoch !== -1) this.schedule(0)
    this.env.timer(msToUs(this.o.cluster.server.logDirFailureTimeoutMs ?? LOG_DIR_FAILURE_TIMEOUT_MS), () => {
      if (this.offlineDirs.get(directoryId) === true) return
      this.env.observe({ kind: 'mark', name: 'log-dir-failure-untold' })
      this.o.shutdown()
    })
  }

  private beginShutdown(): void {
    this.current = 'shutting-down'
    this.next?.cancel()
    this.mayShutDown.complete()
  }

  private communicate(): void {
    if (this.current === 'shutting-down') return
    if (this.isCommunicating) {
      this.sendsAgainAtOnce = true
      return
    }
    this.isCommunicating = true
    const isRefused = this.refusedEpoch === this.epoch && this.env.fixes.has('late-registration-replaces')
    this.env.spawn('broker-heartbeat', this.epoch === -1 || isRefused ? this.register() : this.heartbeat())
  }

  private *register(): Task<void> {
    const { cluster, spec, previousBrokerEpoch } = this.o
    const reply = yield* this.o.channel
      .send(ApiKey.BrokerRegistration, {
        brokerId: spec.nodeId,
        clusterId: cluster.clusterId,
        incarnationId: this.incarnationId,
        listeners: [{ name: 'PLAINTEXT', host: spec.host, port: BROKER_PORT, securityProtocol: 0 }],
        features: supportedFeatures(cluster.server),
        rack: spec.rack,
        logDirs: [...this.o.logDirs].sort(),
        previousBrokerEpoch,
      })
      .wait()
    this.isCommunicating = false
    const response = successfulBody(reply)
    if (response === undefined) return this.scheduleAfterFailure()
    this.failedAttempts = 0
    this.epoch = response.brokerEpoch
    this.refusedEpoch = -1
    this.schedule(0)
  }

  private *heartbeat(): Task<void> {
    const offlineLogDirs = [...this.offlineDirs.keys()]
    const reply = yield* this.o.channel
      .send(ApiKey.BrokerHeartbeat, {
        brokerId: this.o.spec.nodeId,
        brokerEpoch: this.epoch,
        currentMetadataOffset: this.o.metadataOffset(),
        wantFence: !this.isReadyToUnfence,
        wantShutDown: this.current === 'pending-shutdown',
        offlineLogDirs,
      })
      .wait()
    this.isCommunicating = false
    if (reply.ok && reply.body.errorCode === ErrorCode.STALE_BROKER_EPOCH) this.handleStaleEpoch()
    const response = successfulBody(reply)
    if (response === undefined) return this.scheduleAfterFailure()
    this.failedAttempts = 0
    for (const directoryId of offlineLogDirs) this.offlineDirs.set(directoryId, true)
    this.handleHeartbeat(response)
  }

  /** Kafka only logs the error, and repeats the heartbeat for ever. */
  private handleStaleEpoch(): void {
    if (this.refusedEpoch !== this.epoch)
      this.env.observe({ kind: 'broker-epoch-refused', brokerId: this.o.spec.nodeId, brokerEpoch: this.epoch })
    this.refusedEpoch = this.epoch
  }

  private handleHeartbeat(response: BrokerHeartbeatResponse): void {
    const { brokerHeartbeatIntervalMs } = this.o.cluster.server
    switch (this.current) {
      case 'starting':
        if (response.isCaughtUp) {
          this.current = 'recovery'
          this.caughtUp.complete()
        }
        this.schedule(STARTING_HEARTBEAT_MS)
        return
      case 'recovery':
        if (!response.isFenced) {
          this.current = 'running'
          this.unfenced.complete()
        }
        this.schedule(brokerHeartbeatIntervalMs)
        return
      case 'running':
        this.schedule(brokerHeartbeatIntervalMs)
        return
      case 'pending-shutdown':
        if (response.shouldShutDown) return this.beginShutdown()
        this.schedule(this.gotShutdownResponse ? brokerHeartbeatIntervalMs : FIRST_SHUTDOWN_HEARTBEAT_MS)
        this.gotShutdownResponse = true
        return
      case 'shutting-down':
        return
    }
  }

  private scheduleAfterFailure(): void {
    // The delay also applies to a request that became due meanwhile.
    this.sendsAgainAtOnce = false
    this.schedule(heartbeatRetryDelayMs(this.o.cluster.server, this.failedAttempts++, this.env))
  }

  /** Replaces the previously scheduled request. */
  private schedule(delayMs: Millis): void {
    const soonest = this.sendsAgainAtOnce ? 0 : delayMs
    this.sendsAgainAtOnce = false
    this.next?.cancel()
    this.next = this.env.timer(msToUs(soonest), () => this.communicate())
  }
}

function successfulBody<T extends { readonly errorCode: number }>(reply: ControllerReply<T>): T | undefined {
  return reply.ok && reply.body.errorCode === ErrorCode.NONE ? reply.body : undefined
}
