/** Further known issues of logs on disk: a part of the list in `known-issues.ts`. */
export const LOG_ISSUES = [
  {
    id: 'failed-index-repeats-offsets',
    mechanism:
      'A broker writes a batch to its log, then to the offset and time indexes, and then advances its log end. If ' +
      'an index write fails without an IOException, the batch stays in the log, and the next batch gets the same ' +
      'offsets. In Kafka this needs a follower whose index fills up in the middle of a fetched append, so a ' +
      'segment.index.bytes far below the default. With the fix, a full index gets no further entries, and the ' +
      'fault index-write-error takes the log directory offline.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java',
  },
  {
    id: 'failed-index-loses-abort',
    mechanism:
      'If the write of an abort to the transaction index fails without an IOException, the last stable offset stays ' +
      'where it is, but the next producer snapshot has the transaction as ended. After a restart without recovery ' +
      'of that segment, consumers with read_committed get its records. Kafka shows no cause for such a failure but ' +
      'lack of memory or an index that is already out of order, so no generated plan has it. With the fix, the log ' +
      'directory goes offline.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
  {
    id: 'empty-state-skips-replay',
    mechanism:
      'A replica whose producers have all expired does not read its log again after a truncation, unless it still ' +
      'remembers a transaction with an unreplicated marker. So this also takes a restart, or a truncation below the ' +
      'high watermark. If the truncation removes a marker, the replica does not know that the transaction is open ' +
      'again, and its abort index later lacks it. Consumers with read_committed then get the aborted records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
] as const
