/** Further known behaviours of logs on disk: a part of the list in `mends.ts`. */
export const LOG_MENDS = [
  {
    id: 'failed-index-repeats-offsets',
    mechanism:
      'A broker writes a batch to its log, then to the offset and time indexes, and then advances its log end. If ' +
      'an index write fails without an IOException, the batch stays in the log, and the next batch gets the same ' +
      'offsets. With the mend, the log directory goes offline.',
    link: 'https://github.com/apache/kafka/blob/4.3/storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java',
  },
  {
    id: 'failed-index-loses-abort',
    mechanism:
      'If the write of an abort to the transaction index fails without an IOException, the last stable offset stays ' +
      'where it is, but the next producer snapshot has the transaction as ended. After a restart without recovery ' +
      'of that segment, consumers with read_committed get its records. With the mend, the log directory goes offline.',
    link: 'https://github.com/apache/kafka/blob/4.3/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
  {
    id: 'empty-state-skips-replay',
    mechanism:
      'A replica whose producers have all expired does not read its log again after a truncation. If the truncation ' +
      'removes a marker, the replica does not know that the transaction is open again, and its abort index later ' +
      'lacks it. Consumers with read_committed then get the aborted records.',
    link: 'https://github.com/apache/kafka/blob/4.3/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
] as const
