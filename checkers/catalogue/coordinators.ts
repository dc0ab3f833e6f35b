/**
 * White-box anomalies in the states of transaction and group coordinators, and of leaders that serve share groups.
 * `white-box.ts` includes this list. An empty `forbiddenBy` means that the anomaly is wrong in every configuration.
 */
import { defineAnomalies } from './anomaly.ts'

const COORDINATOR =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-848%3A+The+Next+Generation+of+the+Consumer+Rebalance+Protocol'
const SHARE_GROUPS = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-932%3A+Queues+for+Kafka'
const VERIFICATION = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-890%3A+Transactions+Server-Side+Defense'

export const TRANSACTION_STATE_ANOMALIES = defineAnomalies([
  {
    id: 'unknown-transaction',
    title: 'A leader opened a transaction that no coordinator knows',
    checker: 'transaction-agreement',
    definition:
      'A partition leader opened a transaction, but the coordinator does not list the partition in a transaction of ' +
      'this producer and epoch, and has no decision about such a transaction to send.',
    forbiddenBy: ['read-stays'],
    promise: 'Transactions: a partition accepts records only for a transaction that its coordinator knows.',
    example: [
      'coordinator: copier (producer 7, epoch 0) in CompleteAbort',
      'broker 1: opens a transaction of producer 7, epoch 0, on orders-0',
    ],
    falseAlarm: 'transaction.partition.verification.enable=false: then leaders do not verify transactions.',
    link: VERIFICATION,
  },
  {
    id: 'undecided-marker',
    title: 'A marker contradicts the coordinator',
    checker: 'transaction-agreement',
    definition:
      'A leader wrote a marker that ends an open transaction, but the coordinator had not decided the transaction, ' +
      'or had decided the opposite.',
    forbiddenBy: ['read-stays'],
    promise: 'Atomicity: every partition ends a transaction as its coordinator has decided.',
    example: [
      'coordinator: copier (producer 7, epoch 0) in Ongoing with orders-0',
      'broker 1: writes a marker that commits producer 7 to orders-0',
    ],
    falseAlarm:
      'A repeated marker without an open transaction, which has no effect. With transaction.version 1, a delayed ' +
      'marker may end the next transaction of its producer: see known issue KAFKA-17754.',
    link: VERIFICATION,
  },
  {
    id: 'two-outcomes',
    title: 'A transaction has two outcomes',
    checker: 'transaction-agreement',
    definition:
      'Under transaction.version 2, each epoch of a producer is one transaction. Markers of one epoch commit it on ' +
      'one partition and abort it on another.',
    forbiddenBy: ['read-stays'],
    promise: 'Atomicity: a transaction is committed on all its partitions, or aborted on all.',
    example: [
      'broker 1: commit marker of producer 7, epoch 3, on orders-0',
      'broker 2: abort marker of producer 7, epoch 3, on orders-1',
    ],
    falseAlarm: 'transaction.version 1, where all transactions of a producer may have the same epoch.',
    link: VERIFICATION,
  },
  {
    id: 'hanging-transaction',
    title: 'A transaction never ends',
    checker: 'transaction-agreement',
    definition:
      'All faults have ended, but a transaction is open on a partition and its coordinator does not list it; or a ' +
      'transaction was decided and is still not complete.',
    forbiddenBy: ['liveness'],
    example: [
      'all faults have stopped',
      'coordinator: copier (producer 7, epoch 0) in CompleteAbort',
      'broker 1: producer 7, transaction open on orders-0 from offset 12 on',
    ],
    falseAlarm: 'A transaction that its coordinator lists as ongoing: its timeout will end it.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-664%3A+Provide+tooling+to+detect+and+abort+hanging+transactions',
  },
])

export const GROUP_STATE_ANOMALIES = defineAnomalies([
  {
    id: 'coordinator-state-mismatch',
    title: 'Coordinators disagree about committed state',
    checker: 'coordinator-state',
    definition:
      'Two coordinators have replayed the same partition of a state topic up to the same committed offset, but have ' +
      'different groups or offsets.',
    forbiddenBy: ['read-stays'],
    promise: 'Failover: a new coordinator restores the committed state of its predecessor.',
    example: [
      'broker 1: coordinator of __consumer_offsets-0, group g committed 7 at offset 41',
      'broker 1 dies',
      'broker 2: replays up to offset 41, group g committed 5',
    ],
    falseAlarm:
      'States before the replay of all committed records is complete: until then, they may lack values that ' +
      'compaction has removed.',
    link: COORDINATOR,
  },
  {
    id: 'two-owners',
    title: 'A coordinator assigns a partition to two members',
    checker: 'single-owner',
    definition:
      'In one epoch of the coordinator, it assigned a partition to a member of a group while another member still ' +
      'owned the partition or had not confirmed its revocation.',
    forbiddenBy: [],
    example: [
      'a: owns orders-0, must revoke it',
      'b: gets orders-0',
      '',
      'Member a has not confirmed the revocation yet.',
    ],
    falseAlarm:
      'A fenced member that continues until it gets an error. This check covers only the assignments by the ' +
      'coordinator. If an unclean election loses the assignment of a member after compaction has removed the ' +
      'earlier one, replicas differ for good, and a coordinator may load two owners. That is allowed.',
    link: COORDINATOR,
  },
  {
    id: 'two-holders',
    title: 'Two members of a share group hold the same record',
    checker: 'single-holder',
    definition:
      'In one leader epoch, a record of a share group was given to a member while another member held its lock and ' +
      'had not acknowledged it.',
    forbiddenBy: [],
    example: [
      'broker 1: gives a offsets 3-5 of jobs-0',
      'broker 1: gives b offset 4 of jobs-0',
      '',
      'The lock of member a has not expired.',
    ],
    falseAlarm: 'A record that a new leader gives out again, because locks are lost with the old leader.',
    link: SHARE_GROUPS,
  },
  {
    id: 'decided-record-acquired',
    title: 'A share group delivers a completed record again',
    checker: 'single-holder',
    definition: 'A share group delivered a record again after its acknowledgement or archiving had been persisted.',
    forbiddenBy: ['read-stays'],
    promise: 'Share groups: a record that is acknowledged or archived is not delivered again.',
    example: [
      'broker 1: a has acknowledged offset 4 of jobs-0',
      'broker 1 dies',
      'broker 2: gives b offset 4 of jobs-0',
    ],
    falseAlarm: 'Records that were released or whose lock expired; acknowledgements that were rejected.',
    link: SHARE_GROUPS,
  },
])
