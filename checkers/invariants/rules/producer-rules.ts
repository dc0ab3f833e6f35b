/** What the reference producer promises about its requests, and about the results that it reports. */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ErrorCode, errorName, isRetriable } from '../../../src/kafka/protocol/errors.ts'
import {
  baseSequenceOf,
  crcOf,
  HEADER_SIZE,
  isTransactionalOf,
  lastSequenceOf,
  producerEpochOf,
  producerIdOf,
} from '../../../src/kafka/protocol/records/record-batch.ts'
import type { Rule } from './rule-monitor.ts'
import { type Asked, entry, type Watch } from './watch.ts'

const { NONE } = ErrorCode

interface Batch {
  readonly producerId: number
  /** Producer id and epoch. */
  readonly producer: string
  /** `topic-partition`, whether the request names the topic or its id. */
  readonly target: string
  readonly name: string
  readonly topicId: string
  readonly index: number
  readonly records: Uint8Array
}

const producerOf = (one: { readonly producerId: number; readonly producerEpoch: number }): string =>
  `${one.producerId}/${one.producerEpoch}`

type OnBatch = (batch: Batch, client: string, errorCode: number) => void

/** The batches of idempotent and transactional producers, when they are sent and when their result arrives. */
export function producedBatches(watch: Watch): { readonly sent: OnBatch[]; readonly answered: OnBatch[] } {
  const listeners = { sent: [] as OnBatch[], answered: [] as OnBatch[] }
  const open = new Map<Asked<'Produce'>, Batch[]>()
  const names = new Map<string, string>()
  watch.on('topic-created', ({ topic, topicId }) => names.set(topicId, topic))
  watch.sent('Produce', exchange => {
    const batches: Batch[] = []
    for (const { name, topicId, partitionData } of exchange.request.topicData)
      for (const { index, records } of partitionData) {
        const producerId = records === null || records.length < HEADER_SIZE ? -1 : producerIdOf(records, 0)
        if (records === null || producerId < 0) continue
        const producer = producerOf({ producerId, producerEpoch: producerEpochOf(records, 0) })
        batches.push({
          producerId,
          producer,
          target: `${name || (names.get(topicId) ?? topicId)}-${index}`,
          name,
          topicId,
          index,
          records,
        })
      }
    if (batches.length > 0) open.set(exchange, batches)
    for (const batch of batches) for (const listener of listeners.sent) listener(batch, exchange.client, NONE)
  })
  watch.delivered('Produce', exchange => {
    for (const batch of open.get(exchange) ?? []) {
      const topic = exchange.response.responses.find(one => one.name === batch.name && one.topicId === batch.topicId)
      const result = topic?.partitionResponses.find(one => one.index === batch.index)
      for (const listener of listeners.answered)
        listener(batch, exchange.client, result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR)
    }
    open.delete(exchange)
  })
  return listeners
}

const isWritten = (errorCode: number): boolean =>
  errorCode === NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER

const repeatsOnlyFailed: Rule = {
  id: 'repeats-only-failed',
  says: 'A producer does not send a batch again that was acknowledged, or refused as invalid',
  watch(watch, broke) {
    const batches = watch.view(producedBatches)
    const done = watch.perProcess(() => new Map<number, Batch>())
    batches.answered.push((batch, client, errorCode) => {
      if (isWritten(errorCode) || errorCode === ErrorCode.INVALID_RECORD)
        done(client).set(crcOf(batch.records, 0), batch)
    })
    batches.sent.push(({ producer, target, records }, client) => {
      const before = done(client).get(crcOf(records, 0))
      const sequence = baseSequenceOf(records, 0)
      if (before?.producer === producer && before.target === target && baseSequenceOf(before.records, 0) === sequence)
        broke(
          client,
          `sends sequence ${sequence} of producer ${producer} to ${target} again, although that batch was ` +
            'already acknowledged or refused as invalid',
        )
    })
  },
}

/**
 * The wire does not show this: a batch that has lost its place waits until it expires, and is rarely sent again. A
 * producer reports only the batches that may be in a log, so the order of the others is not checked.
 */
