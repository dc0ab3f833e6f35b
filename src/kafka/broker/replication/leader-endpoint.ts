/**
 * A replica fetcher's connection to one leader broker (Kafka: RemoteLeaderEndPoint). One request at a time.
 */
import type { Task } from '../../../base/task.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Millis } from '../../../base/time.ts'
import type { Defects } from '../../../catalogue/defects.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { limit } from '../../../simulator/api/limit.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { FetchRequest, FetchResponse, FetchSnapshotRequest } from '../../protocol/generated/types.ts'
import { FetchSessionHandler } from '../../rpc/fetch-session-handler.ts'
import type { FetchSessionTarget } from '../../rpc/fetch-session-handler.ts'
import { type HighestVersions, RpcClient } from '../../rpc/rpc-client.ts'
import type { ReplicaFetchState } from './fetch-state.ts'
import { reachesRung } from './truncation-ladder.ts'

/** No backoff here: the fetcher itself backs off (replica.fetch.backoff.ms). */
const RECONNECT_BACKOFF_MS = 0
/** replica.fetch.response.max.bytes */
const RESPONSE_MAX_BYTES = 10_485_760
/** A response without any partition. */
const NOTHING: Pick<FetchResponse, 'responses'> = { responses: [] }

export interface LeaderEndpointOptions {
  readonly brokerId: number
  readonly brokerEpoch: () => number
  readonly leaderId: number
  readonly host: string
  readonly port: number
  readonly socketTimeoutMs: Millis
  readonly connectionSetupTimeoutMs: Millis
  readonly fetchWaitMaxMs: Millis
  readonly fetchMinBytes: number
  readonly fetchMaxBytes: number
  readonly highestVersions?: HighestVersions | undefined
}

export type LeaderOffsetResult =
  | { readonly ok: true; readonly offset: number }
  | { readonly ok: false; readonly errorCode: number }
export type LeaderProducers =
  | { readonly ok: true; readonly snapshot: Uint8Array }
  | { readonly ok: false; readonly snapshot?: undefined; readonly errorCode: number }

export class LeaderEndpoint {
  readonly leaderId: number
  private readonly defects: Defects
  private readonly o: LeaderEndpointOptions
  private readonly maxBytes: number
  private readonly client: RpcClient
  private readonly session = new FetchSessionHandler()

  constructor(env: Env, o: LeaderEndpointOptions) {
    this.defects = env.defects
    this.o = o
    this.maxBytes = limit(env, RESPONSE_MAX_BYTES, 1, 500)
    this.leaderId = o.leaderId
    this.client = new RpcClient(env, {
      clientId: `broker-${o.brokerId}-fetcher-0`,
      requestTimeoutMs: o.socketTimeoutMs,
      connectionSetupTimeoutMs: o.connectionSetupTimeoutMs,
      maxInFlight: 1,
      highestVersions: o.highestVersions,
      reconnectBackoffMs: RECONNECT_BACKOFF_MS,
      reconnectBackoffMaxMs: RECONNECT_BACKOFF_MS,
    })
  }

  /**
   * Fetches the given partitions. Returns undefined when the request failed or the leader reports inconsistent topic
   * ids; the fetcher then backs off. Partitions without new data are missing in the response. If the leader does not
   * know the session, the response is empty and the next request starts a new session.
   */
  *fetch(states: readonly ReplicaFetchState[]): Task<Pick<FetchResponse, 'responses'> | undefined> {
    const request: Draft<FetchRequest> = {
      replicaState: fetchingReplica(this.defects, this.o),
      maxWaitMs: this.o.fetchWaitMaxMs,
      minBytes: this.o.fetchMinBytes,
      maxBytes: this.maxBytes,
      isolationLevel: 0,
      ...this.session.request(
        states.map(state => fetchTarget(this.defects, state)),
        this.o.fetchMaxBytes,
      ),
    }
    const result = yield* this.client.send(this.o.host, this.o.port, ApiKey.Fetch, request).wait()
    if (!result.ok) {
      this.session.fail()
      return undefined
    }
    const response = result.body
    const included: string[] = []
    for (const { topicId, partitions } of response.responses)
      for (const { partitionIndex } of partitions) included.push(partitionName(topicId, partitionIndex))
    if (this.session.accept(response, included)) return response
    return response.errorCode === ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR ? undefined : NOTHING
  }

