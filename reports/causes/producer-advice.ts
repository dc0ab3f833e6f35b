/** Adds to the fix of a cause how the producer's setting is written in the client that has sent the record. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { BatchSend } from '../../src/trace/timeline/batch-sends.ts'
import { clientNamed } from './client-advice.ts'
import type { Scene } from './scene.ts'

interface Spelling {
  readonly acks: string
  readonly idempotence: string
}

const OURS: Spelling = { acks: 'set `acks: -1`', idempotence: 'set `enableIdempotence: true` and `acks: -1`' }

/** librdkafka and Kafka's Java client use the names that the usual fixes have. */
const SPELLINGS: Readonly<Record<string, Spelling>> = {
  producerConfig: OURS,
  'context.producer()': OURS,
  kafkajs: {
    acks: 'pass `acks: -1` to `send()`, or leave it out',
    idempotence: 'pass `idempotent: true` to `kafka.producer()`, and let it retry: a second `send()` is a new record',
  },
  '@platformatic/kafka': { acks: 'set `acks: -1`', idempotence: 'set `idempotent: true`' },
  aiokafka: { acks: "set `acks='all'`", idempotence: 'set `enable_idempotence=True`' },
  'kafka-python': { acks: "set `acks='all'`", idempotence: 'set `enable_idempotence=True`' },
  sarama: {
    acks: 'set `Producer.RequiredAcks = sarama.WaitForAll`',
    idempotence: 'set `Producer.Idempotent = true` and `Net.MaxOpenRequests = 1`',
  },
  'franz-go': {
    acks: 'use `kgo.RequiredAcks(kgo.AllISRAcks())`',
    idempotence: 'leave out `kgo.DisableIdempotentWrite()`',
  },
  'kafka-go': {
    acks: 'set `RequiredAcks: kafka.RequireAll` in the `Writer`',
    idempotence: 'the `Writer` has no idempotence, so readers must drop the second copy',
  },
}

export function withProducerAdvice(cause: Cause, setting: keyof Spelling, send: BatchSend, scene: Scene): Cause {
  const client = clientOf(send, scene)
  // kafkajs does not name itself to brokers, so with a `clientId` of the user's it can only be presumed.
  const told = client ?? (scene.isReal === true ? '' : 'kafkajs')
  const advice = SPELLINGS[told]?.[setting]
  const where = SPELLINGS[told] === OURS ? `\`${told}\`` : told
  return {
    ...cause,
    ...(advice !== undefined && { fix: `${cause.fix} In ${where}, ${advice}.` }),
    ...(client !== undefined && { evidence: { ...cause.evidence, client } }),
  }
}

function clientOf({ client, clientId }: BatchSend, { timeline, isReal }: Scene): string | undefined {
  const own = timeline.events.filter(({ host }) => host === client)
  if (isReal !== true && !own.some(({ code }) => code === 'service-sent'))
    return own.some(({ code }) => code === 'call-begun') ? 'context.producer()' : 'producerConfig'
  const names = [...own.flatMap(({ code, fields }) => (code === 'service-names-client' ? fields.name : [])), clientId]
  if (names.some(name => name.includes('platformatic'))) return '@platformatic/kafka'
  return clientNamed(names)?.name ?? (clientId === 'kafkajs' ? clientId : undefined)
}
