/** Transactions of a service. */
import type { ObservationOf } from '../../../../simulator/api/observation.ts'
import { ErrorCode, errorName, isRetriable } from '../../../protocol/errors.ts'
import type { TappedExchange, Subscriber } from '../tap.ts'
import type { ServiceContext } from './observed-service.ts'

/** Errors after which a producer no longer owns its transactional id. */
const FENCED: ReadonlySet<number> = new Set([ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH])

interface Producer {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

export class ObservedTransactions implements Subscriber<string> {
  private readonly context: ServiceContext
  /** Transactional ids with an open transaction. */
  private readonly open = new Set<string>()

  constructor(context: ServiceContext) {
    this.context = context
  }

  initProducerId({ request: { transactionalId }, onResponse }: TappedExchange<'initProducerId'>): void {
    if (transactionalId === null) return
    onResponse(({ errorCode, producerId, producerEpoch }) => {
      if (errorCode !== 0) return
      this.open.delete(transactionalId)
      this.observe('initialized', { transactionalId, producerId, producerEpoch })
    })
  }

  addPartitionsToTxn({ request }: TappedExchange<'addPartitionsToTxn'>): void {
    const transactionalId = request.v3AndBelowTransactionalId
    if (this.open.has(transactionalId)) return
    this.open.add(transactionalId)
    this.observe('begin', {
      transactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
    })
  }

  endTxn({ request: { committed, ...producer }, onResponse }: TappedExchange<'endTxn'>): void {
    onResponse(({ errorCode }) => {
      // The client asks again.
      if (isRetriable(errorCode)) return
      this.open.delete(producer.transactionalId)
      if (errorCode === 0) this.observe(committed ? 'commit' : 'abort', producer)
      else this.observe(FENCED.has(errorCode) ? 'fenced' : 'fatal-error', producer, errorName(errorCode))
    })
  }

  private observe(
    phase: ObservationOf<'client-transaction'>['phase'],
    { transactionalId, producerId, producerEpoch }: Producer,
    error?: string,
  ): void {
    const failure = error === undefined ? {} : { error }
    this.context.env.observe({
      kind: 'client-transaction',
      transactionalId,
      phase,
      ...(error === undefined ? { producerId, producerEpoch } : { producerId: -1, producerEpoch: -1 }),
      ...failure,
    })
  }
}
