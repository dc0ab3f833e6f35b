/**
 * Coverage marks in words. Marks count how often rare code was reached. Most mean nothing to the reader of a report:
 * only those have words here that explain what no other event tells.
 */

export const MARK_WORDS = {
  'abandoned-future-log-recovered': [
    'finishes the move of a replica to another log directory, which its last run had begun',
    'finishes a replica move',
  ],
  'consumer-left-for-slow-poll': [
    'leaves its group, because it has not called poll() for max.poll.interval.ms',
    'leaves: slow poll()',
  ],
  'consumer-session-without-answer': [
    'looks for its coordinator again, which has not responded for session.timeout.ms',
    'no coordinator responds',
  ],
  'coordinator-load-failed': ['cannot load the state that it should coordinate', 'cannot load its state'],
  'corrupt-batch-refused-by-consumer': ['rejects a damaged batch: its CRC is wrong', 'rejects a damaged batch'],
  'corrupt-batch-refused-by-follower': [
    "rejects a damaged batch from its leader, and fetches it again: the batch's CRC is wrong",
    'rejects a damaged batch',
  ],
  'isr-expand-refused-below-leso': [
    'keeps a follower out of the ISR that lacks records from before the current leader epoch',
    'follower stays outside',
  ],
  'leader-elected-with-unreplicated-tail': [
    'has records, as new leader, that may not be committed yet',
    'leads, tail uncommitted',
  ],
  'log-dir-move-failed': ['cannot move a replica to another log directory', 'cannot move a replica'],
  'log-uncleanable': ['gives up compacting a log, because it cannot be read', 'cannot compact a log'],
  'markers-abandoned': [
    'stops sending the markers of a transaction, because a leader has responded with UNKNOWN_SERVER_ERROR',
    'abandons markers',
  ],
  'markers-given-up': [
    'stops sending the markers of a transaction, because a newer coordinator or producer exists',
    'gives up sending markers',
  ],
  'metadata-version-raised': ['has raised metadata.version', 'raises metadata.version'],
  'ongoing-transaction-fenced-by-new-instance': [
    'aborts an open transaction, because a new producer has the same transactional id',
    'aborts for new producer',
  ],
  'produce-after-append-not-enough': [
    'has appended a batch, and then has too few replicas in the ISR to confirm it',
    'too few replicas in ISR',
  ],
  'produce-refused-below-min-isr': [
    'rejects a batch, because the ISR is smaller than min.insync.replicas',
    'too few replicas in ISR',
  ],
  'producer-epochs-exhausted': [
    'gives a producer a new id, because all epochs of the old one are used up',
    'new id: no epochs left',
  ],
  'raft-check-quorum-resign': [
    'hears from too few voters of the metadata quorum to go on leading it',
    'loses its quorum',
  ],
  'replica-moved-between-log-dirs': ['has moved a replica to another log directory', 'has moved a replica'],
  'share-lock-expired': ['offers records again that a share consumer has kept for too long', 'share lock expires'],
  'transactional-id-expired': ['forgets a transactional id that was not used for long', 'forgets a producer'],
  'unreplicated-decision-resumed': [
    'sends markers for a decision that may still be lost, because it is not replicated yet',
    'sends early markers',
  ],
  'verification-refused': [
    'rejects a transactional batch, because its coordinator knows no such transaction',
    'no such transaction',
  ],
} satisfies Record<string, readonly [text: string, label: string]>

export type ListedMark = keyof typeof MARK_WORDS
