/** The operations of ZooKeeper's clients, with their responses and watch events. */
import type { Millis } from '../../../base/time.ts'

/** Matches every version of a znode. */
export const ANY_VERSION = -1

/** KeeperException.Code. After CONNECTIONLOSS a write may or may not have been executed. */
export type Code =
  | 'OK'
  | 'NONODE'
  | 'NODEEXISTS'
  | 'BADVERSION'
  | 'NOTEMPTY'
  | 'NOCHILDRENFOREPHEMERALS'
  | 'BADARGUMENTS'
  | 'RUNTIMEINCONSISTENCY'
  | 'CONNECTIONLOSS'
  | 'SESSIONEXPIRED'
  | 'SESSIONMOVED'

export interface Stat {
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly ctime: Millis
  readonly mtime: Millis
  readonly version: number
  readonly cversion: number
  /** The session that owns an ephemeral znode; 0 for a persistent one. */
  readonly ephemeralOwner: number
}

export type CreateMode = 'persistent' | 'persistent-sequential' | 'ephemeral' | 'ephemeral-sequential'

/** Data is text, since all of Kafka's znodes hold UTF-8. */
export type Write =
  | { readonly op: 'create'; readonly path: string; readonly data: string | null; readonly mode: CreateMode }
  | { readonly op: 'setData'; readonly path: string; readonly data: string | null; readonly version: number }
  | { readonly op: 'delete'; readonly path: string; readonly version: number }

export interface Check {
  readonly op: 'check'
  readonly path: string
  readonly version: number
}

export interface Read {
  readonly op: 'getData' | 'exists' | 'getChildren'
  readonly path: string
  readonly watch: boolean
}

export type Request = Read | Write | { readonly op: 'multi'; readonly operations: readonly (Write | Check)[] }

/** Fields beside `code` are present where the operation succeeded and has them. */
export interface Response {
  readonly code: Code
  /** create: the path, with its sequence number. */
  readonly path?: string
  /** create, setData and all reads. */
  readonly stat?: Stat
  readonly data?: string | null
  readonly children?: readonly string[]
  /** multi: one for each operation, also if it was refused. `code` is then that of the culprit. */
  readonly results?: readonly Response[]
}

export interface WatchEvent {
  readonly type: 'created' | 'deleted' | 'data-changed' | 'children-changed'
  readonly path: string
}
