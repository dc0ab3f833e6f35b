/** What a transaction coordinator and the leaders that write its markers promise (KIP-98, KIP-890). */
import type { Micros } from '../../../src/base/time.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { hasCommittedSince } from './group-rules.ts'
import { replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { type Asked, entry, type Watch } from './watch.ts'

const { NONE } = ErrorCode

type State = ObservationOf<'transaction-state'>

interface TransactionViews {
  /** The states that this process has had for the id, the oldest first. */
  of(host: string, transactionalId: string): readonly { readonly state: State; readonly at: Micros }[]
  /** The states from the arrival of a request until now. */
  during(exchange: Pick<Asked<'EndTxn'>, 'server' | 'arrivedAt'>, transactionalId: string): State[]
}

function transactionViews(watch: Watch): TransactionViews {
  const hosts = watch.perProcess(() => new Map<string, { state: State; at: Micros }[]>())
  const of = (host: string, id: string): { state: State; at: Micros }[] => entry(hosts(host), id, () => [])
  watch.on('transaction-state', (state, node) => of(node, state.transactionalId).push({ state, at: watch.now }))
  return {
    of,
    during({ server, arrivedAt }, id) {
      const all = of(server, id)
      return all
        .slice(
          Math.max(
            0,
            all.findLastIndex(({ at }) => at < arrivedAt),
          ),
        )
        .map(({ state }) => state)
    },
  }
}

/** Calls `each` for two states that follow each other under one coordinator. */
export function onTransition(
  watch: Watch,
  each: (before: State, now: State, node: string, since: Micros) => void,
): void {
  const transactions = watch.view(transactionViews)
  watch.on('transaction-state', (now, node) => {
    const before = transactions.of(node, now.transactionalId).at(-2)
    if (before?.state.coordinatorEpoch === now.coordinatorEpoch && before.state.offset < now.offset)
      each(before.state, now, node, before.at)
  })
}

const textOf = ({ state, producerId, producerEpoch, partitions }: State): string =>
  `${state} (producer ${producerId}, epoch ${producerEpoch}, partitions [${partitions.join(' ')}])`

const FINISHED = ['Empty', 'CompleteCommit', 'CompleteAbort', 'Dead']
const SOURCES: Readonly<Record<string, readonly string[]>> = {
  Ongoing: ['Ongoing', ...FINISHED],
  PrepareCommit: ['Ongoing'],
  PrepareAbort: ['Ongoing', ...FINISHED],
  CompleteCommit: ['PrepareCommit'],
  CompleteAbort: ['PrepareAbort'],
}

const movesForward: Rule = {
  id: 'moves-forward',
  says: 'A transaction goes from ongoing through one decision to its end, and keeps its partitions until then',
  watch: (watch, broke) =>
    onTransition(watch, (before, now, node) => {
      const { transactionalId, state, partitions } = now
      const isLegal = (SOURCES[state] ?? FINISHED).includes(before.state)
      const loses = before.state === 'Ongoing' && before.partitions.some(one => !partitions.includes(one))
      const goesBack =
        before.state !== 'Dead' && now.producerId === before.producerId && now.producerEpoch < before.producerEpoch
      const why =
        (!isLegal && `${state} cannot follow ${before.state}`) ||
        (loses && 'an unfinished transaction must keep its partitions') ||
        (goesBack && 'a producer epoch must not decrease') ||
        (FINISHED.includes(state) && partitions.length > 0 && 'a finished transaction has no partitions')
      if (why)
        broke(node, `takes ${transactionalId} from ${textOf(before)} to ${textOf(now)}, although ${why}`, {
          transactionalId,
        })
    }),
}

interface Producer {
  readonly producerId: number
  readonly producerEpoch: number
}

const isOf = (state: State, { producerId, producerEpoch }: Producer): boolean =>
  state.producerId === producerId && state.producerEpoch === producerEpoch

/** The transactions of a request of a client or of a broker, each with the results of its partitions. */
function additionsOf({ request, response }: Asked<'AddPartitionsToTxn'>) {
  const { v3AndBelowTransactionalId: transactionalId, v3AndBelowProducerId, v3AndBelowProducerEpoch } = request
  const own = { transactionalId, producerId: v3AndBelowProducerId, producerEpoch: v3AndBelowProducerEpoch }
  if (request.transactions.length === 0) return [{ ...own, topics: response?.resultsByTopicV3AndBelow ?? [] }]
  return request.transactions.map(one => ({
    ...one,
    topics:
      response?.resultsByTransaction.find(result => result.transactionalId === one.transactionalId)?.topicResults ?? [],
  }))
}

const confirmsItsState: Rule = {
  id: 'confirms-its-state',
  says:
    'A coordinator confirms an epoch, a partition or an outcome only when its state has it for that ' +
    'producer and epoch',
  watch(watch, broke) {
    const transactions = watch.view(transactionViews)
    const expect = (
      exchange: Asked<'EndTxn'> | Parameters<TransactionViews['during']>[0],
      id: string,
      what: () => string,
      holds: (state: State) => boolean,
    ): void => {
      const states = transactions.during(exchange, id)
      if (!states.some(holds))
        broke(
          exchange.server,
          `confirms ${what()} for ${id}, although its transaction state is ` +
            `${states.map(textOf).at(-1) ?? 'unknown'}`,
          {
            transactionalId: id,
          },
        )
    }
    watch.responded('InitProducerId', exchange => {
      const { request, response } = exchange
      if (response.errorCode !== NONE || request.transactionalId === null) return
      const holds = (state: State): boolean => state.state === 'Empty' && isOf(state, response)
      expect(exchange, request.transactionalId, () => `epoch ${response.producerEpoch}`, holds)
    })
    watch.responded('AddPartitionsToTxn', exchange => {
      for (const added of additionsOf(exchange))
        for (const { name, resultsByPartition } of added.topics)
          for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
            if (partitionErrorCode !== NONE) continue
            const key = `${name}-${partitionIndex}`
            const holds = (state: State): boolean =>
              state.state === 'Ongoing' && isOf(state, added) && state.partitions.includes(key)
            expect(exchange, added.transactionalId, () => `${key} in epoch ${added.producerEpoch}`, holds)
          }
    })
    watch.responded('AddOffsetsToTxn', exchange => {
      const { request, response } = exchange
      const holds = (state: State): boolean => state.state === 'Ongoing' && isOf(state, request)
      if (response.errorCode === NONE)
        expect(exchange, request.transactionalId, () => `offsets in epoch ${request.producerEpoch}`, holds)
    })
    watch.responded('EndTxn', exchange => {
      const { transactionalId, producerId, producerEpoch, committed } = exchange.request
      const outcome = committed ? 'Commit' : 'Abort'
      // A decision may raise the epoch, or replace the id when the epochs are used up.
      const isEnded = (state: State): boolean =>
        isOf(state, exchange.request) ||
        isOf(state, { producerId, producerEpoch: producerEpoch + 1 }) ||
        (state.producerId !== producerId && state.producerEpoch === 0)
      const holds = (state: State): boolean => state.state.endsWith(outcome) && isEnded(state)
      if (exchange.response.errorCode === NONE)
        expect(exchange, transactionalId, () => `${outcome} in epoch ${producerEpoch}`, holds)
    })
  },
}