const renumbersInOrder: Rule = {
  id: 'renumbers-in-order',
  says: 'A producer that renumbers the batches of a partition for a new epoch keeps them in the order of their sends',
  watch(watch, broke) {
    // A producer renumbers all batches at once. Later, another producer may have the same id and epoch.
    const latest = watch.perProcess(() => ({ at: -1, batches: [] as ObservationOf<'client-renumbered'>[] }))
    watch.on('client-renumbered', (batch, node) => {
      const { topic, partition, producerId, fromEpoch, toEpoch, fromSequence, toSequence } = batch
      const known = latest(node)
      if (known.at !== watch.now) Object.assign(known, { at: watch.now, batches: [] })
      const other = known.batches.find(
        one =>
          one.topic === topic &&
          one.partition === partition &&
          one.producerId === producerId &&
          one.fromEpoch === fromEpoch &&
          one.toEpoch === toEpoch &&
          Math.sign(one.fromSequence - fromSequence) !== Math.sign(one.toSequence - toSequence),
      )
      known.batches.push(batch)
      if (other !== undefined)
        broke(
          node,
          `renumbers sequence ${fromSequence} of ${topic}-${partition} to ${toSequence} for epoch ${toEpoch} of ` +
            `producer ${producerId}, although it has renumbered sequence ${other.fromSequence} to ${other.toSequence}`,
          { topic, partition },
        )
    })
  },
}

/** What the wire shows of the open transaction of one producer id and epoch. */
interface Transaction {
  readonly transactionalId: string
  /** By target: the highest sequence that was sent, and the highest that was acknowledged. */
  readonly sequences: Map<string, { sent: number; written: number }>
  /** The outcome that its EndTxn asks for, and the outcome that the coordinator has confirmed. */
  asked?: boolean
  confirmed?: boolean
  error?: number
}

const ABORTING: ReadonlySet<number> = new Set([
  ErrorCode.TRANSACTION_ABORTABLE,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_INSTANCE_ID,
])

function openTransactions(watch: Watch): (client: string) => Map<string, Transaction> {
  const open = watch.perProcess(() => new Map<string, Transaction>())
  // A coordinator that has lost its log may give two producers of a process the same id and epoch.
  const given = watch.perProcess(() => ({ epochs: new Set<string>(), isShared: false }))
  for (const api of ['InitProducerId', 'EndTxn'] as const)
    watch.delivered(api, ({ client, response }) => {
      const known = given(client)
      if (response.errorCode !== NONE || response.producerId < 0) return
      known.isShared ||= known.epochs.has(producerOf(response))
      known.epochs.add(producerOf(response))
      if (known.isShared) open(client).clear()
    })
  watch.on('client-transaction', (event, node) => {
    if (event.phase === 'begin' && !given(node).isShared)
      open(node).set(producerOf(event), { transactionalId: event.transactionalId, sequences: new Map() })
  })
  const batches = watch.view(producedBatches)
  const sequencesOf = ({ producer, target }: Batch, client: string) => {
    const transaction = open(client).get(producer)
    return transaction && entry(transaction.sequences, target, () => ({ sent: -1, written: -1 }))
  }
  batches.sent.push((batch, client) => {
    const known = sequencesOf(batch, client)
    if (known !== undefined) known.sent = Math.max(known.sent, lastSequenceOf(batch.records, 0))
  })
  batches.answered.push((batch, client, errorCode) => {
    const known = sequencesOf(batch, client)
    if (known !== undefined && isWritten(errorCode))
      known.written = Math.max(known.written, lastSequenceOf(batch.records, 0))
  })
  watch.delivered('TxnOffsetCommit', ({ client, request, response }) => {
    const error = response.topics
      .flatMap(({ partitions }) => partitions)
      .find(({ errorCode }) => ABORTING.has(errorCode))
    const transaction = open(client).get(producerOf(request))
    if (transaction !== undefined && error !== undefined) transaction.error = error.errorCode
  })
  watch.delivered('EndTxn', ({ client, request, response }) => {
    const transaction = open(client).get(producerOf(request))
    if (transaction !== undefined && response.errorCode === NONE) transaction.confirmed = request.committed
  })
  return open
}

