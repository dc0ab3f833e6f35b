/**
 * FindCoordinator: the broker that coordinates a group or a transactional id (KIP-699 batches the keys of one type).
 * Builds requests and reads responses; the caller decides when to retry.
 *
 * Before version 4 a request has one key and the response no list. Requests fill in both forms, and the negotiated
 * version decides which of them is sent.
 */
import type { Draft } from '../protocol/codec.ts'
import type { FindCoordinatorRequest, FindCoordinatorResponse } from '../protocol/generated/types.ts'
import type { BrokerNode } from './cluster-metadata.ts'

export type CoordinatorType = 'group' | 'transaction'

export interface CoordinatorKey {
  readonly type: CoordinatorType
  readonly key: string
}

export interface FoundCoordinator {
  readonly key: string
  readonly errorCode: number
  /** Meaningless unless `errorCode` is NONE. */
  readonly node: BrokerNode
}

const KEY_TYPES: Readonly<Record<CoordinatorType, number>> = { group: 0, transaction: 1 }

export function findCoordinatorRequest(type: CoordinatorType, keys: readonly string[]): Draft<FindCoordinatorRequest> {
  return { keyType: KEY_TYPES[type], key: keys[0] ?? '', coordinatorKeys: keys }
}

/** One result for each requested key that the response describes. */
export function coordinatorsOf(response: FindCoordinatorResponse, keys: readonly string[]): FoundCoordinator[] {
  if (response.coordinators.length === 0) {
    const { errorCode, nodeId, host, port } = response
    return keys.slice(0, 1).map(key => ({ key, errorCode, node: { id: nodeId, host, port, rack: null } }))
  }
  return response.coordinators.map(({ key, errorCode, nodeId, host, port }) => ({
    key,
    errorCode,
    node: { id: nodeId, host, port, rack: null },
  }))
}