const fencesOthersOnly: Rule = {
  id: 'fences-others-only',
  says: 'A coordinator does not refuse the producer of an ongoing transaction as fenced or unknown',
  watch(watch, broke) {
    const transactions = watch.view(transactionViews)
    // A fence takes effect before its record is written, and stays if that fails.
    const fenced = watch.perProcess(() => new Set<State | undefined>())
    watch.on('transaction-decided', ({ transactionalId, isAsked }, node) => {
      if (!isAsked) fenced(node).add(transactions.of(node, transactionalId).at(-1)?.state)
    })
    const isRefusal = (code: number): boolean =>
      code === ErrorCode.PRODUCER_FENCED || code === ErrorCode.INVALID_TXN_STATE
    const check = (
      exchange: Parameters<TransactionViews['during']>[0],
      producer: Producer & { transactionalId: string },
    ): void => {
      const { transactionalId, producerEpoch } = producer
      const [state, next] = transactions.during(exchange, transactionalId)
      const since = transactions.of(exchange.server, transactionalId).at(-1)?.at ?? Infinity
      if (state?.state !== 'Ongoing' || next !== undefined || since >= exchange.arrivedAt) return
      if (isOf(state, producer) && !fenced(exchange.server).has(state) && !halfLoaded.has(exchange.server))
        broke(
          exchange.server,
          `refuses producer epoch ${producerEpoch} of ${transactionalId} as fenced or invalid, although its ` +
            `transaction is ${textOf(state)}`,
          {
            transactionalId,
          },
        )
    }
    const halfLoaded = new Set<string>()
    watch.on('coordinator-half-loaded', (_event, node) => halfLoaded.add(node))
    for (const api of ['EndTxn', 'AddOffsetsToTxn'] as const)
      watch.responded(api, exchange => isRefusal(exchange.response.errorCode) && check(exchange, exchange.request))
    watch.responded('AddPartitionsToTxn', exchange => {
      for (const added of additionsOf(exchange))
        if (added.topics.some(topic => topic.resultsByPartition.some(one => isRefusal(one.partitionErrorCode))))
          check(exchange, added)
    })
  },
}

