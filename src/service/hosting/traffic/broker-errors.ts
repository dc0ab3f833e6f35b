/**
 * Injects errors into the Produce requests, offset commits and coordinator lookups of a service. As in
 * KafkaApis#handleProduceRequest and #handleOffsetCommitRequest for topics without authorization, the refused part is
 * taken out of the request, the rest is handled as usual, and the errors join its response. So nothing of it is stored,
 * and responses keep their order.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { BROKER_ERRORS, DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import { ErrorCode } from '../../../kafka/protocol/errors.ts'
import type {
  ProduceResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../kafka/protocol/generated/types.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import { textOfBytes } from '../../definition/feeds/encoded-ids.ts'
import { idsIn } from '../../side-effects.ts'
import { dataIn } from './seen-records.ts'
import type { Dependencies, Use } from '../dependencies/dependencies.ts'

const NOT_STORED = {
  baseOffset: -1,
  logAppendTimeMs: -1,
  logStartOffset: -1,
  recordErrors: [],
  errorMessage: null,
  currentLeader: { leaderId: -1, leaderEpoch: -1 },
}

interface Commit<Request, Response> {
  readonly request: Request
  readonly amendRequest: (request: Request) => void
  readonly amendResponse: (amend: (response: Response) => Response) => void
}

const idsOf = (records: Uint8Array): number[] =>
  dataIn(records).flatMap(({ key, value }) =>
    [key, value].flatMap(bytes => (bytes === null ? [] : [...idsIn(textOfBytes(bytes))])),
  )

export function brokerErrors(env: Env, dependencies: Dependencies): Subscriber {
  const errorOf = (use: Omit<Use, 'client'>): number | undefined => {
    const injected = dependencies.use(env, { ...use, client: env.node })
    return injected && ErrorCode[injected.error as keyof typeof BROKER_ERRORS]
  }
  function commit<
    Request extends Pick<TxnOffsetCommitRequest, 'groupId' | 'topics'>,
    Response extends Pick<TxnOffsetCommitResponse, 'topics'>,
  >({ request, amendRequest, amendResponse }: Commit<Request, Response>): void {
    if (request.topics.length === 0) return
    const errorCode = errorOf({ operations: ['offset-commit'], subject: `group ${request.groupId}`, ids: [] })
    if (errorCode === undefined) return
    amendRequest({ ...request, topics: [] })
    const topics = request.topics.map(topic => ({
      ...topic,
      partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    }))
    amendResponse(response => ({ ...response, topics }))
  }
  return {
    offsetCommit: commit,
    txnOffsetCommit: commit,
    findCoordinator({ amendResponse }) {
      const errorCode = errorOf({ operations: ['find-coordinator'], subject: 'a coordinator', ids: [] })
      if (errorCode === undefined) return
      const none = { errorCode, nodeId: -1, host: '', port: -1 }
      amendResponse(response => ({
        ...response,
        ...none,
        coordinators: response.coordinators.map(one => ({ ...one, ...none })),
      }))
    },
    produce({ request, expectsResponse, amendRequest, amendResponse }) {
      if (!expectsResponse) return
      const operations: DependencyOperation[] = request.acks === -1 ? ['produce', 'produce-all'] : ['produce']
      const refused: ProduceResponse['responses'][number][] = []
      const topicData = request.topicData.filter(({ name, topicId, partitionData }) => {
        const ids = new Set(partitionData.flatMap(({ records }) => (records === null ? [] : idsOf(records))))
        const scope = name || topicId
        const errorCode = errorOf({ operations, subject: `topic ${scope}`, scope, ids })
        if (errorCode === undefined) return true
        const partitionResponses = partitionData.map(({ index }) => ({ ...NOT_STORED, index, errorCode }))
        refused.push({ name, topicId, partitionResponses })
        return false
      })
      if (refused.length === 0) return
      amendRequest({ ...request, topicData })
      amendResponse(response => ({ ...response, responses: [...response.responses, ...refused] }))
    },
  }
}
