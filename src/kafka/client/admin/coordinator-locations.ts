/**
 * Coordinators of many groups or transactional ids, for an admin (CoordinatorStrategy). One FindCoordinator request
 * looks up all unknown keys (KIP-699). A location is kept until the broker there is not the coordinator any more, or
 * does not respond.
 */
import type { Millis } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import { ApiKey, type ApiName } from '../../protocol/api-keys.ts'
import { ErrorCode, isRetriable } from '../../protocol/errors.ts'
import type { AdminCall } from './admin-call.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { coordinatorsOf, findCoordinatorRequest } from '../coordinator-lookup.ts'
import type { CoordinatorType } from '../coordinator-lookup.ts'

export class CoordinatorLocations {
  private readonly type: CoordinatorType
  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly nodes = new Map<string, BrokerNode>()

  constructor(type: CoordinatorType, rpc: BrokerRpc, metadata: ClusterMetadata) {
    this.type = type
    this.rpc = rpc
    this.metadata = metadata
  }

  /**
   * The part of an admin call that finds the coordinator. `nameOf` names an item, `keyOf` returns its group or
   * transactional id.
   */
  routing<Item>(
    nameOf: (item: Item) => string,
    keyOf: (item: Item) => string,
  ): Pick<AdminCall<ApiName, Item, never>, 'nameOf' | 'node' | 'locate' | 'mislocated'> {
    return {
      nameOf,
      node: item => this.nodes.get(keyOf(item)),
      locate: (items, timeoutMs) =>
        this.locate(
          items.map(item => ({ name: nameOf(item), key: keyOf(item) })),
          timeoutMs,
        ),
      mislocated: item => void this.nodes.delete(keyOf(item)),
    }
  }

  /** Looks up the coordinators of `items`. Returns the errors that are not retriable, by item name. */
  private *locate(
    items: readonly { readonly name: string; readonly key: string }[],
    timeoutMs: Millis,
  ): Task<ReadonlyMap<string, number>> {
    const errors = new Map<string, number>()
    const broker = this.metadata.leastLoadedNode()
    if (broker === undefined) return errors
    const keys = [...new Set(items.map(({ key }) => key))]
    const result = yield* this.rpc
      .send(broker.host, broker.port, ApiKey.FindCoordinator, findCoordinatorRequest(this.type, keys), { timeoutMs })
      .wait()
    if (!result.ok) {
      this.metadata.requestUpdate()
      return errors
    }
    for (const { key, errorCode, node } of coordinatorsOf(result.body, keys)) {
      if (errorCode === ErrorCode.NONE) this.nodes.set(key, node)
      else if (!isRetriable(errorCode))
        for (const { name, key: own } of items) if (own === key) errors.set(name, errorCode)
    }
    return errors
  }
}
