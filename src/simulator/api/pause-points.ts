/**
 * All pause points, with what a thread does there. `Env#pause` takes no other name, and plans draw their stalls from
 * this table. At each point a thread of Kafka holds no lock that the simulation leaves out, so any delay is legal.
 */

/** By what a plan must have for a thread to get there. */
export const POINTS_BY_NEED = {
  always: {
    produce: 'before it appends a produce request',
    'produce-appended': 'between an append and the wait for its replicas',
    'produce-wake-others': 'between a produce request and the requests that wait for its records',
    'producer-sender': 'before it sends the next batches',
    fetch: 'before it reads for a fetch',
    'fetch-read': 'between the read for a follower and the note of its position',
    'fetch-park': 'before it lets a fetch wait for records',
    'fetch-send': 'between the read for a fetch and the write of its records to the socket',
    'fetch-response': 'before it appends what it has fetched from a leader',
    'high-watermark-moved': 'between an advance of the high watermark and the responses that wait for it',
    'isr-expand': 'between its two checks of a follower that has caught up',
    'isr-shrink': 'between its two checks of followers that lag',
    'isr-submit': 'before it sends an ISR change to the controller',
    'metadata-make-leader': 'before it makes a replica the leader',
    'metadata-make-follower': 'before it makes a replica a follower',
    'controller-event': "before the controller's next event",
    'log.load': 'before it loads a log',
    'log.flush': 'before it flushes a rolled segment',
    'log.retention': 'before it applies retention to a log',
  },
  kraft: {
    'metadata-publish': 'before it applies committed metadata',
    'raft-event': 'before the next event of the metadata quorum',
  },
  snapshots: {
    'raft-snapshot': 'between two batches of a metadata snapshot',
    'snapshot-generator': 'before it writes a metadata snapshot',
  },
  transactions: {
    'init-producer-id': 'before it initializes a transactional id',
    'producer-fenced': 'between the fence of a producer and the abort of its transaction',
    'add-partitions': 'before it adds partitions to a transaction',
    'add-partitions-send': 'before it asks the coordinator to verify or add a partition',
    verified: 'between the verification of a transaction and the append',
    'end-transaction': 'before it ends a transaction',
    'transaction-acknowledged': 'between the commit of a change to a transaction and its effect',
    'transaction-timed-out': 'before it aborts a transaction that has timed out',
    'send-markers': 'before it sends transaction markers',
    'write-marker': 'before it writes a transaction marker',
    'markers-written': 'between the write of transaction markers and the wait for their replicas',
    'markers-answered': 'before it handles a response to transaction markers',
    'markers-counted': 'between a response to transaction markers and the check whether it was the last',
    'complete-transaction': 'before it writes that a transaction is complete',
    'fetch-stable-offset': 'while it determines the last stable offset for a fetch',
  },
  transactionalOffsets: {
    'add-offsets': 'before it adds a group to a transaction',
    'apply-marker': 'between the write of a transaction marker and its effect on committed offsets',
  },
  expiringIds: {
    'transactional-ids-expired': 'between the commit of tombstones for transactional ids and their removal',
  },
  coordinators: {
    'coordinator-load': 'while it loads the state of a coordinator',
  },
  groups: {
    'coordinator-event': 'before the next event of a coordinator',
  },
  members: {
    'consumer-heartbeat': 'after it has sent a heartbeat',
  },
  shares: {
    'share-fetch': 'before it handles the acknowledgements of a share fetch',
    'share-fetch-read': 'before it reads for a share fetch',
    'share-acknowledge': 'before it handles acknowledgements',
    'share-persister': 'before it sends the state of a share-partition to its coordinator',
  },
  compaction: {
    'cleaner.map': 'before it reads a segment for the key map of the cleaner',
    'cleaner.segment': 'before it cleans a segment',
    'cleaner.batch': 'between two batches of a segment that it cleans',
    'cleaner.retention': 'before it applies retention to a compacted log',
  },
  deletions: {
    'delete-records': 'before it deletes records',
    'delete-records-park': 'between the deletion of records and the wait for the followers',
  },
  moves: {
    'alter-log-dirs': 'before it begins to move a replica to another log directory',
  },
  zookeeper: {
    'control-request': 'between the check of the broker epoch in a request of the controller and its handling',
    'broker-registration': 'between its registration in ZooKeeper and the use of its new epoch',
    'controller-write': 'before the controller writes to ZooKeeper',
    'controller-written': "between the controller's write to ZooKeeper and its requests",
    'zk-log': "before it writes ZooKeeper's transaction log",
    'zk-sync-sent': 'between the DIFF, TRUNC or SNAP for a follower and NEWLEADER',
    'zk-new-leader': 'before it stores what the new leader has sent',
    'zk-epoch-stored': 'between the write of the new epoch and the acknowledgement of NEWLEADER',
    'znode-update': 'between the read of a znode and the write that a client has asked for',
    'config-notification': 'between the write of a configuration and its notification',
  },
  defects: {
    'fetch-bounds': 'between its two reads of the high watermark',
  },
} as const

export type PointNeed = keyof typeof POINTS_BY_NEED
export type StallPoint = { [N in PointNeed]: keyof (typeof POINTS_BY_NEED)[N] }[PointNeed]

export const STALL_POINTS: Readonly<Record<StallPoint, string>> = Object.assign({}, ...Object.values(POINTS_BY_NEED))

export const STALL_POINT_NAMES = Object.keys(STALL_POINTS) as readonly StallPoint[]

export const pointsThatNeed = (need: PointNeed): StallPoint[] => Object.keys(POINTS_BY_NEED[need]) as StallPoint[]

/** Points at which only faults delay a thread. Interleaving skips them, so that earlier plans keep their timing. */
export const ONLY_FOR_STALLS: ReadonlySet<string> = new Set<StallPoint>(['fetch-stable-offset', 'fetch-send'])
