/**
 * Buggify sites that act only now and then, between the first fault of a trial and the end of its faults. Each action
 * is a random choice (src/simulator/kernel/forced-choices.ts), so shrinking removes the needless ones and the story
 * shows the rest.
 *
 * A site may do only what real Kafka can do on a slow or faulty machine, or with other settings. The waits of requests
 * may end early. Sessions, elections, ISR lag and transactions never time out early, because guarantees depend on their
 * length.
 */
interface IntermittentSiteDetails {
  readonly describes: string
  /** Describes one action, after the name of its host. `amount` is a number of milliseconds. */
  action(amount: number, subject: string): string
}

export const INTERMITTENT_SITES = {
  'request-timeout': {
    describes: 'a client or server gives up a request early, and closes its connection',
    action: (ms, api) => `waits at most ${ms} ms for a response to ${api}`,
  },
  'replication-timeout': {
    describes: 'a leader stops waiting for its followers early, in Produce, WriteTxnMarkers or DeleteRecords',
    action: (ms, api) => `waits at most ${ms} ms for its followers before it responds to ${api}`,
  },
  'coordinator-write-timeout': {
    describes: 'a write of a coordinator times out early, although it may still be committed',
    action: (ms, topic) => `waits at most ${ms} ms for the commit of a write to ${topic}`,
  },
  'voter-change-timeout': {
    describes: 'the quorum leader gives up a change of voters early, although it may still be committed',
    action: (ms, api) => `waits at most ${ms} ms before it fails ${api}`,
  },
  'controller-retries': {
    describes: 'a broker stops retrying a request to the controller early, unless Kafka retries it for ever',
    action: (ms, api) => `tries for at most ${ms} ms to send ${api} to the controller`,
  },
  'share-state-retries': {
    describes: 'after a failed request to the share coordinator, all retries of a broker fail too',
    action: (_, api) => `loses its retries of ${api} in the network`,
  },
  'delivery-timeout': {
    describes: 'the batches of a producer expire early, while one of them is in flight or waits for a retry',
    action: ms => `expires its batches that are at least ${ms} ms old`,
  },
  'call-timeout': {
    describes: 'a blocking call of a client, such as commitTransaction or commitSync, times out early',
    action: (ms, call) => `waits at most ${ms} ms in ${call}`,
  },
  'full-buffer': {
    describes: 'a producer refuses a record that needs a new batch, as if other batches had filled its buffer',
    action: (_, topic) => `refuses a record for ${topic}, because its buffer is full`,
  },
  'stuck-client': {
    describes: 'the thread of a producer or consumer is stuck between a response and its next request',
    action: (ms, api) => `is stuck for ${ms} ms before it handles a response to ${api}`,
  },
  'slow-rebalance': {
    describes: 'a member is stuck in its rebalance listener, or without heartbeats before SyncGroup',
    action: (ms, step) => `delays ${step} by ${ms} ms`,
  },
  'late-message': {
    describes: 'a message is late; unlike random delays, this mostly hits rare APIs, such as election requests',
    action: (ms, message) => `sends ${message}, which is ${ms} ms late`,
  },
  'corrupt-fetch': {
    describes: 'the network damages fetched records, so that a follower or consumer finds a wrong checksum',
    action: (_, topic) => `receives a damaged batch of ${topic}`,
  },
  'slow-replica-move': {
    describes: 'the copy of a replica to another log directory is throttled, so that the log changes meanwhile',
    action: (ms, topic) => `pauses its copy of ${topic} to another log directory for ${ms} ms`,
  },
  'early-roll': {
    describes: 'a replica starts a new segment early, as with segment.jitter.ms, so that replicas differ in segments',
    action: (_, topic) => `starts a new segment of ${topic} early, unless its active segment is empty`,
  },
  'slow-flush': {
    describes: 'the background flush of a finished segment is late, so that a crash or a truncation may come first',
    action: (ms, topic) => `delays the flush of a finished segment of ${topic} by ${ms} ms`,
  },
  'controller-exception': {
    describes: 'an operation of the controller throws, so that it returns UNKNOWN_SERVER_ERROR and resigns',
    action: (_, api) => `throws an exception while it handles ${api}`,
  },
} as const satisfies Readonly<Record<string, IntermittentSiteDetails>>

export type IntermittentSite = keyof typeof INTERMITTENT_SITES
export const INTERMITTENT_SITE_IDS = Object.keys(INTERMITTENT_SITES) as readonly IntermittentSite[]
export const isIntermittentSite = (id: string): id is IntermittentSite => Object.hasOwn(INTERMITTENT_SITES, id)
