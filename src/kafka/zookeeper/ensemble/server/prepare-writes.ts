/**
 * The leader checks each write against its tree and the changes that are proposed but not yet applied, and turns it
 * into a transaction (PrepRequestProcessor).
 */
import type { WriteRequest } from '../../../protocol/zookeeper/messages.ts'
import { ANY_VERSION, type Check, type Code, type Write } from '../../../protocol/zookeeper/operations.ts'
import type { Change, TxnBody } from '../../../protocol/zookeeper/transactions.ts'
import { type DataTree, isValidPath, parentOf } from './data-tree.ts'

/** What decides about writes to a znode. */
interface NodeState {
  readonly version: number
  readonly creations: number
  readonly childCount: number
  readonly ephemeralOwner: number
}

/** By path; null: deleted. */
type Staged = Map<string, NodeState | null>

export function refuse(request: WriteRequest, code: Code, culprit = 0): TxnBody {
  if (request.op !== 'multi') return { type: 'error', code }
  const results = request.operations.map((_, at) =>
    at < culprit ? 'OK' : at === culprit ? code : 'RUNTIMEINCONSISTENCY',
  )
  return { type: 'error', code, results }
}

export class OutstandingChanges {
  private readonly tree: DataTree
  private readonly outstanding = new Map<string, { readonly zxid: number; readonly node: NodeState | null }>()

  constructor(tree: DataTree) {
    this.tree = tree
  }

  prepare(request: WriteRequest, sessionId: number, zxid: number): TxnBody {
    const staged: Staged = new Map()
    const changes: Change[] = []
    for (const operation of request.op === 'multi' ? request.operations : [request]) {
      const change =
        operation.op === 'create' ? this.create(operation, sessionId, staged) : this.update(operation, staged)
      if (typeof change === 'string') return refuse(request, change, changes.length)
      changes.push(change)
    }
    this.keep(staged, zxid)
    return { type: request.op, changes }
  }

  /** One transaction deletes all ephemeral znodes of the session, also those that are only proposed so far. */
  closeSession(sessionId: number, zxid: number): TxnBody {
    const staged: Staged = new Map()
    const paths = new Set([...this.tree.nodes.keys(), ...this.outstanding.keys()])
    const owned = [...paths].filter(path => this.stateOf(path, staged)?.ephemeralOwner === sessionId)
    const changes = owned.map(path => this.delete(path, staged))
    this.keep(staged, zxid)
    return { type: 'closeSession', changes }
  }

  /** The tree has everything up to this zxid. */
  applied(zxid: number): void {
    for (const [path, change] of this.outstanding) if (change.zxid <= zxid) this.outstanding.delete(path)
  }

  private keep(staged: Staged, zxid: number): void {
    for (const [path, node] of staged) this.outstanding.set(path, { zxid, node })
  }

  private stateOf(path: string, staged: Staged): NodeState | null {
    const own = staged.get(path)
    if (own !== undefined) return own
    const proposed = this.outstanding.get(path)
    if (proposed !== undefined) return proposed.node
    const node = this.tree.nodes.get(path)
    if (node === undefined) return null
    const { version, creations, ephemeralOwner } = node.stored
    return { version, creations, childCount: node.children.size, ephemeralOwner }
  }

  private create(write: Extract<Write, { op: 'create' }>, sessionId: number, staged: Staged): Change | Code {
    const isSequential = write.mode.endsWith('sequential')
    if (!isValidPath(isSequential ? `${write.path}0` : write.path)) return 'BADARGUMENTS'
    const parentPath = parentOf(write.path)
    const parent = this.stateOf(parentPath, staged)
    if (parent === null) return 'NONODE'
    const path = isSequential ? write.path + String(parent.creations).padStart(10, '0') : write.path
    if (this.stateOf(path, staged) !== null) return 'NODEEXISTS'
    if (parent.ephemeralOwner !== 0) return 'NOCHILDRENFOREPHEMERALS'
    const ephemeralOwner = write.mode.startsWith('ephemeral') ? sessionId : 0
    const parentCreations = parent.creations + 1
    staged.set(parentPath, { ...parent, creations: parentCreations, childCount: parent.childCount + 1 })
    staged.set(path, { version: 0, creations: 0, childCount: 0, ephemeralOwner })
    return { op: 'create', path, data: write.data, ephemeralOwner, parentCreations }
  }

  private update(operation: Exclude<Write | Check, { op: 'create' }>, staged: Staged): Change | Code {
    const { path } = operation
    if (!isValidPath(path) || (operation.op === 'delete' && path === '/')) return 'BADARGUMENTS'
    const node = this.stateOf(path, staged)
    if (node === null) return 'NONODE'
    if (operation.version !== ANY_VERSION && operation.version !== node.version) return 'BADVERSION'
    if (operation.op === 'check') return { op: 'check', path }
    if (operation.op === 'delete') return node.childCount > 0 ? 'NOTEMPTY' : this.delete(path, staged)
    const version = node.version + 1
    staged.set(path, { ...node, version })
    return { op: 'setData', path, data: operation.data, version }
  }

  private delete(path: string, staged: Staged): Change {
    const parentPath = parentOf(path)
    const parent = this.stateOf(parentPath, staged)
    if (parent !== null) staged.set(parentPath, { ...parent, childCount: parent.childCount - 1 })
    staged.set(path, null)
    return { op: 'delete', path }
  }
}
