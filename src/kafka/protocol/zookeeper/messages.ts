/** The bodies of ZooKeeper's frames. Bodies are JSON values that nobody changes, so the receiver shares them. */
import type { Millis } from '../../../base/time.ts'
import type { Connection, Frame } from '../../../simulator/api/network.ts'
import type { ZkKey, ZkKeyName } from './keys.ts'
import type { Read, Request, Response, WatchEvent } from './operations.ts'
import type { Snapshot, Txn } from './transactions.ts'

export type Nothing = Readonly<Record<string, never>>
export const NOTHING: Nothing = Object.freeze({})

export type WriteRequest = Exclude<Request, Read>

/** What only the leader can decide. */
export interface QuorumRequest {
  readonly sessionId: number
  readonly xid: number
  readonly request:
    | WriteRequest
    | { readonly op: 'createSession'; readonly timeoutMs: Millis; readonly host: string }
    | { readonly op: 'closeSession' }
}

export interface Vote {
  readonly leader: number
  /** The last zxid and the current epoch of that leader. */
  readonly zxid: number
  readonly epoch: number
  readonly round: number
  /** The state of the sender. */
  readonly state: 'looking' | 'following' | 'leading'
}

export type Sync =
  | { readonly mode: 'DIFF'; readonly txns: readonly Txn[] }
  | { readonly mode: 'TRUNC'; readonly zxid: number }
  | { readonly mode: 'SNAP'; readonly snapshot: Snapshot }

/** `zxid`: the newest write that the server has applied. */
export interface Reply {
  readonly zxid: number
  readonly response: Response
}

export interface ZkRequests {
  /** `sessionId` 0 asks for a new session. */
  readonly ZkConnect: { readonly sessionId: number; readonly timeoutMs: Millis; readonly lastZxid: number }
  readonly ZkPing: Nothing
  readonly ZkRead: Read
  readonly ZkWrite: WriteRequest
  readonly ZkSetWatches: {
    readonly lastZxid: number
    readonly data: readonly string[]
    readonly exist: readonly string[]
    readonly children: readonly string[]
  }
  readonly ZkCloseSession: Nothing
  readonly ZkWatchEvent: WatchEvent
  readonly ZabVote: Vote
  readonly ZabFollowerInfo: { readonly id: number; readonly acceptedEpoch: number }
  readonly ZabLeaderInfo: { readonly epoch: number }
  /** `currentEpoch` is -1 if the follower had accepted the new epoch before. */
  readonly ZabAckEpoch: { readonly currentEpoch: number; readonly lastZxid: number; readonly snapshotZxid: number }
  readonly ZabSync: Sync
  readonly ZabNewLeader: { readonly epoch: number }
  readonly ZabAckNewLeader: Nothing
  readonly ZabUpToDate: Nothing
  readonly ZabRequest: QuorumRequest
  readonly ZabProposal: Txn
  /** Everything up to this zxid is on the follower's disk. */
  readonly ZabAck: { readonly zxid: number }
  readonly ZabCommit: { readonly zxid: number }
  readonly ZabPing: Nothing
  readonly ZabRevalidate: { readonly sessionId: number }
}

export interface ZkResponses {
  /** `timeoutMs` 0: the session has expired. */
  readonly ZkConnect: { readonly sessionId: number; readonly timeoutMs: Millis }
  readonly ZkPing: Nothing
  readonly ZkRead: Reply
  readonly ZkWrite: Reply
  readonly ZkSetWatches: Reply
  readonly ZkCloseSession: Reply
  /** The sessions that the follower has heard since its last response. */
  readonly ZabPing: { readonly sessions: readonly number[] }
  readonly ZabRevalidate: { readonly sessionId: number; readonly isValid: boolean }
}

type Bodies = Partial<Record<ZkKeyName, object>>
type ByKey<Table extends Bodies> = { [Name in keyof Table & ZkKeyName as (typeof ZkKey)[Name]]: Table[Name] }
type Frames<Table extends Bodies, IsResponse extends boolean> = {
  [Name in keyof Table & ZkKeyName]: Omit<Frame, 'apiKey' | 'isResponse' | 'body'> & {
    readonly apiKey: (typeof ZkKey)[Name]
    readonly isResponse: IsResponse
    readonly body: Table[Name]
  }
}[keyof Table & ZkKeyName]

export type ZkRequestFrame = Frames<ZkRequests, false>
export type ZkResponseFrame = Frames<ZkResponses, true>
export type ZkFrame = ZkRequestFrame | ZkResponseFrame

export function sendRequest<Key extends keyof ByKey<ZkRequests>>(
  connection: Connection,
  apiKey: Key,
  body: ByKey<ZkRequests>[Key],
  correlationId = 0,
): void {
  connection.send({ apiKey, apiVersion: 0, isResponse: false, correlationId, clientId: null, body })
}

export function sendResponse<Key extends keyof ByKey<ZkResponses>>(
  connection: Connection,
  apiKey: Key,
  body: ByKey<ZkResponses>[Key],
  correlationId = 0,
): void {
  connection.send({ apiKey, apiVersion: 0, isResponse: true, correlationId, clientId: null, body })
}
