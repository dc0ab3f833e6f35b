/** Known issues of transactions with delayed requests or wrong clocks: a part of the list in `known-issues.ts`. */
export const TRANSACTION_ISSUES = [
  {
    id: 'KAFKA-17754',
    mechanism:
      'With transaction.version 1, all transactions of a producer have the same epoch. A delayed copy of an EndTxn ' +
      'request or of a marker can therefore end a later transaction, and a delayed record of an earlier transaction ' +
      'can become part of a later one. With the fix, the cluster uses transaction.version 2.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-17754',
  },
  {
    id: 'late-init-fences',
    mechanism:
      'An InitProducerId request fences the current producer with the same transactional id. A delayed copy of such ' +
      'a request, from a connection that the producer has closed, therefore fences the producer itself or its ' +
      'successor. With transaction.version 2, the commit of its open transaction fails with INVALID_TXN_STATE.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
  },
  {
    id: 'stale-epoch-fences',
    mechanism:
      'A fenced producer that does not know this yet may request a new epoch, as with transaction.version 1 after ' +
      'some errors (KIP-360). The coordinator checks the epoch in the request only if no transaction is open. ' +
      'Otherwise it aborts the transaction of the newer producer and fences that producer. With transaction.version ' +
      '2, the commit of that transaction fails with INVALID_TXN_STATE.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
  },
  {
    id: 'transaction-timeout-by-wall-clock',
    mechanism:
      'A transaction times out by the wall clock, counted from the start time that its first coordinator recorded. ' +
      'If that clock was ahead, the next coordinator aborts the transaction too late, and consumers with ' +
      'read_committed wait. If a clock steps forward, new transactions time out at once and their producers are ' +
      'fenced.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
  },
  {
    id: 'late-add-opens-transaction',
    mechanism:
      'With transaction.version 1, a delayed copy of an AddPartitionsToTxn or AddOffsetsToTxn request may arrive ' +
      'after its transaction has ended. It opens a transaction that the producer does not know. When that ' +
      'transaction times out, the coordinator fences the producer.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
  },
] as const
