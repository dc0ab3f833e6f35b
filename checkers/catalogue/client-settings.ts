/**
 * What we recommend for each Kafka client. Reports and the manual print these sentences, and
 * `npm run test:e2e -- advice` puts their code into programs that use the real libraries. Every piece of code in a
 * sentence must be part of a case in test/e2e/advice. Without a case, leave the sentence out: the report then links the
 * client's documentation.
 */
import type { CauseCode } from './mistakes.ts'

export const GOALS = {
  commit: 'commit after the work',
  start: 'a new group reads existing records',
  errors: 'a failed record is not skipped',
  send: 'a send is confirmed',
  acks: 'a send is replicated',
  idempotence: 'a retry does not duplicate',
  heartbeat: 'slow work keeps its partitions',
  position: 'a batch is not fetched again',
  rejoin: 'a member outlasts a long rebalance',
  restart: 'a crashed consumer starts again',
} as const

export type Goal = keyof typeof GOALS

/** The causes that name one producer get their advice in reports/causes/producer-advice.ts. */
export const GOALS_OF_CAUSES: { readonly [code in CauseCode]?: readonly Goal[] } = {
  'commit-before-work': ['commit', 'send'],
  'write-not-awaited': ['commit', 'send'],
  'dropped-at-sigterm': ['commit', 'send'],
  'swallowed-error': ['send'],
  'retried-write': ['idempotence'],
  'begins-at-end': ['start'],
  'handler-slower-than-session': ['heartbeat'],
  'position-not-advanced': ['position'],
  'consumer-stopped': ['restart'],
}

interface Client {
  /** Matches its name in ApiVersions, or its default `client.id`. Frameworks have no name on the wire. */
  readonly names?: RegExp
  /** The library whose names it sends beside its own. */
  readonly wraps?: string
  readonly docs: string
  /** The oldest version for which the advice is given. The check installs exactly this one. */
  readonly since: string
  /** The `acks` of a producer that does not set it. */
  readonly defaultAcks?: string
  /** Null: the general advice needs no setting in this client. */
  readonly advice: { readonly [goal in Goal]?: string | null }
}

/** Confluent's client has taken over the API of node-rdkafka. */
const WITH_CALLBACKS = {
  commit:
    "if commits stay automatic, set `'enable.auto.offset.store': false`, and call " +
    '`offsetsStore([{ topic, partition, offset: offset + 1 }])` after the work',
  start: "put `'auto.offset.reset': 'earliest'` into the consumer's second argument",
  send: "set `dr_cb: true`, and commit or store an offset only after a `'delivery-report'` without an error",
  acks: "put `acks: -1` into the producer's second argument",
  idempotence: "create the producer with `'enable.idempotence': true`",
}

