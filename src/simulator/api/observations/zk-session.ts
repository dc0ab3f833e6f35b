/** Observations of ZooKeeper's clients: sessions, watches and repeated requests. */

export type ZkSessionObservation =
  /** `server` is the host of the connection that was made or lost. */
  | {
      readonly kind: 'zk-session-state'
      readonly state: 'connected' | 'disconnected' | 'expired' | 'closed'
      readonly sessionId: number
      readonly server: string
    }
  | {
      readonly kind: 'zk-watch-fired'
      readonly type: 'created' | 'deleted' | 'data-changed' | 'children-changed'
      readonly path: string
    }
  /** Kafka's client sends a write again after a lost connection; the first attempt may have been executed. */
  | { readonly kind: 'zk-write-repeated'; readonly path: string }
