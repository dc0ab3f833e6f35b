/**
 * Finds the coordinator of one group, for a consumer or a share consumer. The lookup is a task of its own, because both
 * the polling thread and the heartbeat need it (AbstractCoordinator#lookupCoordinator, CoordinatorRequestManager).
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { coordinatorsOf, findCoordinatorRequest } from '../coordinator-lookup.ts'
import type { Wakeup } from '../wakeup.ts'

export interface LookupConfig {
  readonly retryBackoffMs: number
  readonly retryBackoffMaxMs: number
}

/** What the lookup needs of its client. */
export interface LookupContext {
  readonly env: Env
  readonly config: LookupConfig
  readonly rpc: BrokerRpc
  readonly metadata: ClusterMetadata
  /** Wakes the client after each lookup. */
  readonly wakeup: Wakeup
}

export class CoordinatorClient {
  readonly groupId: string
  /** The coordinator; undefined: not known, or it has moved. */
  node: BrokerNode | undefined = undefined
  /** A lookup failed with an error that is not retriable. The membership reports it to the application. */
  fatalError: string | undefined = undefined

  private readonly env: Env
  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly wakeup: Wakeup
  private readonly config: LookupConfig
  private readonly backoff: Backoff
  private readonly listeners: (() => void)[] = []
  private isLookingUp = false
  private failures = 0
  private nextLookupAt: Micros = 0

  constructor({ env, config, rpc, metadata, wakeup }: LookupContext, groupId: string) {
    this.env = env
    this.groupId = groupId
    this.rpc = rpc
    this.metadata = metadata
    this.wakeup = wakeup
    this.config = config
    this.backoff = new Backoff(env, 'coordinator-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  onFound(listener: () => void): void {
    this.listeners.push(listener)
  }

  /**
   * Starts a lookup, unless the coordinator is known or a lookup is running. Returns when to call again; Infinity: not
   * before the next wake-up.
   */
  find(): Micros {
    if (this.node !== undefined || this.isLookingUp) return Infinity
    const now = this.env.now()
    if (now < this.nextLookupAt) return this.nextLookupAt
    const node = this.metadata.leastLoadedNode()
    if (node === undefined) return now + msToUs(this.config.retryBackoffMs)
    this.isLookingUp = true
    this.env.spawn('find-coordinator', this.lookUp(node))
    return Infinity
  }

  /** `node` is not the coordinator or did not respond: forgets it, unless another broker was found meanwhile. */
  lost(node: BrokerNode | undefined): void {
    if (this.node === node) this.node = undefined
  }

  private *lookUp(node: BrokerNode): Task<void> {
    const result = yield* this.rpc
      .send(node.host, node.port, ApiKey.FindCoordinator, findCoordinatorRequest('group', [this.groupId]))
      .wait()
    this.isLookingUp = false
    const found = result.ok ? coordinatorsOf(result.body, [this.groupId])[0] : undefined
    if (found?.errorCode === ErrorCode.NONE) {
      this.failures = 0
      this.node = found.node
      for (const listener of this.listeners) listener()
    } else {
      if (!result.ok) this.metadata.requestUpdate()
      if (found !== undefined && !isRetriable(found.errorCode)) this.fatalError = errorName(found.errorCode)
      this.nextLookupAt = this.env.now() + this.backoff.delay(this.failures++, this.groupId)
    }
    this.wakeup.wake()
  }
}
