/**
 * Lets a trial run again while no other thread of the process works. Some versions of Node know only the processor time
 * of all threads together, so that a trial reaches its limit by the work of others.
 */
import { setTimeout as sleep } from 'node:timers/promises'

const LOOK_EVERY_MS = 100

export interface TrialThread {
  /** False while it has no trial, or waits for its campaign. */
  readonly isWorking: boolean
}

export class RunningAlone {
  readonly threads = new Set<TrialThread>()
  /** Those that wait for their turn or have it, with the indices of their trials. */
  private readonly suspects = new Map<TrialThread, number>()

  isAlone(own: TrialThread): boolean {
    return [...this.threads].every(other => other === own || !other.isWorking)
  }

  /** Calls `start` when the others have ended their trials. The earliest trial comes first: it may end the campaign. */
  async inTurn(own: TrialThread, index: number, start: () => void): Promise<void> {
    this.suspects.set(own, index)
    const isNext = (): boolean => [...this.suspects.values()].every(other => other >= index)
    do await sleep(LOOK_EVERY_MS)
    while (!this.isAlone(own) || !isNext())
    // It still holds up new trials, but no other suspect: its failure may have to wait for the result of one.
    this.suspects.set(own, Infinity)
    start()
  }

  endTurn(own: TrialThread): void {
    this.suspects.delete(own)
  }

  /** Resolves when a new trial may begin. */
  async untilFree(): Promise<void> {
    while (this.suspects.size > 0) await sleep(LOOK_EVERY_MS)
  }
}
