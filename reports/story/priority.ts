/**
 * Ranks the steps in the story of a user's own check. If there are more steps than room, those with the highest
 * priority are kept.
 */
export const Priority = {
  /** The trial sends an input that the story follows. */
  InputSent: 11,

  /** A client writes the finding's row, or makes the read that led to a wrong write. */
  RowAccess: 9,
  /** A commit rewinds the group, which is why the record is processed again. */
  Rewind: 9,
  /** The step says why no client received the record. */
  MissedRecord: 9,
  /** The coordinator removes the group's committed offsets. */
  ExpiredOffsets: 9,
  /** A client receives an input again, and the finding's title names no record. */
  InputRedelivered: 9,

  /** A client receives the record. */
  Poll: 8,
  /** A client commits an offset after the record. */
  Commit: 8,
  /** A client dies while it handles the record, and the story shows no access to its row. */
  CrashBeforeWrite: 8,
  /** The record is sent or appended again. */
  DuplicateRecord: 8,
  /** The record's partition is added to an existing topic. */
  AddedPartition: 8,

  /** A client has an event, such as a failed commit, between the first and the last step about the record. */
  ClientEvent: 7,
  /** The coordinator removes a client. This equals `ClientEvent`, so that it is kept with the loss of partitions. */
  MemberRemoved: 7,
  /** No client stores a result for the record. */
  MissingWrite: 7,
  /** A statement should have changed the row, but changed none. */
  StatementWithoutEffect: 7,

  /** A client receives the record again, and the story already shows the accesses to its row. */
  PollAfterWrite: 6,
  /** A client receives an input for the first time, and the finding's title names no record. */
  InputDelivered: 6,

  /** The group rebalances, which explains only findings about commits. */
  Rebalance: 5,
  /** A client crashes or restarts, and other steps may explain more. */
  Crash: 5,
  /** A client moves on to later offsets without having written the record's row. */
  RecordSkipped: 5,

  /** A leader appends the record, or its replication is delayed. */
  Append: 4,
  /** A client commits an offset after a record that it has finished. */
  CommitAfterWrite: 3,
  /** A client has an event before the first step about the record. */
  EarlierClientEvent: 2,
} as const
