/** The znodes and sessions of one server, in memory (DataTree). Only transactions change them. */
import type { Code, Read, Response, Stat, WatchEvent } from '../../../protocol/zookeeper/operations.ts'
import {
  type Change,
  extendHistory,
  type Snapshot,
  type StoredNode,
  type StoredSession,
  type Txn,
} from '../../../protocol/zookeeper/transactions.ts'

/** `stored` is replaced by each change, so that snapshots can share it. */
export interface DataNode {
  stored: StoredNode
  readonly children: Set<string>
}

export type Notify = (type: WatchEvent['type'], path: string) => void

const ROOT: StoredNode = {
  path: '/',
  data: '',
  czxid: 0,
  mzxid: 0,
  pzxid: 0,
  ctime: 0,
  mtime: 0,
  version: 0,
  creations: 0,
  ephemeralOwner: 0,
}

export const EMPTY_SNAPSHOT: Snapshot = { zxid: 0, history: 0, nodes: [ROOT], sessions: [] }
export const OK: Response = Object.freeze({ code: 'OK' })
const NONODE: Response = Object.freeze({ code: 'NONODE' })

export const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')))

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** PathUtils.validatePath */
export const isValidPath = (path: string): boolean =>
  path === '/' || /^(?:\/(?!\.\.?(?:\/|$))[^/\p{Cc}]+)+$/u.test(path)

export class DataTree {
  lastZxid: number
  /** Hash of all transactions so far: equal on all servers at equal `lastZxid`. */
  history: number
  readonly nodes = new Map<string, DataNode>()
  readonly sessions = new Map<number, StoredSession>()

  constructor({ zxid, history, nodes, sessions }: Snapshot) {
    this.lastZxid = zxid
    this.history = history
    for (const session of sessions) this.sessions.set(session.id, session)
    for (const stored of nodes) this.add(stored)
  }

  snapshot(): Snapshot {
    const nodes = Array.from(this.nodes.values(), ({ stored }) => stored)
    return { zxid: this.lastZxid, history: this.history, nodes, sessions: [...this.sessions.values()] }
  }

  read({ op, path }: Read): Response {
    const node = this.nodes.get(path)
    if (node === undefined) return isValidPath(path) ? NONODE : { code: 'BADARGUMENTS' }
    const stat = statOf(node)
    if (op === 'getData') return { code: 'OK', stat, data: node.stored.data }
    return op === 'exists' ? { code: 'OK', stat } : { code: 'OK', stat, children: [...node.children].sort() }
  }

  /** Returns the response for the client that asked for the transaction. */
  apply(txn: Txn, notify: Notify | undefined): Response {
    const { body, sessionId } = txn
    this.lastZxid = txn.zxid
    this.history = extendHistory(this.history, txn)
    if (body.type === 'error') return refusal(body.code, body.results)
    if (body.type === 'createSession') {
      this.sessions.set(sessionId, { id: sessionId, timeoutMs: body.timeoutMs, host: body.host })
      return OK
    }
    const results = body.changes.map(change => this.change(change, txn, notify))
    if (body.type !== 'closeSession') return body.type === 'multi' ? { code: 'OK', results } : results[0]!
    this.sessions.delete(sessionId)
    return OK
  }

  /** A change fits unless this server has lost or gained a write. ZooKeeper skips one that does not, and goes on. */
  private change(change: Change, { zxid, time }: Txn, notify: Notify | undefined): Response {
    if (change.op === 'check') return OK
    const { path } = change
    const node = this.nodes.get(path)
    if (change.op === 'setData') {
      if (node === undefined) return NONODE
      node.stored = { ...node.stored, data: change.data, version: change.version, mzxid: zxid, mtime: time }
      notify?.('data-changed', path)
      return { code: 'OK', stat: statOf(node) }
    }
    const parent = this.nodes.get(parentOf(path))
    if (parent === undefined) return NONODE
    if (change.op === 'create') {
      if (node !== undefined) return { code: 'NODEEXISTS' }
      const { data, ephemeralOwner } = change
      const times = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: time, mtime: time }
      const created = this.add({ ...ROOT, path, data, ...times, ephemeralOwner })
      parent.stored = { ...parent.stored, creations: change.parentCreations, pzxid: zxid }
      notify?.('created', path)
      notify?.('children-changed', parent.stored.path)
      return { code: 'OK', path, stat: statOf(created) }
    }
    if (node === undefined) return NONODE
    this.nodes.delete(path)
    parent.children.delete(nameOf(path))
    parent.stored = { ...parent.stored, pzxid: zxid }
    notify?.('deleted', path)
    notify?.('children-changed', parent.stored.path)
    return OK
  }

  private add(stored: StoredNode): DataNode {
    const node: DataNode = { stored, children: new Set() }
    this.nodes.set(stored.path, node)
    if (stored.path !== '/') this.nodes.get(parentOf(stored.path))?.children.add(nameOf(stored.path))
    return node
  }
}

function refusal(code: Code, results: readonly Code[] | undefined): Response {
  return results === undefined ? { code } : { code, results: results.map(one => ({ code: one })) }
}

function statOf({ stored, children }: DataNode): Stat {
  const { czxid, mzxid, pzxid, ctime, mtime, version, creations, ephemeralOwner } = stored
  // Clients see creations and deletions counted together.
  return { czxid, mzxid, pzxid, ctime, mtime, version, cversion: 2 * creations - children.size, ephemeralOwner }
}
