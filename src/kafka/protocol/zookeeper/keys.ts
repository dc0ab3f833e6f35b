/** Private API keys of ZooKeeper's frames, between those of Kafka and `CHUNK`. Plans store them: never renumber. */

export const ZkKey = {
  // between a client and its server
  ZkConnect: 100,
  ZkPing: 101,
  ZkRead: 102,
  ZkWrite: 103,
  ZkSetWatches: 104,
  ZkCloseSession: 105,
  /** A request of the server, without a response. */
  ZkWatchEvent: 106,
  // between servers; only ZabPing and ZabRevalidate have responses
  ZabVote: 107,
  ZabFollowerInfo: 108,
  ZabLeaderInfo: 109,
  ZabAckEpoch: 110,
  /** DIFF, TRUNC or SNAP. */
  ZabSync: 111,
  ZabNewLeader: 112,
  ZabAckNewLeader: 113,
  ZabUpToDate: 114,
  /** A follower forwards the write of a client. */
  ZabRequest: 115,
  ZabProposal: 116,
  ZabAck: 117,
  ZabCommit: 118,
  ZabPing: 119,
  ZabRevalidate: 120,
} as const
export type ZkKeyName = keyof typeof ZkKey
export type ZkKey = (typeof ZkKey)[ZkKeyName]

const NAMES = Object.keys(ZkKey)

export function isZkKey(key: number): key is ZkKey {
  return key >= ZkKey.ZkConnect && key <= ZkKey.ZabRevalidate
}

export function zkKeyName(key: ZkKey): string {
  return NAMES[key - ZkKey.ZkConnect]!
}
