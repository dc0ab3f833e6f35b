/** Anomalies of services that are only looked for if the definition asks for them. */
import type { Anomaly } from './anomaly.ts'

export const SERVICE_OPTION_ANOMALIES = [
  {
    id: 'out-of-order',
    title: 'Service reordered the records of a key',
    checker: 'defineService',
    definition:
      'With `ordered`: a record reached a table, topic or called address for the first time after a later record of ' +
      'its key, or its row has replaced that of a later record for good. The same holds for the requests of an ' +
      'entity, where a request is later if it was sent after the other was acknowledged. Two records of a key ' +
      'also lose their order if their outputs have no key, and lie in different partitions of a result topic.',
    forbiddenBy: ['read-stays'],
    promise: 'The records of a key take effect in the order of their partition.',
    example: ['poll    ok, orders 1000007 and 1000008 of key k3', 'insert  ok, 1000008', 'insert  ok, 1000007'],
    falseAlarm: 'A service that needs order only by a field of the value: give `key` that field, or remove `ordered`.',
  },
  {
    id: 'waited-too-long',
    title: 'Record waited too long without any fault',
    checker: 'defineService',
    definition:
      'With `limits.waitMs`: before any fault was injected, a record that was the next in its partition waited ' +
      'longer than that for its side effects.',
    forbiddenBy: [],
    promise: 'A service handles each record within the limit that its definition sets.',
    link: 'https://kafka.apache.org/documentation/#consumer_fetch_monitoring',
    example: ['poll    ok, order 1000007', 'the handler throws, and is called again for 36 s', 'insert  ok, 1000007'],
    falseAlarm: 'A service that collects records and writes them later: set the limit above that interval.',
  },
  {
    id: 'consumer-crashed',
    title: 'Consumer crashed without any fault',
    checker: 'defineService',
    definition:
      'With `limits.crashes`: before any fault was injected, consumers of kafkajs crashed or processes ended with an ' +
      'error more often than that.',
    forbiddenBy: [],
    promise: 'A service crashes no more often than its definition allows.',
    link: 'https://kafka.js.org/docs/configuration',
    example: ['poll    ok, order 1000007', '[Consumer] Crash: KafkaJSNumberOfRetriesExceeded'],
    falseAlarm: 'A service that ends with an error in order to be started again, for example for a new topic.',
  },
  {
    id: 'limit-exceeded',
    title: 'Faults caused more damage than is allowed',
    checker: 'defineService',
    definition:
      'One trial had more damage of a kind than `limits` allows. The limit of a wrong result, such as a request with ' +
      'only some of its effects, is 0 by default. Other damage, such as dead letters, is a risk unless it has a limit.',
    forbiddenBy: [],
    promise: 'Faults cause no more dead letters, repeats or accepted losses than the definition states.',
    link: 'https://kafka.apache.org/documentation/#semantics',
    example: ['poll    ok, order 1000007', 'insert  fails, the database is down', 'send    ok, 1000007 to orders-dlq'],
    falseAlarm: 'A service that replays its dead letters or rewinds its group on purpose: raise the limit.',
  },
] as const satisfies readonly Anomaly[]
