/** The watches of a session as its client keeps them, to set them again at the next server (ZKWatchManager). */
import type { ZkRequests } from '../../../protocol/zookeeper/messages.ts'
import type { Code, Read, WatchEvent } from '../session.ts'

export class ClientWatches {
  private readonly data = new Set<string>()
  private readonly exist = new Set<string>()
  private readonly children = new Set<string>()

  /** A watch counts from the response to its read. */
  add({ op, path }: Read, code: Code): void {
    if (code === 'OK') (op === 'getChildren' ? this.children : this.data).add(path)
    else if (code === 'NONODE' && op === 'exists') this.exist.add(path)
  }

  /** Removes the watches that the event uses up. Returns whether there was one. */
  take({ type, path }: WatchEvent): boolean {
    const onChildren = (type === 'children-changed' || type === 'deleted') && this.children.delete(path)
    if (type === 'children-changed') return onChildren
    const onData = this.data.delete(path)
    return this.exist.delete(path) || onData || onChildren
  }

  /** Undefined if there are none. */
  toRequest(lastZxid: number): ZkRequests['ZkSetWatches'] | undefined {
    if (this.data.size + this.exist.size + this.children.size === 0) return undefined
    return { lastZxid, data: [...this.data], exist: [...this.exist], children: [...this.children] }
  }
}
