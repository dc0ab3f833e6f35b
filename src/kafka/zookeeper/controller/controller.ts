/** The parts of a controller, as the handlers of its events see them. */
import type { ServerConfig } from '../../../config/cluster.ts'
import type { TopicConfig } from '../../../config/topic.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { ApiKey, ResponseOf } from '../../protocol/api-keys.ts'
import type { LeaderAndIsrResponse } from '../../protocol/zookeeper/generated/types.ts'
import type { ChannelManager } from './channel-manager.ts'
import type { ZkControllerContext } from './controller-context.ts'
import type { ControllerZkClient } from './controller-zk-client.ts'
import type { EventManager } from './event-manager.ts'
import type { ControllerObserver } from './observer.ts'
import type { ControllerWatches } from './watches.ts'

export type StopReplicaErrors = ResponseOf<typeof ApiKey.StopReplica>['partitionErrors']

export interface Controller {
  readonly env: Env
  readonly brokerId: number
  readonly config: ServerConfig
  readonly context: ZkControllerContext
  readonly zk: ControllerZkClient
  readonly events: EventManager
  readonly watches: ControllerWatches
  readonly channels: ChannelManager
  readonly observer: ControllerObserver
  /** The broker in /controller when this one last looked; -1: none. */
  activeControllerId: number
  /** The next check for preferred leaders. */
  rebalanceTimer: Timer | undefined
  /** As this broker knows it; without a topic, the defaults. */
  topicConfig(topic?: string): TopicConfig
  onLeaderAndIsrResponse(brokerId: number, response: LeaderAndIsrResponse): void
  /** For the replicas that were told to delete their logs because their topic is being deleted. */
  onDeletionResponse(brokerId: number, errorCode: number, partitions: StopReplicaErrors): void
}

/** A controller whose session has expired believes this until it is told. */
export function isActive(controller: Controller): boolean {
  return controller.activeControllerId === controller.brokerId
}
