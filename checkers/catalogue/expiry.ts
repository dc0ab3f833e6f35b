/** Anomalies that clients see when state expires too early. The checker `expiry` finds them. */
import { defineAnomalies } from './anomaly.ts'

const CHECKER = 'expiry'

export const EXPIRY_ANOMALIES = defineAnomalies([
  {
    id: 'forgotten-producer',
    title: 'A replica forgot a producer too early',
    checker: CHECKER,
    definition:
      'A replica did not list a producer (DescribeProducers) whose last batch or transaction marker in the partition ' +
      'was younger than producer.id.expiration.ms. It would accept a repeated batch, or a marker of a deposed ' +
      'coordinator.',
    forbiddenBy: ['read-stays'],
    promise: 'Expiry: a broker remembers a producer for producer.id.expiration.ms after its last write.',
    example: [
      'producer.id.expiration.ms 60000',
      'fetch orders-0 from broker 1          ok, offset 4 of producer 7, 20 s old',
      'describe its producers on broker 1    ok, []',
    ],
    falseAlarm: 'Clocks that differ between clients and brokers; a replica that has not copied the batch yet.',
    link: 'https://kafka.apache.org/documentation/#brokerconfigs_producer.id.expiration.ms',
  },
  {
    id: 'vanished-offset',
    title: 'A committed offset expired too early',
    checker: CHECKER,
    definition:
      'A group had no committed offset for a partition, although the last commit was younger than ' +
      'offsets.retention.minutes, or the group had members ever since that time had passed.',
    forbiddenBy: ['no-loss'],
    promise: 'Expiry: a committed offset stays for at least offsets.retention.minutes.',
    example: [
      'a: commit orders-0 at 5, generation 3    ok',
      'list the offsets of the group            ok, none of orders-0',
      'a: commit orders-1 at 9, generation 3    ok',
    ],
    falseAlarm: 'Offsets or groups that a client has deleted; offsets of a topic to which no member subscribes.',
    link: 'https://kafka.apache.org/documentation/#brokerconfigs_offsets.retention.minutes',
  },
])