const completesAfterMarkers: Rule = {
  id: 'completes-after-markers',
  says: 'A coordinator completes a transaction only when every partition has confirmed its marker',
  watch(watch, broke) {
    const confirmed = watch.perProcess(() => new Map<string, Micros>())
    // Kafka writes no marker to a partition that the metadata of the coordinator lacks.
    const skips = watch.perProcess(() => ({ at: -1 }))
    watch.on('mark', ({ name }, node) => name === 'marker-skipped-for-deleted-topic' && (skips(node).at = watch.now))
    watch.delivered('WriteTxnMarkers', ({ client, response }) => {
      for (const { producerId, topics } of response.markers)
        for (const { name, partitions } of topics)
          for (const { partitionIndex, errorCode } of partitions)
            if (errorCode === NONE) confirmed(client).set(`${producerId} ${name}-${partitionIndex}`, watch.now)
    })
    onTransition(watch, ({ transactionalId, producerId, partitions }, { state }, node, since) => {
      if (!state.startsWith('Complete') || skips(node).at >= since) return
      const missing = partitions.find(key => (confirmed(node).get(`${producerId} ${key}`) ?? -1) < since)
      if (missing !== undefined)
        broke(
          node,
          `completes the transaction of ${transactionalId}, although ${missing} has not confirmed its marker`,
          { transactionalId },
        )
    })
  },
}

const storesDecisions: Rule = {
  id: 'stores-decisions',
  says: 'A broker confirms a marker or a new epoch only when it has written a record, and that is committed',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const hasCommitted = hasCommittedSince(watch)
    watch.responded('WriteTxnMarkers', ({ server, arrivedAt, response }) => {
      for (const { name, partitions } of response.markers.flatMap(({ topics }) => topics))
        for (const { partitionIndex, errorCode } of partitions) {
          const view = replicas.find(server, name, '', partitionIndex)
          if (errorCode === NONE && view !== undefined && view.committedAppendAt < arrivedAt)
            broke(server, `confirms a transaction marker on ${view.key}, although it is not committed`, view.names)
        }
    })
    watch.responded('InitProducerId', ({ server, arrivedAt, request: { transactionalId }, response }) => {
      if (
        response.errorCode === NONE &&
        transactionalId !== null &&
        !hasCommitted(server, '__transaction_state', arrivedAt)
      )
        broke(
          server,
          `confirms a producer epoch of ${transactionalId}, although no record of it is committed in ` +
            '__transaction_state',
          { transactionalId },
        )
    })
  },
}

export const TRANSACTION_RULES: readonly Rule[] = [
  movesForward,
  confirmsItsState,
  fencesOthersOnly,
  completesAfterMarkers,
  storesDecisions,
]
