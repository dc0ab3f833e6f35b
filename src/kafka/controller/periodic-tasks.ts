/**
 * Periodic tasks of the active controller (Kafka: PeriodicTaskControlManager and the tasks of QuorumController). A task
 * first runs one period after activation. It runs again soon when it returns true.
 */
import type { Millis } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import { fenceOneStaleBroker } from './broker-lifecycle.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { balanceLeaders, electUncleanLeaders } from './leader-elections.ts'

export interface PeriodicTask {
  readonly name: string
  /** 0: never. */
  readonly periodMs: (server: ServerConfig) => Millis
  /** Delay after the task has returned true, because there is more to do. */
  readonly againMs: Millis
  readonly run: (state: ControllerState, context: ControllerContext) => Decision<boolean>
}

const AGAIN_MS = 10

export const PERIODIC_TASKS: readonly PeriodicTask[] = [
  {
    name: 'maybeFenceStaleBroker',
    // Runs eight times per session timeout, so a broker is fenced soon after 9/8 of the timeout at the latest.
    periodMs: server => Math.max(1, server.brokerSessionTimeoutMs / 8),
    againMs: AGAIN_MS,
    run: fenceOneStaleBroker,
  },
  {
    name: 'electUnclean',
    periodMs: server => server.uncleanLeaderElectionIntervalMs,
    againMs: AGAIN_MS,
    run: electUncleanLeaders,
  },
  {
    name: 'electPreferred',
    periodMs: server => (server.autoLeaderRebalanceEnable ? server.leaderImbalanceCheckIntervalMs : 0),
    againMs: AGAIN_MS,
    run: balanceLeaders,
  },
  {
    // Keeps the high watermark advancing, so that brokers can detect that they have caught up (KIP-835).
    name: 'writeNoOpRecord',
    periodMs: server => server.metadataMaxIdleIntervalMs,
    againMs: AGAIN_MS,
    run: () => ({ records: [metadataRecord('NoOpRecord', {})], response: false }),
  },
]
