/** Observations of ZooKeeper's servers. A zxid is epoch * 2^32 + counter; a server is named by its node id. */

export type EnsembleObservation =
  /** `leading` and `following` are published when the server begins to serve clients. */
  | {
      readonly kind: 'zk-role'
      readonly role: 'looking' | 'following' | 'leading'
      /** -1 while looking. */
      readonly leader: number
      readonly epoch: number
      readonly lastZxid: number
    }
  /** The leader chose how to bring a follower up to date. */
  | {
      readonly kind: 'zk-sync'
      readonly follower: number
      readonly mode: 'DIFF' | 'TRUNC' | 'SNAP'
      readonly followerZxid: number
      readonly leaderZxid: number
    }
  /** The leader committed a write. `paths` are the znodes that it changes. */
  | {
      readonly kind: 'zk-committed'
      readonly zxid: number
      readonly sessionId: number
      readonly operation: 'create' | 'delete' | 'setData' | 'multi' | 'createSession' | 'closeSession' | 'error'
      readonly paths: readonly string[]
    }
  /** The leader has not heard of a session for its timeout. `host` is the client's, if known. */
  | { readonly kind: 'zk-session-expired'; readonly sessionId: number; readonly host: string }
