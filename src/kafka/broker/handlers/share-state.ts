/**
 * Requests of brokers to a share coordinator (KafkaApis#handleInitializeShareGroupStateRequest and similar). Each
 * share-partition in a request is a separate operation with its own error.
 */
import type { Future, Task } from '../../../base/task.ts'
import type { SharePartitionId } from '../../coordinator/share/share-partition-key.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

interface Topics<P> {
  readonly groupId: string
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[]
}

export function* handleInitializeShareGroupState(
  { shareCoordinator }: BrokerContext,
  request: RpcRequest<'InitializeShareGroupState'>,
): Task<void> {
  yield* respondToEach(request, (id, { stateEpoch, startOffset }) =>
    shareCoordinator.initialize(id, stateEpoch, startOffset),
  )
}

export function* handleReadShareGroupState(
  { shareCoordinator }: BrokerContext,
  request: RpcRequest<'ReadShareGroupState'>,
): Task<void> {
  yield* respondToEach(
    request,
    (id, { leaderEpoch }) => shareCoordinator.readAndFence(id, leaderEpoch),
    ({ stateEpoch, startOffset, batches }) => ({ stateEpoch, startOffset, stateBatches: [...batches] }),
  )
}

export function* handleWriteShareGroupState(
  { shareCoordinator }: BrokerContext,
  request: RpcRequest<'WriteShareGroupState'>,
): Task<void> {
  yield* respondToEach(request, (id, { stateBatches, ...state }) =>
    shareCoordinator.writeState(id, { ...state, batches: stateBatches }),
  )
}

export function* handleDeleteShareGroupState(
  { shareCoordinator }: BrokerContext,
  request: RpcRequest<'DeleteShareGroupState'>,
): Task<void> {
  yield* respondToEach(request, id => shareCoordinator.deleteState(id))
}

export function handleReadShareGroupStateSummary(
  { shareCoordinator }: BrokerContext,
  request: RpcRequest<'ReadShareGroupStateSummary'>,
): void {
  const { body } = request
  const { groupId } = body
  request.respond({
    results: topicsToServe(body).map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => {
        try {
          const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = shareCoordinator.summary({
            groupId,
            topicId,
            partition,
          })
          return { partition, errorCode: ErrorCode.NONE, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount }
        } catch (error) {
          if (!(error instanceof ApiError)) throw error
          return { partition, errorCode: error.code, errorMessage: error.message }
        }
      }),
    })),
  })
}

/** A request without a group id, or with a topic that has no partitions, gets neither results nor an error. */
function topicsToServe<P>({ groupId, topics }: Topics<P>): Topics<P>['topics'] {
  return groupId === '' || topics.some(({ partitions }) => partitions.length === 0) ? [] : topics
}

/**
 * Starts one operation for each share-partition, then waits for all results. `describe`: the fields of a successful
 * result beside its error code.
 */
function* respondToEach<P extends { readonly partition: number }, T>(
  request: Pick<RpcRequest, 'respond'> & { readonly body: Topics<P> },
  start: (id: SharePartitionId, operation: P) => Future<T>,
  describe: (value: T) => object = () => ({}),
): Task<void> {
  const { groupId } = request.body
  const operations = topicsToServe(request.body).map(({ topicId, partitions }) => ({
    topicId,
    started: partitions.map(one => ({
      partition: one.partition,
      result: start({ groupId, topicId, partition: one.partition }, one),
    })),
  }))
  const results: { topicId: string; partitions: object[] }[] = []
  for (const { topicId, started } of operations) {
    const partitions: object[] = []
    for (const { partition, result } of started) {
      try {
        partitions.push({ partition, errorCode: ErrorCode.NONE, ...describe(yield* result.wait()) })
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        partitions.push({ partition, errorCode: error.code, errorMessage: error.message })
      }
    }
    results.push({ topicId, partitions })
  }
  request.respond({ results })
}
