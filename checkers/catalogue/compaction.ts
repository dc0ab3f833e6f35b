/**
 * Anomalies that clients see when a compacted topic lost more than it may. The checker `compacted-table` finds them.
 */
import { defineAnomalies } from './anomaly.ts'

const CHECKER = 'compacted-table'
const COMPACTION = 'https://kafka.apache.org/documentation/#compaction'

export const COMPACTION_ANOMALIES = defineAnomalies([
  {
    id: 'lost-latest',
    title: 'The last record of a key is missing',
    checker: CHECKER,
    definition:
      'A reader passed the offset of a record in a compacted topic without getting it, although no newer record of ' +
      'its key had been sent.',
    forbiddenBy: ['no-loss'],
    example: [
      'client 1: send 17 (key a) to users-0      ok, offset 4',
      'client 1: send 18 (key b) to users-0      ok, offset 5',
      'final:    poll users-0 from the start     ok, [5: 18]',
      '',
      'Key a has no value left, although no client deleted it.',
    ],
    falseAlarm:
      'A newer record of the key, even with an unknown outcome; records below the log start; a record that the log ' +
      'may contain twice.',
    link: COMPACTION,
  },
  {
    id: 'tombstone-missed',
    title: 'A reader missed a deletion',
    checker: CHECKER,
    definition:
      'A reader passed the offset of a tombstone without getting it, although the tombstone was sent less than ' +
      'delete.retention.ms earlier. For a reader that got the deleted value, this time counts from the start of the ' +
      'reader.',
    forbiddenBy: ['no-loss'],
    example: [
      'users: delete.retention.ms 60000',
      'client 1: send 17 (key a, null) to users-0   ok, offset 4',
      'client 1: send 18 (key b) to users-0         ok, offset 5',
      'client 2: poll users-0, 10 s later           ok, [3: 12] [5: 18]',
      '',
      'Client 2 keeps the old value of a, because it never gets the deletion.',
    ],
    falseAlarm:
      'A reader that comes later; a broker whose clock was changed; a tombstone with a newer record of the same key.',
    link: COMPACTION,
  },
])
