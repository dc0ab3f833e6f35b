/** For each piece of advice: the mistake that it is given for, where its code goes, and the fault that tests both. */
import type { ClientName, Goal } from '../../../checkers/catalogue/client-settings.ts'
import type { ExperimentFault } from '../../../src/plan/sweep/fault-catalogue.ts'
import type { ServiceOptions } from '../../../src/index.ts'

/**
 * A text of the program, and what replaces it before and after the fix. `$1` is the first piece of code in the advice,
 * and `$&` the text itself.
 */
type Edit = readonly [text: string, wrong: string, fixed: string]

export interface Case {
  readonly goal: Goal
  /** Tells several cases of one goal apart. */
  readonly variant?: string
  readonly fault: ExperimentFault
  readonly point: string
  readonly anomaly: string
  /** The run lacks the evidence for a cause, so its report prints no advice. */
  readonly hasNoCause?: true
  readonly edits: readonly Edit[]
  readonly service?: Partial<ServiceOptions>
}

interface Library {
  /** A file in `programs`. */
  readonly program: string
  /** Its name in the registry. */
  readonly library: string
  /** A recent version, with which the fixed programs must pass too. Its defaults may no longer have the mistake. */
  readonly recent?: string
  readonly cases: readonly Case[]
}

const both = (text: string, replacement: string): Edit => [text, replacement, replacement]

const LOSS = { point: 'before Produce shipments', anomaly: 'never-handled' }
const COMMIT = { ...LOSS, goal: 'commit', fault: 'kill' } as const
const SEND = { ...LOSS, goal: 'send', fault: 'refuse' } as const
const ACKS = { ...LOSS, goal: 'acks', fault: 'crash', point: 'after Produce shipments' } as const
const IDEMPOTENCE = { ...ACKS, goal: 'idempotence', fault: 'cut', anomaly: 'handled-twice' } as const
/** The groups of a trial have offsets from the start, so these cases take a new group id at each start. */
const START = { ...LOSS, goal: 'start', fault: 'kill', anomaly: 'skipped-by-new-group' } as const
/** A trial of real processes waits for the skipped records, which the first group never commits. */
const START_OF_PROCESS = { ...START, anomaly: 'no-progress', service: { recoveryMs: 25_000 } }
const ERRORS = {
  goal: 'errors',
  fault: 'refuse',
  point: 'before POST /shipments',
  anomaly: 'never-handled',
  service: { writes: [] },
} as const

const NEW_GROUP_IN_NODE = both("groupId: 'shipping'", 'groupId: String(Date.now())')

function withCallbacks(library: string): Library {
  const store = 'offsetsStore([{ topic, partition, offset: offset + 1 }])'
  const cases: readonly Case[] = [
    {
      ...COMMIT,
      edits: [
        ["'enable.auto.offset.store': false,", '', '$1,'],
        [`consumer.${store}`, '', 'consumer.$2'],
      ],
    },
    { ...START, edits: [both("'shipping'", 'String(Date.now())'), ['ofConsumer, {}', '$&', 'ofConsumer, { $1 }']] },
    {
      ...SEND,
      edits: [
        ['dr_cb: true', '', '$1'],
        ["await once(reports, 'delivered')", "await called(producer, 'flush', 60_000)", '$&'],
        both("'delivery-report'", '$2'),
      ],
    },
    { ...ACKS, edits: [['ofProducer, {}', 'ofProducer, { acks: 1 }', 'ofProducer, { $1 }']] },
    { ...IDEMPOTENCE, edits: [['dr_cb: true', '$&', '$&, $1']] },
  ]
  const imported = both('node-rdkafka', library)
  return { program: 'rdkafka.js', library, cases: cases.map(one => ({ ...one, edits: [imported, ...one.edits] })) }
}

/** Spring has changed the suffix in 3.3. */
const DEAD_LETTERS = ['orders.DLT', 'orders-dlt']
const SPRING_SERVICE = {
  outageMs: 10_000,
  writes: DEAD_LETTERS.map(name => ({ name, partitions: 1 })),
  sinks: Object.fromEntries(DEAD_LETTERS.map(name => [`topic ${name}`, { role: 'dead-letter' } as const])),
}

