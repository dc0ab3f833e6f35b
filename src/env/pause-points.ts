/**
 * The pause points (`Env#pause`) at which a fault may stall a thread for long, with what the thread does there. At each
 * of them a thread of Kafka holds no lock that the simulation leaves out, so any delay is legal.
 */
const KRAFT_POINTS = {
  produce: 'before it appends a produce request',
  'produce-appended': 'between an append and the wait for its replicas',
  verified: 'between the verification of a transaction and the append',
  fetch: 'before it reads for a fetch',
  'fetch-stable-offset': 'while it determines the last stable offset for a fetch',
  'fetch-read': 'between the read for a follower and the note of its position',
  'fetch-park': 'before it lets a fetch wait for records',
  'fetch-send': 'between the read for a fetch and the write of its records to the socket',
  'fetch-response': 'before it appends what it has fetched from a leader',
  'high-watermark-moved': 'between an advance of the high watermark and the responses that wait for it',
  'isr-expand': 'between its two checks of a follower that has caught up',
  'isr-shrink': 'between its two checks of followers that lag',
  'isr-submit': 'before it sends an ISR change to the controller',
  'metadata-publish': 'before it applies committed metadata',
  'log.load': 'before it loads a log',
  'log.flush': 'before it flushes a rolled segment',
  'write-marker': 'before it writes a transaction marker',
  'markers-written': 'between the write of transaction markers and the wait for their replicas',
  'apply-marker': 'between the write of a transaction marker and its effect on committed offsets',
  'send-markers': 'before it sends transaction markers',
  'markers-counted': 'between a response to transaction markers and the check whether it was the last',
  'complete-transaction': 'before it writes that a transaction is complete',
  'coordinator-event': 'before the next event of a coordinator',
  'coordinator-load': 'while it loads the state of a coordinator',
} as const

/** Only threads of a cluster in ZooKeeper mode reach these. */
const ZOOKEEPER_POINTS = {
  'control-request': 'between the check of the broker epoch in a request of the controller and its handling',
  'broker-registration': 'between its registration in ZooKeeper and the use of its new epoch',
  'controller-event': "before the controller's next event",
  'controller-write': 'before the controller writes to ZooKeeper',
  'controller-written': "between the controller's write to ZooKeeper and its requests",
  'zk-log': "before it writes ZooKeeper's transaction log",
  'zk-sync-sent': 'between the DIFF, TRUNC or SNAP for a follower and NEWLEADER',
  'zk-new-leader': 'before it stores what the new leader has sent',
  'zk-epoch-stored': 'between the write of the new epoch and the acknowledgement of NEWLEADER',
  'znode-update': 'between the read of a znode and the write that a client has asked for',
  'config-notification': 'between the write of a configuration and its notification',
} as const

export const STALL_POINTS = { ...KRAFT_POINTS, ...ZOOKEEPER_POINTS } as const

export type StallPoint = keyof typeof STALL_POINTS

export const STALL_POINT_NAMES = Object.keys(STALL_POINTS) as readonly StallPoint[]

/** Seeds draw from this list, so a new entry changes what they generate. */
export const KRAFT_POINT_NAMES = Object.keys(KRAFT_POINTS) as readonly StallPoint[]

/** Points at which only faults delay a thread. Interleaving skips them, so that earlier plans keep their timing. */
export const ONLY_FOR_STALLS: ReadonlySet<string> = new Set<StallPoint>(['fetch-stable-offset', 'fetch-send'])
