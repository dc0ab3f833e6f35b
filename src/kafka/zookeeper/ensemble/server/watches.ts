/** The watches that one connection has at its server. Each fires once (WatchManager, DataTree#setWatches). */
import type { Env } from '../../../../simulator/api/env.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import { sendRequest, type ZkRequests } from '../../../protocol/zookeeper/messages.ts'
import type { Code, Read, WatchEvent } from '../../../protocol/zookeeper/operations.ts'
import type { DataTree } from './data-tree.ts'

export class Watches {
  private readonly connection: Connection
  /** Also those that wait for a znode to be created. */
  private readonly data = new Set<string>()
  private readonly children = new Set<string>()

  constructor(connection: Connection) {
    this.connection = connection
  }

  /** Only `exists` can watch a znode that is not there. */
  add({ op, path }: Read, code: Code): void {
    if (code === 'OK') (op === 'getChildren' ? this.children : this.data).add(path)
    else if (code === 'NONODE' && op === 'exists') this.data.add(path)
  }

  trigger(type: WatchEvent['type'], path: string): void {
    const onData = type !== 'children-changed' && this.data.delete(path)
    const onChildren = (type === 'children-changed' || type === 'deleted') && this.children.delete(path)
    if (onData || onChildren) this.send(type, path)
  }

  /** Sets the watches of a client that has reconnected. Those whose znode has changed meanwhile fire at once. */
  restore(env: Env, { nodes }: DataTree, { lastZxid, data, exist, children }: ZkRequests['ZkSetWatches']): void {
    const restoreOne = (watches: Set<string>, path: string, missed: WatchEvent['type'] | false): void => {
      if (missed === false || env.defects.has('lost-watch')) watches.add(path)
      else this.send(missed, path)
    }
    for (const path of data) {
      const node = nodes.get(path)?.stored
      restoreOne(this.data, path, node === undefined ? 'deleted' : node.mzxid > lastZxid && 'data-changed')
    }
    for (const path of exist) restoreOne(this.data, path, nodes.has(path) && 'created')
    for (const path of children) {
      const node = nodes.get(path)?.stored
      restoreOne(this.children, path, node === undefined ? 'deleted' : node.pzxid > lastZxid && 'children-changed')
    }
  }

  private send(type: WatchEvent['type'], path: string): void {
    sendRequest(this.connection, ZkKey.ZkWatchEvent, { type, path })
  }
}
