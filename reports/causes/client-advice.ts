/** Adds to the fix of a cause the setting of the client or framework that a real process was seen to use. */
import type { Cause, CauseCode } from '../../checkers/catalogue/mistakes.ts'
import { factsOf } from '../story/user-facts.ts'
import type { Scene } from './scene.ts'

interface KnownClient {
  readonly name: string
  /** Matches its name in ApiVersions, or the default `client.id` with which its member ids begin. */
  readonly names: RegExp
  /** How it is kept from committing records that are not done. */
  readonly commits: string
  /** What it commits when it is closed. */
  readonly closing?: string
  /** How a send is made to wait for its acknowledgement. */
  readonly sends: string
}

const CLIENTS: readonly KnownClient[] = [
  {
    name: 'librdkafka',
    names: /rdkafka|^confluent-kafka/,
    commits: 'set `enable.auto.offset.store=false`, and store the offset of each record after its work',
    closing: 'closing the consumer commits every stored offset',
    sends: 'wait for the delivery report of each record, or call `flush()`',
  },
  {
    name: "Kafka's Java client",
    names: /^apache-kafka-java$/,
    commits: 'set `enable.auto.commit=false`, and commit the offsets of the records that are done',
    closing: 'with automatic commits, `close()` commits all records of the last `poll()`',
    sends: 'wait for the future that `send()` returns',
  },
  {
    name: 'aiokafka',
    names: /^aiokafka/,
    commits: 'set `enable_auto_commit=False`, and commit after the work (FastStream: `AckPolicy.NACK_ON_ERROR`)',
    closing: 'with automatic commits, `stop()` commits all records that it has delivered',
    sends: 'use `send_and_wait()`',
  },
  {
    name: 'kafka-python',
    names: /^kafka-python/,
    commits: 'set `enable_auto_commit=False`, and commit after the work',
    closing: 'with automatic commits, `close()` commits all records that it has delivered',
    sends: 'call `get()` on the future that `send()` returns',
  },
  {
    name: 'sarama',
    names: /^sarama/,
    commits: 'call `MarkMessage` only after the work',
    sends: 'use a `SyncProducer`',
  },
  {
    name: 'franz-go',
    names: /^kgo/,
    commits: 'use `kgo.AutoCommitMarks()`, and call `MarkCommitRecords` only after the work',
    sends: 'use `ProduceSync`',
  },
  {
    name: 'kafka-go',
    names: /segmentio\/kafka-go/,
    commits: 'use `FetchMessage`, and `CommitMessages` after the work: `ReadMessage` commits at once',
    sends: 'do not set `Async: true` in the `Writer`',
  },
]

/** Each with its client, and with what it logs when it has caught the error of a handler and skips the record. */
const ERROR_POLICIES = [
  {
    name: 'Spring for Apache Kafka',
    client: "Kafka's Java client",
    logs: /Backoff .* exhausted for /,
    fix:
      'Its `DefaultErrorHandler` skips a record after ten attempts by default. Give it ' +
      '`new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)`, or a `DeadLetterPublishingRecoverer`.',
  },
  {
    name: 'FastStream',
    client: 'aiokafka',
    logs: /File ".*[/\\]faststream[/\\]/,
    fix: 'Its other policies commit a record whose handler has failed. Set `ack_policy=AckPolicy.NACK_ON_ERROR`.',
  },
] as const

const OF_COMMITS: readonly CauseCode[] = ['commit-before-work', 'write-not-awaited', 'dropped-at-sigterm']

export function withClientAdvice(cause: Cause, scene: Scene): Cause {
  // The usual fixes name the settings of the clients that run in the simulation.
  if (scene.isReal !== true) return cause
  if (cause.code === 'swallowed-error') return withErrorPolicy(cause, scene)
  const client = OF_COMMITS.includes(cause.code) ? clientOf(scene) : undefined
  if (client === undefined) return cause
  const closing = cause.code === 'dropped-at-sigterm' && client.closing !== undefined ? `${client.closing}, so ` : ''
  const lacksSend = scene.attempts.some(
    ({ kind, place }) => kind === 'send' && scene.told?.isInQuestion(place) === true,
  )
  const sends = lacksSend ? ` A send that returns at once has only buffered the record: ${client.sends}.` : ''
  return {
    ...cause,
    fix: `${cause.fix} In ${client.name}, ${closing}${client.commits}.${sends}`,
    evidence: { ...cause.evidence, client: client.name },
  }
}

function withErrorPolicy(cause: Cause, scene: Scene): Cause {
  const { timeline, trace, told } = scene
  const since = told?.reads[0]?.index ?? 0
  const lines = factsOf('service-wrote', 'note', timeline, trace).filter(({ index }) => index > since)
  const policy = ERROR_POLICIES.find(({ logs }) => lines.some(({ data }) => logs.test(data.line)))
  const usual = ERROR_POLICIES.find(({ client }) => client === clientOf(scene)?.name)
  if (policy === undefined)
    return usual ? { ...cause, fix: `${cause.fix} If you do, ${usual.name} may drop it. ${usual.fix}` } : cause
  return {
    ...cause,
    fix: `The handler threw the error, and ${policy.name} dropped the record. ${policy.fix}`,
    evidence: { ...cause.evidence, framework: policy.name },
  }
}

/** Undefined also if the programs of the service use different clients. */
function clientOf({ timeline, trace }: Scene): KnownClient | undefined {
  const names = [
    ...factsOf('service-names-client', 'note', timeline, trace).map(({ data }) => data.name),
    ...factsOf('client-rebalance', 'group', timeline, trace).map(({ data }) => data.memberId),
  ]
  return clientNamed(names)
}

/** Undefined also if the names belong to different clients. */
export function clientNamed(names: readonly string[]): KnownClient | undefined {
  const [client, ...others] = CLIENTS.filter(one => names.some(name => one.names.test(name)))
  return others.length === 0 ? client : undefined
}