export const LIBRARIES: Readonly<Record<ClientName, Library>> = {
  kafkajs: {
    program: 'kafkajs.js',
    library: 'kafkajs',
    cases: [
      { ...START, edits: [NEW_GROUP_IN_NODE, ["topic: 'orders'", '$&', '$&, $1']] },
      { ...ACKS, edits: [["topic: 'shipments'", '$&, acks: 1', '$&, $1']] },
      { ...IDEMPOTENCE, edits: [['producer()', '$&', 'producer({ $1 })']] },
      {
        goal: 'heartbeat',
        fault: 'cut',
        point: 'after Fetch orders',
        anomaly: 'no-progress',
        // The fetcher of a broker without records would send heartbeats.
        service: { records: [18, 18], feeds: [{ name: 'orders', partitions: 3 }] },
        edits: [
          both('{ batch }', '{ batch, heartbeat }'),
          both('await ship', 'for (const ms of [4000, 4000, 4000]) { await new Promise(go => setTimeout(go, ms)) } $&'),
          ['setTimeout(go, ms))', '$&', '$&; $1'],
        ],
      },
      {
        ...COMMIT,
        goal: 'position',
        service: { records: [1, 1] },
        anomaly: 'no-progress',
        edits: [
          both('async eachBatch({ batch', 'eachBatchAutoResolve: false, $&, resolveOffset'),
          ['await ship(message)', '$&', '$&; $1'],
        ],
      },
      {
        ...SEND,
        goal: 'restart',
        anomaly: 'no-progress',
        edits: [
          // As a server would, the timer keeps the process alive without its consumer.
          both('await producer.connect()', '$&; setInterval(() => {}, 60_000)'),
          ['await consumer.run', '$&', 'consumer.on($1, ({ payload }) => $2 || process.exit(1)); $&'],
        ],
      },
    ],
  },
  '@platformatic/kafka': {
    program: 'platformatic.js',
    library: '@platformatic/kafka',
    cases: [
      {
        ...START,
        variant: 'with only fallbackMode',
        anomaly: 'never-handled',
        edits: [["mode: 'committed'", "fallbackMode: 'earliest'", '$1, $2']],
      },
      {
        ...START,
        variant: 'with the defaults, after a commit',
        point: 'after OffsetCommit',
        anomaly: 'never-handled',
        edits: [["mode: 'committed',", '', '$1, $2,']],
      },
      { ...START, variant: 'with only mode', edits: [NEW_GROUP_IN_NODE, ["mode: 'committed'", '$&', '$1, $2']] },
      {
        ...COMMIT,
        edits: [
          ['autocommit: false', '', '$1'],
          ['await message.commit()', '', '$2'],
        ],
      },
      { ...ACKS, edits: [both('Producer({ ...common', '$&, $1'), ['send({', '$&', '$& $1,']] },
      { ...IDEMPOTENCE, edits: [['Producer({ ...common', '$&', '$&, $1']] },
      {
        ...COMMIT,
        goal: 'rejoin',
        anomaly: 'no-progress',
        edits: [['sessionTimeout: 10_000, rebalanceTimeout: 15_000', '', '$1: 110_000, $2: 102_000']],
      },
    ],
  },
  "Kafka's Java client": {
    program: 'java-client.java',
    library: 'org.apache.kafka:kafka-clients',
    recent: '4.3.1',
    cases: [
      {
        ...COMMIT,
        fault: 'deploy',
        hasNoCause: true,
        edits: [
          ['enable.auto.commit=false', 'auto.commit.interval.ms=200', '$1'],
          ['consumer.commitSync()', '', 'consumer.$2'],
        ],
      },
      {
        ...START_OF_PROCESS,
        edits: [['"group.id=shipping"', '$& + UUID.randomUUID()', '$& + UUID.randomUUID(), "$1"']],
      },
      { ...SEND, fault: 'kill', edits: [['.get()', '', '.$1']] },
      { ...ACKS, edits: [['config()', 'config("acks=1")', 'config("$1")']] },
    ],
  },
  'Spring for Apache Kafka': {
    program: 'spring.java',
    library: 'org.springframework.kafka:spring-kafka',
    recent: '4.0.0',
    cases: [
      {
        ...ERRORS,
        variant: 'in an outage',
        service: SPRING_SERVICE,
        edits: [['new DefaultErrorHandler()', '$&', '$1']],
      },
      {
        ...ERRORS,
        variant: 'that are never retried',
        service: SPRING_SERVICE,
        edits: [
          both('new UncheckedIOException', 'new ConversionException'),
          [
            'new DefaultErrorHandler()',
            'new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS))',
            '$1',
          ],
        ],
      },
    ],
  },
  librdkafka: {
    program: 'librdkafka.py',
    library: 'confluent-kafka',
    recent: '2.16.2',
    cases: [
      {
        ...COMMIT,
        edits: [
          ["'enable.auto.offset.store=false'", '', "'$1'"],
          ['consumer.store_offsets(message)', '', 'consumer.$2'],
        ],
      },
      { ...START_OF_PROCESS, edits: [["'group.id=shipping'", '$& + str(time.time())', "$& + str(time.time()), '$1'"]] },
      {
        ...SEND,
        edits: [
          both('flush()', '$2'),
          ['on_delivery=lambda error, _: errors.append(error)', '', '$1=lambda error, _: errors.append(error)'],
        ],
      },
      { ...ACKS, edits: [['config()', "config('acks=1')", "config('$1')"]] },
      { ...IDEMPOTENCE, edits: [['config()', '$&', "config('$1')"]] },
    ],
  },
  '@confluentinc/kafka-javascript': {
    program: 'confluent.js',
    library: '@confluentinc/kafka-javascript',
    cases: [
      { ...START, edits: [["'shipping'", 'String(Date.now())', 'String(Date.now()), $1']] },
      { ...ACKS, edits: [['producer()', 'producer({ acks: 1 })', 'producer({ $1 })']] },
      { ...IDEMPOTENCE, edits: [['producer()', '$&', 'producer({ $1 })']] },
    ],
  },
  '@confluentinc/kafka-javascript with callbacks': withCallbacks('@confluentinc/kafka-javascript'),
  'node-rdkafka': withCallbacks('node-rdkafka'),
  aiokafka: {
    program: 'aiokafka.py',
    library: 'aiokafka',
    recent: '0.15.0',
    cases: [
      {
        ...COMMIT,
        edits: [
          ['enable_auto_commit=False', 'auto_commit_interval_ms=200', '$1'],
          ['await consumer.commit()', '', '$2'],
        ],
      },
      { ...SEND, fault: 'kill', edits: [['await producer.send_and_wait', 'await producer.send', '$1']] },
      { ...ACKS, edits: [['Producer(', '$&', '$&$1, ']] },
    ],
  },
  FastStream: {
    program: 'faststream.py',
    library: 'faststream[kafka]',
    cases: [{ ...ERRORS, edits: [["group_id='shipping'", '$&', '$&, $1']] }],
  },
  'kafka-python': {
    program: 'kafka-python.py',
    library: 'kafka-python',
    recent: '3.0.13',
    cases: [
      { ...SEND, fault: 'kill', edits: [['.get()', '', '.$1']] },
      { ...ACKS, edits: [['Producer(', '$&', '$&$1, ']] },
      { ...IDEMPOTENCE, edits: [['Producer(', '$&', '$&$1, $2, ']] },
    ],
  },
  sarama: {
    program: 'sarama.go',
    library: 'github.com/IBM/sarama',
    recent: '1.62.0',
    cases: [
      {
        ...COMMIT,
        edits: [
          ['session.MarkMessage(message, "")', '', 'session.$1(message, "")'],
          ['for send(', 'session.$1(message, ""); $&', '$&'],
        ],
      },
      {
        ...SEND,
        fault: 'kill',
        edits: [
          ['NewSyncProducer', 'NewAsyncProducer', '$1'],
          ['config.Producer.Return.Successes = true', '', 'config.$2; config.$3'],
          [
            '_, _, err = producer.SendMessage(shipment)',
            'producer.Input() <- shipment',
            '_, _, err = producer.$4(shipment)',
          ],
        ],
      },
      { ...ACKS, edits: [['producer :=', '$&', 'config.$1; $&']] },
      { ...IDEMPOTENCE, edits: [['producer :=', '$&', 'config.$1; config.$2; config.$3; $&']] },
    ],
  },
  'franz-go': {
    program: 'franz-go.go',
    library: 'github.com/twmb/franz-go/pkg/kgo',
    recent: '1.22.4',
    cases: [
      {
        ...SEND,
        fault: 'kill',
        edits: [
          [
            'check(client.ProduceSync(ctx, shipment).FirstErr())',
            'client.Produce(ctx, shipment, nil)',
            'check(client.$1(ctx, shipment).$2)',
          ],
        ],
      },
      {
        ...COMMIT,
        edits: [
          ['kgo.DisableAutoCommit()', '$2', '$1'],
          ['check(client.CommitRecords(ctx, record))', '', 'client.$3(record)'],
          ['shipment :=', 'check(client.CommitRecords(ctx, record)); $&', '$&'],
        ],
      },
    ],
  },
  'kafka-go': {
    program: 'kafka-go.go',
    library: 'github.com/segmentio/kafka-go',
    recent: '0.4.51',
    cases: [
      {
        ...COMMIT,
        edits: [
          ['FetchMessage', '$1', '$2'],
          ['check(reader.CommitMessages(ctx, message))', '', 'check(reader.$3(ctx, message))'],
        ],
      },
      { ...SEND, edits: [['RequiredAcks: kafka.RequireAll', 'Async: true, RequiredAcks: kafka.RequireOne', '$1, $2']] },
      { ...ACKS, fault: 'cut', point: LOSS.point, edits: [['RequiredAcks: kafka.RequireAll', '', '$1']] },
    ],
  },
}
