/** Sends single requests about share groups to the brokers of a `ShareCluster`. */
import type { Task } from '../../../../src/base/task.ts'
import { msToUs } from '../../../../src/base/time.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import type {
  FindCoordinatorResponse,
  MetadataResponse,
  ShareGroupHeartbeatResponse,
} from '../../../../src/kafka/protocol/generated/types.ts'
import { RpcClient } from '../../../../src/kafka/rpc/rpc-client.ts'
import { TOPIC } from '../../client/share/share-cluster.ts'

export const GROUP = 'workers'
export const MEMBER = 'member-1'

export class Asker {
  private readonly env: Env
  private readonly rpc: RpcClient

  constructor(env: Env) {
    this.env = env
    this.rpc = new RpcClient(env, {
      clientId: 'asker',
      requestTimeoutMs: 5_000,
      connectionSetupTimeoutMs: 1_000,
      maxInFlight: 5,
      reconnectBackoffMs: 20,
      reconnectBackoffMaxMs: 20,
    })
  }

  *ask<T>(host: string, apiKey: ApiKey, body: object): Task<T> {
    const result = yield* this.rpc.send(host, 9092, apiKey, body).wait()
    if (!result.ok) throw new Error(result.reason)
    return result.body as T
  }

  close(): void {
    this.rpc.close()
  }

  /** Finds the host of the coordinator, and waits until it is available. */
  *coordinator(keyType: number, key: string): Task<string> {
    for (;;) {
      const {
        coordinators: [found],
      } = yield* this.ask<FindCoordinatorResponse>('broker-1', ApiKey.FindCoordinator, {
        keyType,
        coordinatorKeys: [key],
      })
      if (found!.errorCode === ErrorCode.NONE) return found!.host
      yield* this.env.sleep(msToUs(50)).wait()
    }
  }

  *topicId(): Task<string> {
    const {
      topics: [topic],
    } = yield* this.ask<MetadataResponse>('broker-1', ApiKey.Metadata, { topics: [{ name: TOPIC }] })
    return topic!.topicId
  }
}

/** Joins, and waits until the partition is assigned. By then the share coordinator stores its state. */
export function* join(env: Env, asker: Asker, coordinator: string): Task<void> {
  for (let memberEpoch = 0; ;) {
    const beat = yield* asker.ask<ShareGroupHeartbeatResponse>(coordinator, ApiKey.ShareGroupHeartbeat, {
      groupId: GROUP,
      memberId: MEMBER,
      memberEpoch,
      subscribedTopicNames: memberEpoch === 0 ? [TOPIC] : null,
    })
    if (beat.errorCode === ErrorCode.NONE) memberEpoch = beat.memberEpoch
    if (beat.assignment?.topicPartitions.length === 1) return
    yield* env.sleep(msToUs(50)).wait()
  }
}
