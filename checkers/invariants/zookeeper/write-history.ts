/**
 * The writes of a ZooKeeper ensemble, and the znodes that the committed ones make. Each proposal follows the last write
 * in its leader's history, so all proposals form a tree, and the committed writes are one path in it. A new leader
 * commits its whole history; if that lacks a committed write, the znodes step back to what the leader has.
 */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'

type Change = ObservationOf<'zk-proposed'>['changes'][number]

export interface ObservedWrite {
  readonly zxid: number
  readonly sessionId: number
  readonly changes: readonly Change[]
  /** The leader's hash of this write and of all before it. */
  readonly history: number
  readonly previous: ObservedWrite | undefined
  /** When it was proposed, and by which leader. */
  readonly time: number
  readonly host: string
}

export interface Znode {
  readonly data: string | null
  readonly version: number
  readonly created: ObservedWrite
  readonly modified: ObservedWrite
}

export type Znodes = ReadonlyMap<string, Znode>

const EPOCH_UNIT = 2 ** 32
const NOTHING: readonly never[] = []

const epochOf = (zxid: number): number => Math.floor(zxid / EPOCH_UNIT)

/** As in ZooKeeper's logs. */
export const zxidText = (zxid: number): string => `0x${zxid.toString(16)}`

export class WriteHistory {
  /** Set while an event is handled: committed writes that the current leader lacks, oldest first. */
  lost: readonly ObservedWrite[] = NOTHING
  /** Set while a proposal is handled: an earlier write with its zxid. */
  reused: ObservedWrite | undefined = undefined
  private readonly tree = new Map<string, Znode>()
  private readonly writes = new Map<number, ObservedWrite>()
  /** By leader: the last write of its history. */
  private readonly tips = new Map<string, ObservedWrite | undefined>()
  private committed: ObservedWrite | undefined = undefined
  private epoch = -1
  private readonly onChange: (path: string, znode: Znode | undefined) => void

  /** `onChange` gets every committed change of a znode, in order, and every step back. */
  constructor(onChange: (path: string, znode: Znode | undefined) => void = () => {}) {
    this.onChange = onChange
  }

  get znodes(): Znodes {
    return this.tree
  }

  writeAt(zxid: number): ObservedWrite | undefined {
    return this.writes.get(zxid)
  }

  /** The znodes of a server that has applied the history up to this write. */
  znodesAt(zxid: number): Znodes {
    const write = this.writes.get(zxid)
    return write === this.committed ? this.tree : replay(write)
  }

  observe(event: Observation, host: string, time: number): void {
    this.lost = NOTHING
    this.reused = undefined
    if (event.kind === 'zk-proposed') {
      const { zxid, sessionId, changes, history } = event
      const write = { zxid, sessionId, changes, history, previous: this.tips.get(host), time, host }
      this.reused = this.writes.get(zxid)
      this.writes.set(zxid, write)
      this.tips.set(host, write)
    } else if (event.kind === 'zk-committed') this.commit(event.zxid)
    else if (event.kind === 'zk-role' && event.role === 'leading') {
      const tip = this.writes.get(event.lastZxid)
      this.tips.set(host, tip)
      // A leader that was paused may begin to serve after its successor.
      if (event.epoch < this.epoch) return
      this.epoch = event.epoch
      this.moveTo(tip)
    }
  }

  private commit(zxid: number): void {
    const write = this.writes.get(zxid)
    if (epochOf(zxid) >= this.epoch) this.moveTo(write)
    // A deposed leader may get its acknowledgements late. Its successor must have the write.
    else this.lost = branches(write, this.committed)[0]
  }

  private moveTo(tip: ObservedWrite | undefined): void {
    const [lost, gained] = branches(this.committed, tip)
    this.committed = tip
    if (lost.length === 0) {
      for (const write of gained)
        for (const change of write.changes) this.onChange(change.path, apply(this.tree, change, write))
      return
    }
    this.lost = lost
    const now = replay(tip)
    for (const path of new Set([...this.tree.keys(), ...now.keys()])) {
      const znode = now.get(path)
      if (znode?.modified === this.tree.get(path)?.modified) continue
      if (znode === undefined) this.tree.delete(path)
      else this.tree.set(path, znode)
      this.onChange(path, znode)
    }
  }
}

/** The writes that only one of two histories has, oldest first. */
function branches(
  left: ObservedWrite | undefined,
  right: ObservedWrite | undefined,
): readonly [ObservedWrite[], ObservedWrite[]] {
  const ofLeft: ObservedWrite[] = []
  const ofRight: ObservedWrite[] = []
  while (left !== right) {
    if (left !== undefined && (right === undefined || left.zxid >= right.zxid)) {
      ofLeft.push(left)
      left = left.previous
    } else {
      ofRight.push(right!)
      right = right!.previous
    }
  }
  return [ofLeft.reverse(), ofRight.reverse()]
}

function replay(tip: ObservedWrite | undefined): Map<string, Znode> {
  const tree = new Map<string, Znode>()
  for (const write of branches(tip, undefined)[0]) for (const change of write.changes) apply(tree, change, write)
  return tree
}

function apply(tree: Map<string, Znode>, change: Change, write: ObservedWrite): Znode | undefined {
  if (change.op === 'delete') return void tree.delete(change.path)
  const before = change.op === 'create' ? undefined : tree.get(change.path)
  const version = before === undefined ? 0 : before.version + 1
  const znode = { data: change.data ?? null, version, created: before?.created ?? write, modified: write }
  tree.set(change.path, znode)
  return znode
}

/** `the write 0x100000007 (setData /controller_epoch)` */
export function describeWrite({ zxid, changes }: ObservedWrite): string {
  const [first] = changes
  const more = changes.length > 1 ? `, and ${changes.length - 1} more` : ''
  return `the write ${zxidText(zxid)}${first === undefined ? '' : ` (${first.op} ${first.path}${more})`}`
}
