/**
 * Lends experiments to other threads, because an experiment mostly waits. A thread can only pass them: after any other
 * outcome they return to the queue, so the sweep itself finds and confirms each failure.
 */
import type { Experiment } from '../../plan/sweep/experiment.ts'
import type { Share, ShareResult, ShareRunner } from './run-share.ts'
import type { PlannedSweep } from './planned-sweep.ts'

/** Fewer are not worth the start of further processes. */
const MIN_SHARE = 5
const MAX_SHARE = 40

export class SweepHelpers {
  readonly results: ShareResult[] = []
  private readonly idle: ShareRunner[]
  private readonly running = new Set<Promise<void>>()
  private readonly stopped = new AbortController()
  private readonly signal: AbortSignal

  constructor(runners: readonly ShareRunner[], interrupt: AbortSignal | undefined) {
    this.signal = AbortSignal.any([this.stopped.signal, interrupt ?? []].flat())
    this.idle = [...runners]
  }

  lend(planned: PlannedSweep, shareOf: (experiments: readonly Experiment[], number: number) => Share): void {
    while (this.idle.length > 0 && !this.signal.aborted) {
      const experiments = planned.lend(this.idle.length + 1, MIN_SHARE, MAX_SHARE)
      if (experiments.length === 0) return
      const runner = this.idle.pop()!
      const share = shareOf(experiments, this.results.length + this.running.size)
      // The sweep meets the same error itself, unless it came from running beside the sweep.
      const done: Promise<void> = runner(share, this.signal)
        .catch((): ShareResult => ({ tried: [] }))
        .then(result => {
          this.running.delete(done)
          this.results.push(result)
          planned.takeBack(experiments, result.tried)
          if (result.tried.length > 0) this.idle.push(runner)
        })
      this.running.add(done)
    }
  }

  async finish(): Promise<void> {
    await Promise.all(this.running)
  }

  /** A failure is confirmed without the load of other runs. */
  stop(): Promise<void> {
    this.stopped.abort()
    return this.finish()
  }
}