const commitsWhole: Rule = {
  id: 'commits-whole',
  says:
    'A producer asks for a commit only when all its batches are acknowledged and nothing in the ' +
    'transaction has failed',
  watch(watch, broke) {
    const open = watch.view(openTransactions)

    watch.sent('EndTxn', ({ client, request }) => {
      const { transactionalId, committed } = request
      const transaction = open(client).get(producerOf(request))
      if (transaction === undefined || !committed) return
      if (transaction.error !== undefined)
        broke(
          client,
          `commits the transaction of ${transactionalId}, although its TxnOffsetCommit has failed with ` +
            `${errorName(transaction.error)}`,
          { transactionalId },
        )

      for (const [target, { sent, written }] of transaction.sequences)
        if (written < sent)
          broke(
            client,
            `commits the transaction of ${transactionalId}, although sequence ${sent} to ${target} is not ` +
              'acknowledged',
            { transactionalId },
          )
    })
  },
}

const writesInTransaction: Rule = {
  id: 'writes-in-transaction',
  says: 'A producer sends transactional records only between the beginning of a transaction and its EndTxn',
  watch(watch, broke) {
    const open = watch.view(openTransactions)
    watch.sent('EndTxn', ({ client, request }) => {
      const transaction = open(client).get(producerOf(request))
      if (transaction !== undefined) transaction.asked = request.committed
    })
    watch.view(producedBatches).sent.push(({ producer, target, records }, client) => {
      const transaction = open(client).get(producer)
      if (isTransactionalOf(records, 0) ? transaction?.asked !== undefined : transaction !== undefined)
        broke(
          client,
          isTransactionalOf(records, 0)
            ? `sends a transactional batch of producer ${producer} to ${target}, although it has sent EndTxn`
            : `sends a non-transactional batch to ${target}, although producer ${producer} has begun a transaction`,
        )
    })
  },
}

const FENCING: ReadonlySet<number> = new Set([ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH])

const stopsWhenFenced: Rule = {
  id: 'stops-when-fenced',
  says: 'A producer that its coordinator has fenced asks for nothing more in that epoch',
  watch(watch, broke) {
    const fenced = watch.perProcess(() => new Set<string>())
    // A coordinator that has lost its log hands out an epoch again.
    watch.delivered('InitProducerId', ({ client, response }) => fenced(client).delete(producerOf(response)))
    watch.delivered('EndTxn', ({ client, response }) => fenced(client).delete(producerOf(response)))
    for (const api of ['EndTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit'] as const) {
      watch.delivered(api, ({ client, request, response }) => {
        const errorCode = 'topics' in response ? response.topics[0]?.partitions[0]?.errorCode : response.errorCode
        if (FENCING.has(errorCode ?? NONE)) fenced(client).add(producerOf(request))
      })
      watch.sent(api, ({ client, request }) => {
        const { transactionalId } = request
        if (fenced(client).has(producerOf(request)))
          broke(
            client,
            `sends ${api} for ${transactionalId}, although it was told that producer ${producerOf(request)} is ` +
              'fenced',
            {
              transactionalId,
            },
          )
      })
    }
  },
}

const CODES: Readonly<Record<string, number | undefined>> = ErrorCode

const reportsOutcome: Rule = {
  id: 'reports-outcome',
  says: 'A producer reports the outcome that the coordinator has confirmed, and no retriable error as fatal',
  watch(watch, broke) {
    const open = watch.view(openTransactions)
    watch.on('client-transaction', (event, node) => {
      const { transactionalId, phase, error = '' } = event
      const code = CODES[error]
      if (phase === 'fatal-error' && code !== undefined && isRetriable(code))
        broke(node, `treats ${error} as fatal for ${transactionalId}, although it is retriable`, { transactionalId })
      const transaction = open(node).get(producerOf(event))
      if (transaction === undefined || (phase !== 'commit' && phase !== 'abort')) return
      if (transaction.confirmed !== (phase === 'commit'))
        broke(node, `reports the ${phase} of ${transactionalId}, although the coordinator has not confirmed it`, {
          transactionalId,
        })
    })
  },
}

export const PRODUCER_RULES: readonly Rule[] = [
  repeatsOnlyFailed,
  renumbersInOrder,
  commitsWhole,
  writesInTransaction,
  stopsWhenFenced,
  reportsOutcome,
]
