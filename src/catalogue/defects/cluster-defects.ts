/** Defects of brokers and controllers: replication, Raft, logs and metadata. Fields: see `defect-details.ts`. */
import type { DefectDetailsById } from './defect-details.ts'

export const CLUSTER_DEFECTS = {
  'KAFKA-7128': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.0.1',
    mechanism:
      'A follower joins the ISR when it reaches the high watermark, even if its log ends below the start offset of ' +
      'the leader epoch. The controller may then elect a replica that lacks committed records.',
  },
  'KIP-101': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '0.11.0',
    mechanism:
      'A replica that becomes a follower truncates its log to its own high watermark. This lags one fetch behind ' +
      'the leader, so the replica discards committed records.',
  },
  'KIP-279': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.0.0',
    mechanism:
      'To find where two logs diverge, the leader compares only end offsets, not epochs. A follower may keep ' +
      'records at its end that the leader never had.',
  },
  'KIP-497': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.7.0',
    mechanism:
      'The leader computes the high watermark from an ISR that the controller has not confirmed, instead of the ' +
      'largest possible ISR. Records are committed that an electable replica lacks.',
  },
  'KAFKA-12619': {
    only: 'kraft',
    area: 'raft',
    depth: 5,
    oracle: 'S',
    fixedIn: '2.8.0',
    mechanism:
      'A raft leader commits records of older epochs before a majority has its own LeaderChange record. Committed ' +
      'metadata can then be overwritten.',
  },
  'KAFKA-7164': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.0.1',
    mechanism:
      'A follower does not restart its fetcher if the leader stays the same in a new epoch, so it does not truncate ' +
      'its log.',
  },
  'KAFKA-7415': {
    area: 'replication',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.0.1',
    mechanism:
      'A new leader does not record the start offset of its epoch. Followers get no response or a wrong one when ' +
      'they ask where their logs diverge.',
  },
  'KAFKA-15489': {
    only: 'kraft',
    area: 'raft',
    depth: 2,
    oracle: 'L',
    fixedIn: '3.7.0',
    mechanism:
      'A quorum leader never resigns, even if a majority no longer fetches from it. Brokers on the same side of a ' +
      'network partition use outdated metadata until the partition ends.',
  },
  'KAFKA-18345': {
    only: 'kraft',
    area: 'raft',
    depth: 2,
    oracle: 'L',
    fixedIn: '4.1.0',
    mechanism:
      'The delay before the next election is not random. Candidates that start an election at the same time do so ' +
      'again every time, and split the votes for ever.',
  },
  'KAFKA-14238': {
    only: 'kraft',
    area: 'raft',
    depth: 3,
    oracle: 'W',
    fixedIn: '3.3.0',
    mechanism:
      'Retention by age removes segments of the metadata log that no snapshot covers. A server then cannot restart, ' +
      'and a server that lags behind cannot catch up.',
  },
  'KAFKA-15312': {
    only: 'kraft',
    area: 'raft',
    depth: 3,
    oracle: 'W',
    fixedIn: '3.5.2',
    mechanism:
      'A metadata snapshot gets its final name before its content is on disk. After a power failure, the snapshot ' +
      'is incomplete and the log that it replaces is already deleted.',
  },
  'KIP-903': {
    only: 'kraft',
    area: 'replication',
    depth: 5,
    oracle: 'S',
    fixedIn: '3.5.0',
    mechanism:
      'A fetch request does not contain the broker epoch of the follower. A replica that has lost its disk ' +
      'therefore joins the ISR because of records that it had before.',
  },
  'KIP-966': {
    only: 'kraft',
    area: 'controller',
    depth: 5,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      'A replica remains eligible as leader after an unclean shutdown, although it may have lost records that it ' +
      'had acknowledged.',
  },
  'KIP-841': {
    only: 'kraft',
    area: 'replication',
    depth: 3,
    oracle: 'L',
    fixedIn: '3.3.0',
    mechanism:
      'A leader adds a broker to the ISR that is fenced or shutting down. Records are then not committed until that ' +
      'broker has them.',
  },
  'KAFKA-16540': {
    only: 'kraft',
    area: 'controller',
    depth: 4,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      'The controller keeps the eligible leader replicas when min.insync.replicas changes. It may then elect a ' +
      'replica that lacks records that the smaller ISR has committed since.',
  },
  'KAFKA-19522': {
    only: 'kraft',
    area: 'controller',
    depth: 3,
    oracle: 'L',
    fixedIn: '4.1.0',
    mechanism:
      'The controller elects the last known leader although it is still fenced. The partition then has a leader ' +
      'that is not running.',
  },
  'KIP-380': {
    only: 'kraft',
    area: 'controller',
    depth: 3,
    oracle: 'L',
    fixedIn: '2.2.0',
    mechanism:
      'The controller identifies a broker only by its id, not by its epoch. A delayed heartbeat of the previous ' +
      'process with a request to shut down is applied to the current process, which then never leads or joins an ' +
      'ISR until it restarts.',
  },
  'KIP-320': {
    area: 'replication',
    depth: 5,
    oracle: 'S',
    fixedIn: '2.1.0',
    mechanism:
      'A follower checks for a divergence only once per leader epoch, and its fetches do not contain the epoch. An ' +
      'old leader can therefore send it records that the leader of this epoch never had.',
  },
  'KIP-320-first-try': {
    area: 'replication',
    depth: 5,
    oracle: 'S',
    fixedIn: '',
    isMutation: true,
    mechanism:
      'Every fetch is checked for a divergence, but contains no leader epoch. A leader therefore counts followers ' +
      'that do not know its epoch yet and may later truncate records that it has committed.',
  },
  'KAFKA-15221': {
    only: 'kraft',
    area: 'replication',
    depth: 5,
    oracle: 'S',
    fixedIn: '3.7.0',
    mechanism:
      'To decide whether a follower has caught up, a leader uses its old state, but checks the broker epoch against ' +
      'the new state. A follower that has restarted with an empty log in between joins the ISR.',
  },
  'KAFKA-13790': {
    only: 'kraft',
    area: 'replication',
    depth: 3,
    oracle: 'W',
    fixedIn: '3.3.0',
    mechanism:
      'Every change of a partition counts as a new leader epoch: the epoch starts at the end of the log, followers ' +
      'start again, and replicas join the ISR later.',
  },
  'KAFKA-14296': {
    only: 'kraft',
    area: 'replication',
    depth: 2,
    oracle: 'W',
    fixedIn: '3.3.2',
    mechanism:
      'A broker that is shutting down ignores metadata, so it continues to lead partitions that already have ' +
      'another leader.',
  },
  'KAFKA-10706': {
    area: 'replication',
    depth: 4,
    oracle: 'L',
    fixedIn: '2.6.1',
    mechanism:
      'After a truncation to the end of the log, the epoch cache still contains epochs without records. The ' +
      'follower sends such an epoch to the leader, which does not know it. The follower has to truncate again, and ' +
      'never makes progress.',
  },
  'Redpanda-5090': {
    area: 'replication',
    depth: 3,
    oracle: 'S',
    fixedIn: '2022',
    mechanism:
      'A new leader returns an end offset before it knows which records of earlier leaders are committed, so the ' +
      'end of a partition goes back.',
  },
  'KAFKA-15345': {
    only: 'kraft',
    area: 'raft',
    depth: 3,
    oracle: 'W',
    fixedIn: '3.6.0',
    mechanism:
      'A controller becomes active before it has read the log up to its own epoch, and makes decisions with ' +
      'incomplete metadata.',
  },
  'KAFKA-5634': {
    area: 'log',
    depth: 2,
    oracle: 'W',
    fixedIn: '0.11.0.1',
    mechanism:
      'Retention removes segments above the high watermark, so the log starts after the last committed record.',
  },
  'KAFKA-10471': {
    area: 'log',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.8.0',
    mechanism:
      'A broker deletes the clean-shutdown file after it has loaded the logs instead of before, and does not flush ' +
      'the deletion. After a power failure, it treats a log with an incomplete end as complete.',
  },
  'reads-beyond-high-watermark': {
    area: 'replication',
    depth: 1,
    oracle: 'S',
    fixedIn: '',
    isMutation: true,
    mechanism:
      'Brokers serve consumers up to the end of the log instead of the high watermark, so consumers read records ' +
      'that a new leader may lack.',
  },
  'KAFKA-13727': {
    area: 'log',
    depth: 3,
    oracle: 'S',
    fixedIn: '2.8.2',
    mechanism:
      'The cleaner looks up aborted transactions only as far as its key map reaches. In the rest of the segment, it ' +
      'treats their markers as markers without records and removes them first, so aborted records become committed.',
  },
  'KAFKA-8335': {
    area: 'log',
    depth: 2,
    oracle: 'W',
    fixedIn: '2.2.1',
    mechanism:
      'The cleaner recognises the last batch of a producer by its sequence number instead of its offset. Every ' +
      'marker and every batch that ends with the same sequence number remains for ever, as an empty batch.',
  },
  'KAFKA-14055': {
    area: 'log',
    depth: 3,
    oracle: 'S',
    fixedIn: '3.0.2',
    mechanism:
      'The cleaner treats the key of a transaction marker, four bytes, like the key of a record. A later record ' +
      'with the same key removes the marker. A broker that reads the log again then has a transaction that never ' +
      'ends, or that continues into the next transaction of its producer.',
  },
  'KAFKA-16530': {
    only: 'kraft',
    area: 'raft',
    depth: 2,
    oracle: 'W',
    fixedIn: '3.8.0',
    mechanism:
      'A quorum leader that has been removed from the voters still counts itself for the high watermark, so it ' +
      'commits records that no majority of the voters has. It was fixed before a release could change its voters.',
  },
  'KAFKA-6975': {
    area: 'replication',
    depth: 3,
    oracle: 'L',
    fixedIn: '1.0.2',
    mechanism:
      'DeleteRecords can move the log start offset into the middle of a batch. A replica that begins at this offset ' +
      'refuses the batch, because it starts below the end of its own log. The replica never catches up.',
  },
} as const satisfies DefectDetailsById
