/**
 * InitProducerId (KafkaApis#handleInitProducerIdRequest). Without a transactional id, the broker assigns a new producer
 * id with epoch 0, even if the producer already had an id; while the broker has no free ids, the producer gets a
 * retriable error. With a transactional id, the transaction coordinator returns both.
 */
import type { Task } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { forVersion } from './add-partitions-to-txn.ts'

/** Since this version clients know PRODUCER_FENCED. */
const PRODUCER_FENCED_VERSION = 4

export function handleInitProducerId(context: BrokerContext, request: RpcRequest<'InitProducerId'>): void {
  const { transactionalId, producerId, producerEpoch } = request.body
  if ((producerId === -1) !== (producerEpoch === -1))
    return request.respond({ errorCode: ErrorCode.INVALID_REQUEST, producerId: -1, producerEpoch: -1 })
  if (transactionalId !== null)
    return context.env.spawn('init-producer-id', initTransactional(context, request, transactionalId))
  const next = context.producerIds.next()
  if (next === undefined)
    request.respond({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, producerId: -1, producerEpoch: -1 })
  else request.respond({ errorCode: ErrorCode.NONE, producerId: next, producerEpoch: 0 })
}

function* initTransactional(
  context: BrokerContext,
  request: RpcRequest<'InitProducerId'>,
  transactionalId: string,
): Task<void> {
  const { transactionTimeoutMs, producerId, producerEpoch } = request.body
  yield* context.env.pause('init-producer-id')
  const expected = producerId === -1 ? undefined : { producerId, producerEpoch }
  const { transactions } = context
  const { errorCode, ...given } = yield* transactions.initProducerId(
    transactionalId,
    transactionTimeoutMs,
    expected,
    request,
  )
  request.respond({
    errorCode: forVersion(
      yield* transactions.states.confirmed(transactionalId, errorCode),
      request.apiVersion,
      PRODUCER_FENCED_VERSION,
    ),
    ...given,
  })
}
