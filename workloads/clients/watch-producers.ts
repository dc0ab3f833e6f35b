/**
 * Compares the producers that each replica of a partition knows (DescribeProducers, KIP-664) with the batches that the
 * same replica has served, for the checker `expiry`. A replica that forgets a producer too early shows it here at once;
 * a duplicate would need a retry at just that moment, too.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { all, Future, type Task } from '../../src/base/task.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { BrokerRpc, RpcResult } from '../../src/kafka/client/broker-rpc.ts'
import { connectBrokers } from '../../src/kafka/client/connect.ts'
import type { AdminConfig } from '../../src/config/client.ts'
import { BROKER_PORT } from '../../src/config/cluster.ts'
import type { PlanOperation } from '../../src/config/workload.ts'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../src/kafka/protocol/errors.ts'
import type { FetchResponse } from '../../src/kafka/protocol/generated/types.ts'
import {
  batchSizeOf,
  isValidBatch,
  isWholeBatchAt,
  lastOffsetOf,
  maxTimestampOf,
  producerIdOf,
} from '../../src/kafka/protocol/records/record-batch.ts'
import type { ClientContext } from '../contract.ts'

type Watch = Extract<PlanOperation, { f: 'watch-producers' }>
type Response = Future<RpcResult<FetchResponse>>
type LastBatch = readonly [producerId: number, offset: number, timestamp: number]

/** The last version of Fetch that names topics, so that the client needs no metadata. */
const FETCH_BY_NAME = { version: 12 }
const MAX_BYTES = 1_048_576
const REQUESTS_IN_ROUND = 3

/** Watches every broker until the faults have healed. */
export function* watchProducers(context: ClientContext, admin: Admin, config: AdminConfig, watch: Watch): Task<void> {
  const { env } = context
  const rpc = connectBrokers(env, config, REQUESTS_IN_ROUND)
  const watches = config.bootstrapServers.map(host => new ReplicaWatch(context, rpc, host, watch))
  for (const one of watches) env.spawn('watch-producers', one.run(admin))
  yield* all(watches.map(({ ended }) => ended))
  rpc.close()
}

class ReplicaWatch {
  readonly ended = new Future<void>()
  private readonly context: ClientContext
  private readonly rpc: BrokerRpc
  private readonly host: string
  private readonly watch: Watch
  /** By producer id: the last batch or marker that the replica has served. */
  private readonly lastBatches = new Map<number, LastBatch>()
  private position = 0
  private isOutOfRange = false
  private recorded = ''

  constructor(context: ClientContext, rpc: BrokerRpc, host: string, watch: Watch) {
    this.context = context
    this.rpc = rpc
    this.host = host
    this.watch = watch
  }

  *run(admin: Admin): Task<void> {
    const { env, stop } = this.context
    const { topic, partition, everyUs } = this.watch
    while (!stop.isSettled) {
      yield* this.compare()
      if (this.isOutOfRange) {
        const [start] = yield* admin.listOffsets([{ topic, partition, which: 'earliest' }])
        if (start?.ok === true) this.position = start.value.offset
      }
      yield* env.sleep(everyUs).wait()
    }
    this.ended.complete()
  }

  /**
   * The three requests share a connection, so one process of the broker answers them in order. A batch below both high
   * watermarks was therefore in its log when it listed the producers.
   */
  private *compare(): Task<void> {
    const { topic, partition } = this.watch
    const describe = { topics: [{ name: topic, partitionIndexes: [partition] }] }
    const responses = [
      this.fetch(),
      this.rpc.send(this.host, BROKER_PORT, ApiKey.DescribeProducers, describe),
      this.fetch(),
    ] as const
    const before = yield* this.read(responses[0])
    const described = yield* responses[1].wait()
    const after = yield* this.read(responses[2])
    const result = described.ok ? described.body.topics[0]?.partitions[0] : undefined
    if (result?.errorCode !== ErrorCode.NONE) return
    const written = [...this.lastBatches.values()].filter(([, offset]) => offset < Math.min(before, after))
    const known = result.activeProducers.map(({ producerId }) => producerId)
    this.record(written, known)
  }

  /** Records only changes: a missing producer is most suspect in the first response that lacks it. */
  private record(written: readonly LastBatch[], known: readonly number[]): void {
    const { env, recorder } = this.context
    const text = JSON.stringify([written, known])
    if (written.length === 0 || text === this.recorded) return
    this.recorded = text
    const asked = { partition: partitionName(this.watch.topic, this.watch.partition), broker: this.host }
    recorder.invoke('describe-producers', asked).ok({ ...asked, written, known, wallClock: env.wallClock() })
  }

  private fetch(): Response {
    const { topic, partition } = this.watch
    // The watchers of all replicas share one client, and each has its own position.
    this.context.env.observe({ kind: 'client-seek', topic, partition })
    const partitions = [{ partition, fetchOffset: this.position, partitionMaxBytes: MAX_BYTES }]
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes: MAX_BYTES, topics: [{ topic, partitions }] }
    return this.rpc.send(this.host, BROKER_PORT, ApiKey.Fetch, request, FETCH_BY_NAME)
  }

  /** Notes the batches of a response. Returns the high watermark of the replica; 0: not known. */
  private *read(response: Response): Task<number> {
    const result = yield* response.wait()
    const data = result.ok ? result.body.responses[0]?.partitions[0] : undefined
    this.isOutOfRange = data?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE
    if (data?.errorCode !== ErrorCode.NONE) return 0
    const bytes = data.records ?? new Uint8Array()
    for (let at = 0; isWholeBatchAt(bytes, at) && isValidBatch(bytes, at); at += batchSizeOf(bytes, at)) {
      const producerId = producerIdOf(bytes, at)
      const offset = lastOffsetOf(bytes, at)
      this.position = Math.max(this.position, offset + 1)
      if (producerId >= 0 && offset >= (this.lastBatches.get(producerId)?.[1] ?? 0))
        this.lastBatches.set(producerId, [producerId, offset, maxTimestampOf(bytes, at)])
    }
    return data.highWatermark
  }
}
