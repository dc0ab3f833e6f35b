/**
 * DescribeTransactions and ListTransactions (KIP-664, KIP-994, KIP-1152): the state of a transaction coordinator, with
 * which operators find hanging transactions.
 */
import type { TransactionFields, TransactionMetadata } from '../../coordinator/transaction/transaction-metadata.ts'
import { isTransactionState } from '../../coordinator/transaction/transaction-state.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

export function handleDescribeTransactions(context: BrokerContext, request: RpcRequest<'DescribeTransactions'>): void {
  const { transactionalIds } = request.body
  request.respond({ transactionStates: transactionalIds.map(transactionalId => describe(context, transactionalId)) })
}

function describe(context: BrokerContext, transactionalId: string): object {
  if (transactionalId === '') return { transactionalId, errorCode: ErrorCode.INVALID_REQUEST }
  const found = context.transactions.states.lookUp(transactionalId)
  if (typeof found === 'number') return { transactionalId, errorCode: found }
  if (found === undefined) return { transactionalId, errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND }
  const { fields } = found.metadata
  return {
    transactionalId,
    errorCode: ErrorCode.NONE,
    transactionState: fields.state,
    transactionTimeoutMs: fields.timeoutMs,
    transactionStartTimeMs: startTimeOf(context, found.metadata),
    producerId: fields.producerId,
    producerEpoch: fields.producerEpoch,
    topics: topicsOf(fields),
  }
}

function startTimeOf({ controlPlane }: BrokerContext, metadata: TransactionMetadata): number {
  return controlPlane.release.keepsTransactionStartTime ? metadata.lastStartedMs : metadata.fields.startedMs
}

function topicsOf({ partitions }: TransactionFields): { topic: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>()
  for (const { topic, partition } of partitions.values()) {
    const indexes = topics.get(topic)
    if (indexes === undefined) topics.set(topic, [partition])
    else indexes.push(partition)
  }
  return [...topics].map(([topic, indexes]) => ({ topic, partitions: indexes }))
}

export function handleListTransactions(context: BrokerContext, request: RpcRequest<'ListTransactions'>): void {
  const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request.body
  const { states } = context.transactions
  if (states.isLoading)
    return request.respond({
      errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
      unknownStateFilters: [],
      transactionStates: [],
    })
  const pattern = wholeMatch(transactionalIdPattern)
  if (pattern === 'invalid')
    return request.respond({
      errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION,
      unknownStateFilters: [],
      transactionStates: [],
    })
  const now = context.env.wallClock()
  const transactionStates: object[] = []
  for (const { metadata } of states.all()) {
    const { transactionalId, fields } = metadata
    if (producerIdFilters.length > 0 && !producerIdFilters.includes(fields.producerId)) continue
    if (stateFilters.length > 0 && !stateFilters.includes(fields.state)) continue
    if (durationFilter >= 0 && now - startTimeOf(context, metadata) <= durationFilter) continue
    if (pattern !== undefined && !pattern.test(transactionalId)) continue
    transactionStates.push({ transactionalId, producerId: fields.producerId, transactionState: fields.state })
  }
  request.respond({
    errorCode: ErrorCode.NONE,
    unknownStateFilters: stateFilters.filter(name => !isTransactionState(name)),
    transactionStates,
  })
}

/**
 * The pattern must match the whole id; undefined: no pattern, so every id matches. Unlike Kafka, which uses the syntax
 * of RE2, this is a JavaScript regular expression.
 */
function wholeMatch(pattern: string | null): RegExp | 'invalid' | undefined {
  if (pattern === null || pattern === '') return undefined
  try {
    return new RegExp(`^(?:${pattern})$`, 'u')
  } catch {
    return 'invalid'
  }
}
