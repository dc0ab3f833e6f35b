/**
 * Defects of producers, consumers, groups and transactions, in the clients and in the coordinators. `DefectDetails`
 * explains the fields, such as `depth` and `oracle`.
 */
import type { DefectDetailsById } from './defect-details.ts'

export const CLIENT_DEFECTS = {
  'KAFKA-5494': {
    area: 'producer',
    depth: 2,
    oracle: 'S',
    fixedIn: '1.0.0',
    mechanism:
      'The leader remembers only one batch of each producer instead of five. A retry of an older batch in flight is ' +
      'therefore rejected or appended again.',
  },
  'KAFKA-9807': {
    area: 'transaction',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.5.0',
    mechanism:
      'The broker reads the high watermark twice: first to decide where the last stable offset is, then for its ' +
      'value. If it moves in between, consumers with read_committed get records of an open transaction.',
  },
  'KAFKA-14034': {
    area: 'producer',
    depth: 4,
    oracle: 'S',
    fixedIn: '',
    mechanism:
      'An idempotent producer treats every OUT_OF_ORDER_SEQUENCE_NUMBER as proof that batches were lost. It raises ' +
      'its epoch and renumbers all batches in flight, even batches that are already in the log, so they are ' +
      'appended twice.',
  },
  'KAFKA-14402': {
    area: 'transaction',
    depth: 3,
    oracle: 'L',
    fixedIn: '3.6.0',
    mechanism:
      'A partition leader accepts every transactional batch with a current epoch. A batch that arrives after the ' +
      'end of its transaction opens a transaction that never ends, or becomes part of the next one.',
  },
  'KAFKA-19954': {
    only: 'kraft',
    area: 'group',
    depth: 3,
    oracle: 'S',
    fixedIn: '4.2.0',
    mechanism:
      'If the start offset of a share-partition is in the middle of a batch, the leader delivers the whole batch. ' +
      'Records that were acknowledged are delivered again, and the start offset goes back.',
  },
  'KAFKA-18575': {
    only: 'kraft',
    area: 'transaction',
    depth: 3,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      "While a leader waits for the marker of a producer's last transaction, it treats a batch of the next " +
      'transaction as part of the last one and does not add its partition. The records belong to no transaction ' +
      'that the coordinator knows.',
  },
  'KAFKA-9144': {
    area: 'transaction',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.4.1',
    mechanism:
      'A marker does not count as activity of its producer. After a transaction has timed out, the state of its ' +
      'producer therefore expires too early, together with the coordinator epoch that fences delayed markers of ' +
      'older coordinators.',
  },
  'KAFKA-6119': {
    area: 'transaction',
    depth: 3,
    oracle: 'S',
    fixedIn: '0.11.0.2',
    mechanism:
      'The coordinator aborts a transaction that has timed out without raising the producer epoch. The producer ' +
      'does not notice, continues and commits: records written after the abort are kept, earlier records are lost ' +
      '(with transaction.version 1).',
  },
  'KAFKA-10080': {
    area: 'transaction',
    depth: 4,
    oracle: 'L',
    fixedIn: '2.6.0',
    mechanism:
      'Two responses of partition leaders each count as the last one, so the coordinator completes the transaction ' +
      'twice. The second completion can hit the next transaction.',
  },
  'KAFKA-18464': {
    only: 'kraft',
    area: 'transaction',
    depth: 2,
    oracle: 'L',
    fixedIn: '4.0.0',
    mechanism:
      'The coordinator compares epochs before it checks whether a transition is in progress. An abort right after a ' +
      'commit, without records in between, therefore fences its own producer (with transaction.version 2).',
  },
  'KAFKA-18660': {
    only: 'kraft',
    area: 'transaction',
    depth: 4,
    oracle: 'L',
    fixedIn: '4.0.0',
    mechanism:
      'When the epochs of a producer id run out, the coordinator does not write the next producer id to the ' +
      'transaction log. If a new coordinator takes over before the markers are written, it completes the ' +
      'transaction with the old id and does not know the new id that the producer uses.',
  },
  'KAFKA-20031': {
    only: 'kraft',
    area: 'transaction',
    depth: 2,
    oracle: 'S',
    fixedIn: '4.3.0',
    mechanism:
      'Blocks of producer ids overlap by one id, and brokers do not notice. Two producers then share an id, and ' +
      'records of one are rejected as duplicates of the other.',
  },
  'KAFKA-9600': {
    area: 'transaction',
    depth: 3,
    oracle: 'S',
    fixedIn: '2.6.0',
    mechanism:
      'The coordinator accepts EndTxn requests with an epoch above the current one, and a new producer instance ' +
      'aborts the transaction of the old instance without raising its epoch. Delayed writes of the old instance are ' +
      'therefore accepted after the marker (with transaction.version 1).',
  },
  'KAFKA-17754': {
    only: 'kraft',
    area: 'transaction',
    depth: 3,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      'The end of a transaction does not raise the producer epoch, so a delayed copy of an EndTxn request can end a ' +
      'later transaction of the same producer.',
  },
  'KAFKA-17507': {
    area: 'group',
    depth: 4,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      'The group coordinator acknowledges a marker in the offsets topic before it has applied the offsets of the ' +
      'transaction. If it applies them late, it also applies the offsets of the next transaction of the same ' +
      'producer, which may still abort.',
  },
  'KAFKA-19242': {
    area: 'consumer',
    depth: 4,
    oracle: 'S',
    fixedIn: '4.0.1',
    mechanism:
      'A commit checks the state of the rebalance twice, and the rebalance may complete in between. The consumer ' +
      'then reports that it was removed from the group although it is still a member. An application that relies on ' +
      'this drops records that no other consumer gets.',
  },
  'KAFKA-18641': {
    area: 'consumer',
    depth: 3,
    oracle: 'S',
    fixedIn: '4.0.0',
    mechanism:
      'Auto-commit includes the records that the current poll is about to return. If the consumer dies before it ' +
      'has processed them, its group never reads them.',
  },
  'KAFKA-7747': {
    area: 'consumer',
    depth: 3,
    oracle: 'S',
    fixedIn: '2.3.0',
    mechanism:
      'A consumer does not check whether the log of a new leader still reaches its position. After a truncation, it ' +
      'continues in different data and misses the records written in between.',
  },
  'KAFKA-10284': {
    area: 'group',
    depth: 3,
    oracle: 'L',
    fixedIn: '2.6.1',
    mechanism:
      'A static member that rejoins a stable group gets a new member id, but no record contains it. The next ' +
      'coordinator knows only the old id and fences the running member.',
  },
  'KIP-447': {
    area: 'group',
    depth: 3,
    oracle: 'S',
    fixedIn: '2.5.0',
    mechanism:
      'The group coordinator accepts the offsets of a transaction from any member and generation. An instance that ' +
      'has lost its partitions can therefore commit inputs that another instance has processed again.',
  },
  'KAFKA-5829': {
    area: 'producer',
    depth: 5,
    oracle: 'S',
    fixedIn: '1.0.0',
    mechanism:
      'Each new producer snapshot deletes the older ones. After a truncation or an unclean start below the newest ' +
      'snapshot, the broker has none to start from and forgets producers whose batches were removed by retention.',
  },
  'KAFKA-9279': {
    area: 'transaction',
    depth: 2,
    oracle: 'S',
    fixedIn: '3.2.0',
    mechanism:
      'When the producer itself refuses a record, for example because it is too large, only the future of that send ' +
      'fails. The transaction can still be committed, without the record.',
  },
} as const satisfies DefectDetailsById