  /**
   * Returns the leader's log end offset (timestamp -1) or log start offset (-2). A replica's request is not limited to
   * the high watermark.
   */
  *listOffset(state: ReplicaFetchState, timestamp: number): Task<LeaderOffsetResult> {
    const { topic, partition } = state.partition
    const result = yield* this.client
      .send(this.o.host, this.o.port, ApiKey.ListOffsets, {
        replicaId: this.o.brokerId,
        isolationLevel: 0,
        topics: [
          {
            name: topic,
            partitions: [
              { partitionIndex: partition, currentLeaderEpoch: namedEpoch(this.defects, state.leaderEpoch), timestamp },
            ],
          },
        ],
      })
      .wait()
    if (!result.ok) return { ok: false, errorCode: ErrorCode.NETWORK_EXCEPTION }
    const listed = result.body.topics[0]?.partitions[0]
    if (listed === undefined) return { ok: false, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }
    return listed.errorCode === ErrorCode.NONE
      ? { ok: true, offset: listed.offset }
      : { ok: false, errorCode: listed.errorCode }
  }

  /**
   * Returns the leader's producer state (LogProducers#encode). Kafka has no request for it; FetchSnapshot is used only
   * to transport it, and only with `--fix producer-state-behind-log-start`, which corrects a behaviour of Kafka.
   */
  *producers({ partition: { topic, partition }, leaderEpoch }: ReplicaFetchState): Task<LeaderProducers> {
    const result = yield* this.client
      .send(this.o.host, this.o.port, ApiKey.FetchSnapshot, {
        replicaId: this.o.brokerId,
        topics: [{ name: topic, partitions: [{ partition, currentLeaderEpoch: leaderEpoch }] }],
      } satisfies Draft<FetchSnapshotRequest>)
      .wait()
    if (!result.ok) return { ok: false, errorCode: ErrorCode.NETWORK_EXCEPTION }
    const { errorCode, unalignedRecords } = result.body.topics[0]!.partitions[0]!
    return errorCode === ErrorCode.NONE ? { ok: true, snapshot: unalignedRecords } : { ok: false, errorCode }
  }

  /** Closes the connection and fails requests in flight. */
  close(): void {
    this.client.close()
  }
}

/**
 * The follower's broker id and broker epoch. The epoch binds the fetch to one incarnation of the broker: after a
 * restart, the leader must not count earlier fetches as proof that the follower has caught up (KIP-903).
 */
export function fetchingReplica(
  defects: Defects,
  own: Pick<LeaderEndpointOptions, 'brokerId' | 'brokerEpoch'>,
): FetchRequest['replicaState'] {
  if (defects.has('KIP-903')) return { replicaId: own.brokerId, replicaEpoch: -1 }
  return { replicaId: own.brokerId, replicaEpoch: own.brokerEpoch() }
}

/**
 * The leader epoch in a request, with which the leader rejects outdated requests (KIP-320). -1: no check, with a defect
 * that removes this safeguard.
 */
function namedEpoch(defects: Defects, leaderEpoch: number): number {
  return reachesRung(defects, 'fenced') ? leaderEpoch : -1
}

export function fetchTarget(
  defects: Defects,
  { partition, leaderEpoch, fetchOffset, lastFetchedEpoch }: ReplicaFetchState,
): FetchSessionTarget {
  return {
    key: partition.key,
    topic: partition.topic,
    topicId: partition.topicId,
    partition: partition.partition,
    fetchOffset,
    currentLeaderEpoch: namedEpoch(defects, leaderEpoch),
    lastFetchedEpoch: lastFetchedEpoch ?? -1,
    logStartOffset: partition.log.logStartOffset,
  }
}
