/**
 * EndTxn (KafkaApis#handleEndTxnRequest). From version 5 on, the response contains the producer epoch for the next
 * transaction (KIP-890).
 */
import type { Task } from '../../../base/task.ts'
import { dropsLateEnd } from '../../coordinator/late-requests.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { forVersion } from './add-partitions-to-txn.ts'

/** Clients that send this version of EndTxn use transaction.version 2. */
const EPOCH_BUMP_VERSION = 5

export function* handleEndTxn(context: BrokerContext, request: RpcRequest<'EndTxn'>): Task<void> {
  const { transactionalId, producerId, producerEpoch, committed } = request.body
  yield* context.env.pause('end-transaction')
  if (dropsLateEnd(context.env, transactionalId, request)) return request.close()
  const clientVersion = request.apiVersion >= EPOCH_BUMP_VERSION ? 2 : 0
  const { transactions } = context
  const end = { producerId, producerEpoch, commit: committed, isFromClient: true, clientVersion }
  const ended = yield* transactions.endTransaction(transactionalId, end)
  const errorCode = yield* transactions.states.confirmed(transactionalId, ended.errorCode, end)
  request.respond({
    errorCode: forVersion(errorCode, request.apiVersion),
    producerId: ended.producerId,
    producerEpoch: ended.producerEpoch,
  })
}
