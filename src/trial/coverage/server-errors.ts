/**
 * Coverage marks for rare errors that a server has got from another one. They are read from the wire, because a mark
 * that the servers reported would be a further event in stored plans, and could fire a fault that waits for a new mark.
 */
import type { ServerSpec } from '../../config/cluster.ts'
import { ApiKey, type ApiName, type KeyOf, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../kafka/protocol/errors.ts'
import type { Exchange, Stage, Wiretap } from '../../simulator/api/exchange.ts'
import type { Observer } from '../../simulator/api/observation.ts'

interface MarkedApi {
  readonly has: (response: object, errorCode: number) => boolean
  readonly marks: readonly (readonly [errorCode: number, mark: string])[]
}

function marked<Api extends ApiName>(
  api: Api,
  has: (response: ResponseOf<KeyOf<Api>>, errorCode: number) => boolean,
  ...marks: MarkedApi['marks']
): [number, MarkedApi] {
  return [ApiKey[api], { has: has as MarkedApi['has'], marks }]
}

const failsWith = ({ errorCode }: { readonly errorCode: number }, code: number): boolean => errorCode === code

const APIS: ReadonlyMap<number, MarkedApi> = new Map([
  marked(
    'BrokerHeartbeat',
    failsWith,
    [ErrorCode.REQUEST_TIMED_OUT, 'heartbeat-timed-out'],
    [ErrorCode.UNKNOWN_SERVER_ERROR, 'heartbeat-server-error'],
  ),
  marked('AlterPartition', failsWith, [ErrorCode.UNKNOWN_SERVER_ERROR, 'alter-partition-server-error']),
  marked(
    'Fetch',
    ({ responses }, code) => responses.some(({ partitions }) => partitions.some(one => failsWith(one, code))),
    [ErrorCode.CORRUPT_MESSAGE, 'follower-fetch-corrupt'],
  ),
  marked(
    'AddPartitionsToTxn',
    ({ resultsByTransaction }, code) =>
      resultsByTransaction
        .flatMap(({ topicResults }) => topicResults)
        .some(({ resultsByPartition }) => resultsByPartition.some(one => one.partitionErrorCode === code)),
    [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'add-partitions-unknown-partition'],
    [ErrorCode.OPERATION_NOT_ATTEMPTED, 'add-partitions-not-attempted'],
  ),
  marked(
    'WriteTxnMarkers',
    ({ markers }, code) =>
      markers.flatMap(({ topics }) => topics).some(({ partitions }) => partitions.some(one => failsWith(one, code))),
    [ErrorCode.KAFKA_STORAGE_ERROR, 'marker-storage-error'],
  ),
])

export class ServerErrors implements Observer, Wiretap {
  readonly wiretap: Wiretap = this
  private readonly servers: readonly string[]
  private readonly hit: (mark: string) => void

  constructor(servers: readonly ServerSpec[], hit: (mark: string) => void) {
    this.servers = servers.map(({ host }) => host)
    this.hit = hit
  }

  wants(): boolean {
    return false
  }

  observe(): void {}

  follows(apiKey: number): boolean {
    return APIS.has(apiKey)
  }

  hear(stage: Stage, { apiKey, client, response }: Exchange): void {
    if (stage !== 'delivered' || !this.servers.includes(client)) return
    const { has, marks } = APIS.get(apiKey)!
    for (const [errorCode, mark] of marks) if (has(response!, errorCode)) this.hit(mark)
  }
}
