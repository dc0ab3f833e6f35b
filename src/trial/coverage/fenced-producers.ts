/** Finds the marks for producers that go on although the coordinator has aborted their transaction. */
import type { ObservationOf } from '../../simulator/api/observation.ts'

const MARKS = { 'timed-out': 'producer-goes-on-after-timeout', takeover: 'zombie-goes-on-during-takeover' } as const

export class FencedProducers {
  /** By transactional id: why its transaction was aborted, as long as no producer has a newer epoch. */
  private readonly causes = new Map<string, keyof typeof MARKS>()

  /** Returns the mark that this event reaches, if any. */
  follow(event: ObservationOf<'transaction-timed-out' | 'client-transaction'>): string | undefined {
    const { transactionalId } = event
    const step = event.kind === 'transaction-timed-out' ? 'timed-out' : event.phase
    if (step === 'timed-out' || step === 'takeover') {
      this.causes.set(transactionalId, step)
      return undefined
    }
    const cause = this.causes.get(transactionalId)
    this.causes.delete(transactionalId)
    return cause !== undefined && (step === 'fenced' || step === 'abortable-error') ? MARKS[cause] : undefined
  }
}
