/** Objects that the parts of a consumer share. */
import type { ConsumerConfig } from '../../config/client.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { PollingClient } from './polling-client.ts'
import type { BrokerRpc } from './broker-rpc.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import type { Wakeup } from './wakeup.ts'

export interface ConsumerContext {
  readonly env: Env
  readonly config: ConsumerConfig
  readonly rpc: BrokerRpc
  /**
   * Separate connections, so that a broker that throttles this client's fetches does not delay its heartbeats and
   * commits (AbstractCoordinator, CoordinatorRequestManager: node id Integer.MAX_VALUE - id).
   */
  readonly coordinatorRpc: BrokerRpc
  readonly metadata: ClusterMetadata
  /** Sends requests, and handles their responses when the application polls. */
  readonly client: PollingClient
  readonly wakeup: Wakeup
  /** The next poll returns this error to the application. */
  readonly onError: (error: string) => void
}
