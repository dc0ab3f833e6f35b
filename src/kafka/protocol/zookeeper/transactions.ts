/** What ZooKeeper's servers replicate and store: transactions, numbered by zxids, and snapshots. */
import { mix } from '../../../base/random.ts'
import type { Millis } from '../../../base/time.ts'
import { hashValue } from './json-value.ts'
import type { Code } from './operations.ts'

const EPOCH_UNIT = 2 ** 32

export const firstZxidOf = (epoch: number): number => epoch * EPOCH_UNIT + 1

export const epochOf = (zxid: number): number => Math.floor(zxid / EPOCH_UNIT)

/** As ZooKeeper logs it: `0x200000007` is the seventh write of epoch 2. */
export const zxidText = (zxid: number): string => `0x${zxid.toString(16)}`

/** An operation that the leader has accepted, with everything resolved: sequence numbers and new versions. */
export type Change =
  | {
      readonly op: 'create'
      readonly path: string
      readonly data: string | null
      readonly ephemeralOwner: number
      /** Children ever created under the parent, with this one. */
      readonly parentCreations: number
    }
  | { readonly op: 'setData'; readonly path: string; readonly data: string | null; readonly version: number }
  | { readonly op: 'delete'; readonly path: string }
  | { readonly op: 'check'; readonly path: string }

export type TxnBody =
  | { readonly type: 'create' | 'setData' | 'delete' | 'multi' | 'closeSession'; readonly changes: readonly Change[] }
  | { readonly type: 'createSession'; readonly timeoutMs: Millis; readonly host: string }
  /** A refused write takes a zxid too. `results`: the code of each operation of a multi. */
  | { readonly type: 'error'; readonly code: Code; readonly results?: readonly Code[] }

export interface Txn {
  readonly zxid: number
  readonly sessionId: number
  /** The client's number of the request; 0 for what the leader does by itself. */
  readonly xid: number
  readonly time: Millis
  readonly body: TxnBody
}

export interface StoredNode {
  readonly path: string
  readonly data: string | null
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly ctime: Millis
  readonly mtime: Millis
  readonly version: number
  /** Children ever created, which is the next sequence number. */
  readonly creations: number
  readonly ephemeralOwner: number
}

export interface StoredSession {
  readonly id: number
  readonly timeoutMs: Millis
  /** The client's host, only for observations. */
  readonly host: string
}

export interface Snapshot {
  readonly zxid: number
  /** Hash of all transactions that led to this state. */
  readonly history: number
  /** Parents come before their children. */
  readonly nodes: readonly StoredNode[]
  readonly sessions: readonly StoredSession[]
}

export function changesOf({ body }: Txn): Exclude<Change, { op: 'check' }>[] {
  return 'changes' in body ? body.changes.filter(change => change.op !== 'check') : []
}

export const changedPaths = (txn: Txn): string[] => changesOf(txn).map(({ path }) => path)

/** The hash of a history that goes on with this transaction. */
export const extendHistory = (history: number, txn: Txn): number => mix(history, hashValue(txn))
