/**
 * The administrator that moves leaderships: it reorders the replicas of partitions, and requests the election of the
 * preferred leaders (`kafka-reassign-partitions.sh`, `kafka-leader-election.sh`). It talks to the active controller
 * itself (KIP-919), and sends each request once.
 */
import type { Task } from '../../base/task.ts'
import { electLeadersRequest, reassignmentsRequest } from '../../kafka/client/admin/partition-calls.ts'
import { BROKER_PORT } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiKey, type RequestOf } from '../../kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../kafka/protocol/errors.ts'
import type { Draft } from '../../kafka/protocol/codec.ts'
import { RpcClient } from '../../kafka/rpc/rpc-client.ts'

const TIMEOUT_MS = 500

export interface ReplicaOrder {
  readonly topic: string
  readonly partition: number
  /** Broker ids, the new leader first. */
  readonly replicas: readonly number[]
}

export class LeaderOperator {
  private readonly env: Env
  private readonly port: number
  private readonly rpc: RpcClient

  /** @param port at which the active controller listens */
  constructor(env: Env, port: number) {
    this.env = env
    this.port = port
    this.rpc = new RpcClient(env, {
      clientId: 'operator',
      requestTimeoutMs: TIMEOUT_MS,
      connectionSetupTimeoutMs: TIMEOUT_MS,
      maxInFlight: 5,
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
      // The controller is a broker only in ZooKeeper mode, which lacks the newest versions.
      discoverVersions: port === BROKER_PORT,
    })
  }

  move(controller: string, orders: readonly ReplicaOrder[]): void {
    this.env.timer(0, () => this.env.spawn('operator', this.reorderAndElect(controller, orders)))
  }

  private *reorderAndElect(controller: string, wanted: readonly ReplicaOrder[]): Task<void> {
    const send = <K extends ApiKey>(apiKey: K, body: Draft<RequestOf<K>>) =>
      this.rpc.send(controller, this.port, apiKey, body).wait()
    const listed = yield* send(ApiKey.ListPartitionReassignments, { timeoutMs: TIMEOUT_MS, topics: null })
    if (!listed.ok) return
    const { errorCode, topics } = listed.body
    // A new order would replace the target replicas of a reassignment in progress.
    const orders = wanted.filter(
      ({ topic, partition }) =>
        !topics.some(({ name, partitions }) => name === topic && partitions.some(p => p.partitionIndex === partition)),
    )
    if (errorCode !== ErrorCode.NONE || orders.length === 0) return
    const reordered = yield* send(ApiKey.AlterPartitionReassignments, reassignmentsRequest(orders, TIMEOUT_MS))
    if (reordered.ok) yield* send(ApiKey.ElectLeaders, electLeadersRequest('preferred', orders, TIMEOUT_MS))
  }
}
