/**
 * The failures of random trials that a campaign has announced, but not yet shrunk. An experiment of the sweep often
 * shows the same failure with one fault, so it shrinks in far fewer runs and has a clearer cause. If none does, the
 * random trial runs again and is shrunk then.
 */
import { includesReason } from '../../../trial/same-failure.ts'
import type { TrialSummary } from '../trial-summary.ts'

interface Postponed {
  readonly reason: string
  readonly hasCause: boolean
  /** The index of the first trial for which it no longer waits. */
  readonly until: number
  state: 'waiting' | 'due' | 'running'
  /** Absent until the first run of the trial has ended. */
  result?: TrialSummary
}

const hasCause = ({ early }: TrialSummary): boolean => (early?.causes.length ?? 0) > 0

export class PostponedFailures {
  private readonly byIndex = new Map<number, Postponed>()
  private readonly deliver: (result: TrialSummary) => void

  /** @param deliver gets the final result of each trial that `hold` has accepted */
  constructor(deliver: (result: TrialSummary) => void) {
    this.deliver = deliver
  }

  add(found: TrialSummary, reason: string, until: number): void {
    this.byIndex.set(found.index, { reason, until, hasCause: hasCause(found), state: 'waiting' })
  }

  /** @returns true if the trial is postponed, so that its result is not final */
  hold(result: TrialSummary): boolean {
    const postponed = this.byIndex.get(result.index)
    if (postponed !== undefined) postponed.result = result
    return postponed !== undefined
  }

  /** @returns true if `found` has replaced a waiting failure, which then counts as its repetition */
  replaceBy(found: TrialSummary, reason: string): boolean {
    const isRandom = found.early?.waitsUntil !== undefined
    const { size } = this.byIndex
    for (const [index, one] of this.byIndex) {
      const isBetter = hasCause(found) === one.hasCause ? !isRandom : hasCause(found)
      if (one.state !== 'waiting' || !isBetter || !includesReason(reason, one.reason)) continue
      this.byIndex.delete(index)
      if (one.result !== undefined) this.deliver(one.result)
    }
    return this.byIndex.size < size
  }

  /** Ends the wait of the failures that no trial from this index on may replace. */
  expire(index: number): void {
    for (const one of this.byIndex.values()) if (one.state === 'waiting' && one.until <= index) one.state = 'due'
  }

  /** @returns the index of a trial that must now run again */
  takeDue(): number | undefined {
    const due = [...this.byIndex].find(([, { state, result }]) => state === 'due' && result !== undefined)
    if (due !== undefined) due[1].state = 'running'
    return due?.[0]
  }

  isRunning(index: number): boolean {
    return this.byIndex.get(index)?.state === 'running'
  }

  /** If the second run was interrupted or did not fail, the failure of the first run is reported unshrunk. */
  finish(index: number, again?: TrialSummary): void {
    const { result } = this.byIndex.get(index)!
    this.byIndex.delete(index)
    if (again?.failure !== undefined) this.deliver(again)
    else if (result !== undefined) this.deliver({ ...result, isRepeated: false })
  }

  finishAll(): void {
    for (const index of this.byIndex.keys()) this.finish(index)
  }
}
