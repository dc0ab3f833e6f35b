/** The rows of `trial guarantees --metadata zookeeper`: those of KRaft, as far as Kafka 3.9 has them, and one more. */
import type { GuaranteeRow } from './guarantee-row.ts'
import { GUARANTEE_ROWS, LOSING_ROWS } from './guarantee-rows.ts'

/** By id of a row. */
const DIFFERENCES: Readonly<Record<string, Partial<GuaranteeRow>>> = {
  'acks-all-min-2': {
    claim:
      'Replication with acks=all keeps every acknowledged record through process crashes, pauses, partitions and ' +
      'expired sessions. With a power failure or a replaced disk, known issues of Kafka 3.9 can lose one.',
    faces: [...LOSING_ROWS, 'last-replica-standing'],
  },
  'share-group': { lacks: 'Kafka 3.9 has no share groups' },
  'exactly-once-tv2': { lacks: 'Kafka 3.9 has only transaction.version=1' },
}

const LAST_REPLICA_STANDING: GuaranteeRow = {
  id: 'last-replica-standing',
  question: 'durable',
  label: 'min.insync.replicas=2, one power failure',
  configuration: 'acks=all, min.insync.replicas=2, RF 3, one broker loses power',
  profile: 'acks-all-min-2',
  beyondBudget: false,
  claim:
    'One power failure of the last ISR member loses records that several replicas have acknowledged, which KRaft ' +
    'with eligible leader replicas (KIP-966) prevents.',
  witnesses: ['lost-write', 'unseen'],
  knownIssue: 'last-replica-standing',
  search: { small: 'last-replica-loses-power', operations: 3 },
  marks: ['lossy-crash-bytes-dropped'],
  expected: 'loss of acknowledged data by one lossy crash witnessed',
}

export const ZOOKEEPER_ROWS: readonly GuaranteeRow[] = GUARANTEE_ROWS.flatMap(row =>
  row.id === 'acks-all-min-2' ? [row, LAST_REPLICA_STANDING] : [row],
).map(row => ({ ...row, ...DIFFERENCES[row.id], metadata: 'zookeeper' }))
