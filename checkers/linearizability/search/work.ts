/**
 * Counts the work and the memory of all searches of one check. Both follow from the history and the model alone, so a
 * limit is reached at the same place on every machine. Only `deadline` depends on time.
 */

export interface LinearizabilityLimits {
  /** In steps. */
  readonly budget: number
  /** Called regularly; true: the time is up. */
  readonly deadline?: (() => boolean) | undefined
}

/** A unit of work is about one lookup in a table. A step is about the work of placing one operation. */
export const WORK_PER_STEP = 32
export const MAX_BYTES = 2 ** 30
const WORK_BETWEEN_LOOKS = 1 << 15

export class Work {
  spent = 0
  /** An estimate of the memory that the searches hold now. */
  bytes = 0
  /** The number of configurations that the searches have stored. */
  configurations = 0
  private end = 0
  private deadline: LinearizabilityLimits['deadline']
  private nextLook = 0
  private isLate = false

  constructor(limits: LinearizabilityLimits) {
    this.renew(limits)
  }

  /** The limit that has been reached, if any. */
  get exhausted(): 'time' | 'budget' | 'memory' | undefined {
    if (this.isLate) return 'time'
    if (this.spent >= this.end) return 'budget'
    return this.bytes > MAX_BYTES ? 'memory' : undefined
  }

  get left(): number {
    return this.end - this.spent
  }

  /** Replaces the limits. The new budget counts from now. */
  renew({ budget, deadline }: LinearizabilityLimits): void {
    this.end = this.spent + budget * WORK_PER_STEP
    this.deadline = deadline
    this.isLate = false
  }

  /** Whether a search may go on that has to pause when `spent` reaches `until`. */
  allows(until: number): boolean {
    if (this.spent >= this.nextLook) this.lookAtClock()
    return this.spent < until && this.spent < this.end && this.bytes <= MAX_BYTES && !this.isLate
  }

  lookAtClock(): void {
    this.nextLook = this.spent + WORK_BETWEEN_LOOKS
    this.isLate ||= this.deadline?.() === true
  }
}
