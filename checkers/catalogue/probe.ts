/** What the probes of `trial guarantees FILE` can see besides lost records. The checker `probe` finds it. */
import { defineAnomalies } from './anomaly.ts'

const CHECKER = 'probe'

export const PROBE_ANOMALIES = defineAnomalies([
  {
    id: 'writes-stopped',
    title: 'Writes stopped for as long as a failure lasted',
    checker: CHECKER,
    definition:
      'A fault lasted for at least 40 s, and in its last 20 s no write to a partition succeeded. For the internal ' +
      'topics, the writes are offset commits and requests for a new producer epoch.',
    forbiddenBy: 'never',
    promise: 'Kafka accepts writes only while a partition has a leader and enough in-sync replicas.',
    example: [
      'nemesis:  broker 1 is down from 10 s to 160 s',
      'client 1: send 17 to orders-0 at 10 s    fail, NOT_ENOUGH_REPLICAS',
      'client 1: send 18 to orders-0 at 131 s   ok at 163 s',
    ],
    falseAlarm: 'A failover that takes longer than the fault, because the timeouts of the cluster are very long.',
    link: 'https://kafka.apache.org/documentation/#design_ha',
  },
  {
    id: 'lost-offset-commit',
    title: 'Acknowledged offset commit lost',
    checker: CHECKER,
    definition: 'A group only committed rising offsets, and after all faults it had a lower one than was acknowledged.',
    forbiddenBy: ['read-stays'],
    example: ['commit offset 7    ok', 'all brokers lose power', 'fetch the offset   ok, none'],
    falseAlarm: 'Offsets that have expired, or that a client has deleted.',
  },
  {
    id: 'lost-transaction-state',
    title: 'Acknowledged state of a transactional id lost',
    checker: CHECKER,
    definition:
      'InitProducerId returned a producer id and an epoch, and a later request for the same transactional id got ' +
      'another producer id or no higher epoch. The coordinator would then not fence the earlier producer.',
    forbiddenBy: ['read-stays'],
    example: [
      'init billing    ok, producer 7, epoch 4',
      'all brokers lose power',
      'init billing    ok, producer 1000, epoch 0',
    ],
    falseAlarm: 'A transactional id that has expired, or whose epochs are used up.',
  },
  {
    id: 'lost-topic',
    title: 'Topic lost with its records',
    checker: CHECKER,
    definition: 'Sends to a topic succeeded, and after all faults the cluster no longer had that topic.',
    forbiddenBy: 'never',
    promise: 'Kafka keeps a topic only while its voters keep the metadata.',
    example: ['send 17 to orders-0    ok', 'the only controller loses its disk', 'list the topics        ok, none'],
    falseAlarm: 'A topic that a client has deleted.',
  },
])