const SETTINGS = {
  kafkajs: {
    names: /^kafkajs/,
    docs: 'https://kafka.js.org/docs/getting-started',
    since: '2.2.4',
    defaultAcks: 'all',
    advice: {
      commit: null,
      send: null,
      start: 'subscribe with `fromBeginning: true`',
      acks: 'send with `acks: -1`',
      idempotence: 'create the producer with `idempotent: true`, and give each record a key',
      heartbeat: 'call `await heartbeat()` between the steps of the work',
      position: 'call `resolveOffset(message.offset)` after each record of a batch',
      restart: 'listen for `consumer.events.CRASH`, and exit unless `payload.restart` is true',
    },
  },
  '@platformatic/kafka': {
    names: /platformatic/,
    docs: 'https://github.com/platformatic/kafka/tree/main/docs',
    since: '1.35.0',
    defaultAcks: '1',
    advice: {
      commit: 'consume with `autocommit: false`, and call `await message.commit()` after the work',
      send: null,
      start: "consume with both `mode: 'committed'` and `fallbackMode: 'earliest'`",
      acks: 'pass `acks: -1` to each send, because a send may ignore the same option of its producer',
      idempotence: 'create the producer with `idempotent: true`',
      rejoin: 'set `requestTimeout` above `rebalanceTimeout`',
    },
  },
  "Kafka's Java client": {
    names: /^apache-kafka-java$/,
    docs: 'https://kafka.apache.org/documentation/#configuration',
    since: '3.3.1',
    defaultAcks: 'all',
    advice: {
      commit:
        'set `enable.auto.commit=false`, and call `commitSync()` only when all records of a poll are done, unless a ' +
        'framework commits for you',
      start: 'set `auto.offset.reset=earliest`',
      send: 'call `get()` on the future of each send',
      acks: 'set `acks=all`',
    },
  },
  'Spring for Apache Kafka': {
    docs: 'https://docs.spring.io/spring-kafka/reference/',
    since: '3.0.0',
    advice: {
      errors:
        'use the error handler `new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), ' +
        'new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS))`. It needs the dead-letter topic for errors that ' +
        'it never retries, such as a failed conversion',
    },
  },
  librdkafka: {
    names: /rdkafka|^confluent-kafka/,
    docs: 'https://github.com/confluentinc/librdkafka/blob/master/CONFIGURATION.md',
    since: '2.6.0',
    defaultAcks: 'all',
    advice: {
      commit:
        'if commits stay automatic, set `enable.auto.offset.store=false`, and store the offset of each record after ' +
        'its work (`store_offsets(message)` in Python)',
      start: 'set `auto.offset.reset=earliest`',
      send:
        'check the error in the delivery report of each record (`on_delivery` in Python), because `flush()` also ' +
        'returns after a failed delivery',
      acks: 'set `acks=all`',
      idempotence: 'set `enable.idempotence=true`',
    },
  },
  // Both of its APIs send the same name. Only the simulation tells them apart, so both must accept these settings.
  '@confluentinc/kafka-javascript': {
    names: /^confluent-kafka-javascript/,
    wraps: 'librdkafka',
    docs: 'https://github.com/confluentinc/confluent-kafka-javascript/blob/master/MIGRATION.md',
    since: '1.9.1',
    defaultAcks: 'all',
    advice: {
      start: "create the consumer with `'auto.offset.reset': 'earliest'`",
      acks: 'create the producer with `acks: -1`',
      idempotence: "create the producer with `'enable.idempotence': true`",
    },
  },
  '@confluentinc/kafka-javascript with callbacks': {
    names: /^@confluentinc\/kafka-javascript with callbacks$/,
    wraps: '@confluentinc/kafka-javascript',
    docs: 'https://github.com/confluentinc/confluent-kafka-javascript/blob/master/INTRODUCTION.md',
    since: '1.9.1',
    advice: WITH_CALLBACKS,
  },
  'node-rdkafka': {
    names: /^node-rdkafka$/,
    wraps: 'librdkafka',
    docs: 'https://github.com/Blizzard/node-rdkafka',
    since: '3.6.1',
    defaultAcks: 'all',
    advice: WITH_CALLBACKS,
  },
  aiokafka: {
    names: /^aiokafka/,
    docs: 'https://aiokafka.readthedocs.io/',
    since: '0.12.0',
    defaultAcks: '1',
    advice: {
      commit: 'set `enable_auto_commit=False`, and call `await consumer.commit()` after the work',
      acks: "set `acks='all'`",
      send: 'send with `await producer.send_and_wait`',
    },
  },
  FastStream: {
    docs: 'https://faststream.ag2.ai/',
    since: '0.6.0',
    advice: { errors: 'give the subscriber `ack_policy=AckPolicy.NACK_ON_ERROR`' },
  },
  'kafka-python': {
    names: /^kafka-python/,
    docs: 'https://kafka-python.readthedocs.io/',
    since: '2.2.0',
    defaultAcks: '1 in version 2, and all in version 3',
    advice: {
      send: 'call `get()` on the future of each send',
      acks: "set `acks='all'`",
      idempotence: "set `enable_idempotence=True` and `acks='all'`",
    },
  },
  sarama: {
    names: /^sarama/,
    docs: 'https://pkg.go.dev/github.com/IBM/sarama',
    since: '1.43.0',
    defaultAcks: '1',
    advice: {
      commit: 'call `MarkMessage` only after the work',
      send:
        'use `NewSyncProducer` with `Producer.Return.Successes = true` and ' +
        '`Producer.RequiredAcks = sarama.WaitForAll`, and check the error of `SendMessage`',
      acks: 'set `Producer.RequiredAcks = sarama.WaitForAll`',
      idempotence:
        'set `Producer.Idempotent = true`, `Producer.RequiredAcks = sarama.WaitForAll` and `Net.MaxOpenRequests = 1`',
    },
  },
  'franz-go': {
    names: /^kgo/,
    docs: 'https://pkg.go.dev/github.com/twmb/franz-go/pkg/kgo',
    since: '1.18.0',
    defaultAcks: 'all',
    advice: {
      commit:
        'use `kgo.AutoCommitMarks()` without `kgo.DisableAutoCommit()`, and commit only by calling ' +
        '`MarkCommitRecords` after the work',
      send: 'use `ProduceSync`, and check `FirstErr()` of its result',
    },
  },
  'kafka-go': {
    names: /segmentio\/kafka-go/,
    docs: 'https://pkg.go.dev/github.com/segmentio/kafka-go',
    since: '0.4.47',
    defaultAcks: '0',
    advice: {
      commit:
        'replace `ReadMessage`, which commits at once, by `FetchMessage`, and call `CommitMessages` after the work',
      send: 'give the writer `Async: false` and `RequiredAcks: kafka.RequireAll`',
      acks: 'give the writer `RequiredAcks: kafka.RequireAll`',
    },
  },
} satisfies Readonly<Record<string, Client>>

export type ClientName = keyof typeof SETTINGS

export const CLIENTS: Readonly<Record<ClientName, Client>> = SETTINGS
export const CLIENT_NAMES = Object.keys(CLIENTS) as readonly ClientName[]

/** Undefined also if the names belong to different clients. */
export function clientNamed(names: readonly string[]): ClientName | undefined {
  const named = CLIENT_NAMES.filter(one => names.some(name => CLIENTS[one].names?.test(name)))
  const [client, ...others] = named.filter(one => !named.some(other => CLIENTS[other].wraps === one))
  return others.length === 0 ? client : undefined
}

/** The sentences that follow the general advice: the tested changes, and a link if a goal has none. */
export function adviceFor(name: ClientName, goals: readonly Goal[]): string[] {
  const { since, docs, advice } = CLIENTS[name]
  const changes = goals.flatMap(goal => advice[goal] ?? [])
  return [
    ...changes.map((change, index) => (index === 0 ? `In ${name} ${since} or newer, ${change}.` : `Also ${change}.`)),
    ...(goals.some(goal => advice[goal] === undefined) ? [`See ${docs} for the settings of ${name}.`] : []),
  ]
}

/** A line for each client that has tested advice for this cause. */
export const testedAdvice = (code: CauseCode): string[] =>
  CLIENT_NAMES.flatMap(name => {
    const goals = GOALS_OF_CAUSES[code]?.filter(goal => CLIENTS[name].advice[goal]) ?? []
    return goals.length === 0 ? [] : adviceFor(name, goals).join(' ')
  })
