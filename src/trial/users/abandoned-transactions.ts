/**
 * Finds transactions that a user's client left open when it died, because it came back with another transactional id.
 * Only a producer with the same id ends such a transaction before its timeout.
 */
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import { DRAIN_HOST } from '../../backend/reserved-hosts.ts'

export interface AbandonedTransaction {
  readonly host: string
  readonly transactionalId: string
  /** The id with which the client came back. */
  readonly successor: string
  /** Present if the coordinator has aborted it at this timeout. */
  readonly timeoutMs?: number
}

export class AbandonedTransactions implements Observer {
  /** By transactional id: the process that uses it. */
  private readonly owners = new Map<string, { readonly host: string; readonly incarnation: number }>()
  /** Ids whose transaction is open at the coordinator. */
  private readonly open = new Set<string>()
  private readonly abandoned = new Map<string, AbandonedTransaction>()

  get all(): readonly AbandonedTransaction[] {
    return [...this.abandoned.values()]
  }

  wants(kind: ObservationKind): boolean {
    return kind === 'client-transaction' || kind === 'transaction-state' || kind === 'transaction-timed-out'
  }

  observe(event: Observation, node: string, incarnation: number): void {
    if (event.kind === 'transaction-state') {
      if (event.state === 'Ongoing') this.open.add(event.transactionalId)
      else this.open.delete(event.transactionalId)
    } else if (event.kind === 'transaction-timed-out') {
      const known = this.abandoned.get(event.transactionalId)
      if (known !== undefined) this.abandoned.set(event.transactionalId, { ...known, timeoutMs: event.timeoutMs })
    } else if (event.kind === 'client-transaction' && event.phase === 'initialized' && node !== DRAIN_HOST)
      this.initialized(event.transactionalId, node, incarnation)
  }

  private initialized(successor: string, host: string, incarnation: number): void {
    // A process may have several producers, and start them in any order.
    this.abandoned.delete(successor)
    this.owners.set(successor, { host, incarnation })
    for (const transactionalId of this.open) {
      const owner = this.owners.get(transactionalId)
      if (owner?.host === host && owner.incarnation < incarnation && !this.abandoned.has(transactionalId))
        this.abandoned.set(transactionalId, { host, transactionalId, successor })
    }
  }
}
