/**
 * Measures how much processor time and memory the runs of a sweep of real processes use, and derives how many runs fit
 * on this machine at once.
 */
import { cpus } from 'node:os'
import { ownUse } from '../../../backend/processes/process-table.ts'
import { freeMemory, usableProcessors } from '../../../base/runtime/machine-limits.ts'
import type { Millis } from '../../../base/time.ts'

/**
 * A run is allowed this multiple of its measured memory, since it needs more to replace a process or check a result.
 */
const MEMORY_HEADROOM = 2

export interface ResourceUsage {
  /** The CPU cores that one run has kept busy, on average. */
  readonly processorsPerRun: number
  /** The number of CPU cores that are available to the sweep, because other programs do not use them. */
  readonly processors: number
  /** The peak memory of one run. */
  readonly bytesPerRun: number
  /** The memory that is free while one run is in progress. */
  readonly freeBytes: number
}

export function runsThatFit({ processorsPerRun, processors, bytesPerRun, freeBytes }: ResourceUsage): number {
  const byMemory = 1 + Math.floor(freeBytes / (MEMORY_HEADROOM * bytesPerRun))
  return Math.max(1, Math.min(Math.round(processors / processorsPerRun), byMemory) || 1)
}

const takeSample = () => ({
  at: performance.now(),
  /** What this process and its children have used. */
  own: ownUse(),
  idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0),
})

export class ResourceMeter {
  private readonly first = takeSample()
  private bytesPerRun = 0
  private freeBytes = Infinity

  /**
   * Returns the usage since this object was created.
   * @param workerMs the total duration of the runs in worker threads
   * @returns undefined if the operating system does not report the usage
   */
  measure(workerMs: Millis): ResourceUsage | undefined {
    const { first } = this
    const { at, own, idleMs } = takeSample()
    if (own === undefined || first.own === undefined) return undefined
    // Memory is only measured while there is a single run.
    if (workerMs === 0) {
      this.bytesPerRun = Math.max(this.bytesPerRun, own.bytes)
      this.freeBytes = Math.min(this.freeBytes, freeMemory())
    }
    const wallMs = at - first.at
    const usedMs = own.processorMs - first.own.processorMs
    return {
      processorsPerRun: usedMs / (wallMs + workerMs),
      processors: Math.min(usableProcessors(), (usedMs + idleMs - first.idleMs) / wallMs),
      bytesPerRun: this.bytesPerRun,
      freeBytes: this.freeBytes,
    }
  }
}
