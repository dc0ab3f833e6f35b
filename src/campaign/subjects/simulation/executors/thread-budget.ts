/**
 * Decides how many threads a campaign uses unless the user has chosen a number. It begins with one, and adds more while
 * there are idle processors and free memory, and while the remaining trials repay the warm-up of another thread.
 */
import { cpus } from 'node:os'
import { freeMemory, totalMemory, wholeProcessors } from '../../../../base/runtime/machine-limits.ts'
import type { RemainingWork } from './executor.ts'
import { ProcessorShare } from './processor-share.ts'

/** A thread with a service and its PostgreSQL needs about this much. Larger threads are measured. */
const BYTES_OF_A_THREAD = 600 * 2 ** 20
/** A new thread spends about as long on loading and compiling as on this many short trials. */
const TRIALS_FOR_A_THREAD = 10
const FIRST_LOOK_MS = 250
const LOOK_EVERY_MS = 1_000

/** The most threads or worker processes that this machine or container has room for. */
export const defaultJobs = (): number =>
  Math.max(1, Math.min(wholeProcessors(), Math.floor(totalMemory() / BYTES_OF_A_THREAD)))

export interface BudgetFacts {
  readonly threads: number
  /** Those of them that have not finished a trial, and so do not have their memory yet. */
  readonly coldThreads: number
  /** This campaign's part of the processors. */
  readonly share: number
  /** The processors that this process has used lately, and those that were idle. */
  readonly obtainable: number
  readonly freeBytes: number
  readonly bytesOfThread: number
  readonly remaining: RemainingWork
  /** From the start of a thread to its first result, and the mean of later trials. Absent until both are known. */
  readonly measured?: { readonly warmUpMs: number; readonly trialMs: number } | undefined
}

export function threadsThatFit(facts: BudgetFacts): number {
  const { threads, coldThreads, freeBytes, bytesOfThread, remaining, measured } = facts
  const room = freeBytes / bytesOfThread
  // Half a thread's memory stays free, for shrinking and reports.
  const byMemory = room < 0.25 ? threads - 1 : threads + Math.max(0, Math.floor(room - coldThreads - 0.5))
  const trialsOfWarmUp = measured ? Math.min(TRIALS_FOR_A_THREAD, measured.warmUpMs / measured.trialMs) : undefined
  const byWork = Math.floor(remaining.trials / Math.max(1, trialsOfWarmUp ?? TRIALS_FOR_A_THREAD))
  const byTime = remaining.ms > 2 * (measured?.warmUpMs ?? 0) ? Infinity : 0
  // A thread that runs already has paid for its warm-up.
  const wanted = Math.max(threads, Math.min(Math.round(facts.obtainable), byWork, byTime))
  return Math.max(1, Math.min(wanted, byMemory, facts.share))
}

function processorSample() {
  const all = cpus().map(({ times }) => times)
  const { user, system } = process.cpuUsage()
  return {
    at: performance.now(),
    obtainableMs: all.reduce((sum, { idle }) => sum + idle, (user + system) / 1_000),
    // Some sandboxes report no times.
    isKnown: all.some(times => times.idle + times.user > 0),
  }
}

export class ThreadBudget {
  /** The number of threads that the campaign may use now. */
  threads: number
  private readonly most: number
  private readonly remaining: () => RemainingWork
  private readonly share = new ProcessorShare()
  private readonly bytesAtStart = process.memoryUsage.rss()
  private bytesOfThread = BYTES_OF_A_THREAD
  private sample = processorSample()
  private timer = setTimeout(() => this.renew(), FIRST_LOOK_MS).unref()
  /** When each thread was allowed, or has had its latest result. */
  private readonly since: number[] = []
  private readonly warm = new Set<number>()
  private warmUpMs = 0
  private readonly later = { trials: 0, ms: 0 }

  /** @param kept the threads that an earlier campaign has left */
  constructor(most: number, kept: number, remaining: () => RemainingWork) {
    this.most = most
    this.remaining = remaining
    this.threads = Math.max(1, Math.min(most, kept, this.share.threads))
    this.since.push(...Array<number>(this.threads).fill(performance.now()))
  }

  onResult(place: number): void {
    const now = performance.now()
    const ms = now - (this.since[place] ?? now)
    this.since[place] = now
    if (this.warm.has(place)) {
      this.later.trials++
      this.later.ms += ms
    } else this.warmUpMs = Math.max(this.warmUpMs, ms)
    this.warm.add(place)
  }

  end(): void {
    clearTimeout(this.timer)
    this.share.end()
  }

  private renew(): void {
    const { threads, warm, later, share } = this
    const warmThreads = [...warm].filter(place => place < threads).length
    const grownBytes = process.memoryUsage.rss() - this.bytesAtStart
    // The process keeps the memory of a thread that has ended for a while.
    this.bytesOfThread = Math.max(this.bytesOfThread, grownBytes / this.since.length)
    const fitting = threadsThatFit({
      threads,
      coldThreads: threads - warmThreads,
      share: Math.min(this.most, share.threads),
      obtainable: threads < this.most ? this.obtainable() : threads,
      // The other campaigns see the same free memory.
      freeBytes: freeMemory() / share.campaigns,
      bytesOfThread: this.bytesOfThread,
      remaining: this.remaining(),
      measured: later.trials > 0 ? { warmUpMs: this.warmUpMs, trialMs: later.ms / later.trials } : undefined,
    })
    for (let place = threads; place < fitting; place++) {
      warm.delete(place)
      this.since[place] = performance.now()
    }
    this.threads = fitting
    this.timer = setTimeout(() => this.renew(), LOOK_EVERY_MS).unref()
  }

  /** No file tells of a share without a quota, or of the other programs on the machine. */
  private obtainable(): number {
    const before = this.sample
    const after = (this.sample = processorSample())
    return after.isKnown ? (after.obtainableMs - before.obtainableMs) / (after.at - before.at) : Infinity
  }
}
