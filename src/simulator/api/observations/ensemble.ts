/** Observations of ZooKeeper's servers. A zxid is epoch * 2^32 + counter; a server is named by its node id. */

export type EnsembleObservation =
  /** `leading` and `following` are published when the server begins to serve clients. */
  | {
      readonly kind: 'zk-role'
      readonly role: 'looking' | 'following' | 'leading'
      /** -1 while looking. */
      readonly leader: number
      readonly epoch: number
      /** Of the last write that the server has applied. */
      readonly lastZxid: number
    }
  /** A server's tree when it begins to serve clients: the zxid that last changed each znode, by path. */
  | {
      readonly kind: 'zk-tree'
      readonly zxid: number
      readonly mzxids: Readonly<Record<string, number>>
      /** Must equal that of the proposal with this zxid. */
      readonly history: number
    }
  /** A server has built its tree anew: from its disk, after a truncation, or from the leader's snapshot. */
  | { readonly kind: 'zk-state-loaded'; readonly source: 'recovery' | 'TRUNC' | 'SNAP'; readonly lastZxid: number }
  /** ZOOKEEPER-4785: a follower is about to store the new epoch, and has not logged the DIFF up to `zxid`. */
  | { readonly kind: 'zk-epoch-before-log'; readonly epoch: number; readonly zxid: number }
  /** Known issue served-beyond-crc: a file of the server `host` has damage that no checksum covers. */
  | { readonly kind: 'zk-damaged-beyond-checksum'; readonly host: string }
  | { readonly kind: 'zk-new-leader-acked'; readonly epoch: number; readonly mode: 'DIFF' | 'TRUNC' | 'SNAP' }
  /** The leader proposed a write. `history` is a hash of it and of all writes before it. */
  | {
      readonly kind: 'zk-proposed'
      readonly zxid: number
      readonly sessionId: number
      readonly changes: readonly {
        readonly op: 'create' | 'setData' | 'delete'
        readonly path: string
        readonly data?: string | null
      }[]
      readonly history: number
    }
  /** A server's log is durable up to this zxid. */
  | { readonly kind: 'zk-logged'; readonly zxid: number; readonly asLeader: boolean }
  /** The leader chose how to bring a follower up to date. */
  | {
      readonly kind: 'zk-sync'
      readonly follower: number
      readonly mode: 'DIFF' | 'TRUNC' | 'SNAP'
      readonly followerZxid: number
      readonly leaderZxid: number
    }
  /** The leader committed a write, which no server has applied yet. `paths` are the znodes that it changes. */
  | {
      readonly kind: 'zk-committed'
      readonly zxid: number
      readonly sessionId: number
      readonly operation: 'create' | 'delete' | 'setData' | 'multi' | 'createSession' | 'closeSession' | 'error'
      readonly paths: readonly string[]
    }
  /** The leader has not heard of a session for its timeout. `host` is the client's, if known. */
  | { readonly kind: 'zk-session-expired'; readonly sessionId: number; readonly host: string }
