/**
 * Measures how much processor time and memory the runs of a sweep of real processes use, and derives how many runs fit
 * on this machine at once.
 */
import { readFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { ownUse } from '../../../backend/processes/process-table.ts'
import type { Millis } from '../../../base/time.ts'

/**
 * A run is allowed this multiple of its measured memory, since it needs more to replace a process or check a result.
 */
const MEMORY_RESERVE = 2

export interface MeasuredUse {
  /** The processors that one run has kept busy, on average. */
  readonly processorsOfRun: number
  /** The processors that other programs have left to the sweep. */
  readonly processors: number
  readonly bytesOfRun: number
  /** The memory that is free beside one run. */
  readonly freeBytes: number
}

export function runsThatFit({ processorsOfRun, processors, bytesOfRun, freeBytes }: MeasuredUse): number {
  const byMemory = 1 + Math.floor(freeBytes / (MEMORY_RESERVE * bytesOfRun))
  return Math.max(1, Math.min(Math.round(processors / processorsOfRun), byMemory) || 1)
}

const sample = () => ({
  at: performance.now(),
  own: ownUse(),
  idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0),
})

export class MachineUse {
  private readonly first = sample()
  private bytesOfRun = 0
  private freeBytes = Infinity

  /**
   * Returns the use since this object was created.
   * @param furtherMs the total duration of the runs in other threads
   * @returns undefined if the operating system does not report the use
   */
  measure(furtherMs: Millis): MeasuredUse | undefined {
    const { first } = this
    const { at, own, idleMs } = sample()
    if (own === undefined || first.own === undefined) return undefined
    if (furtherMs === 0) {
      this.bytesOfRun = Math.max(this.bytesOfRun, own.bytes)
      this.freeBytes = Math.min(this.freeBytes, process.availableMemory())
    }
    const [wallMs, usedMs] = [at - first.at, own.processorMs - first.own.processorMs]
    return {
      processorsOfRun: usedMs / (wallMs + furtherMs),
      processors: Math.min(availableParallelism(), containerQuota(), (usedMs + idleMs - first.idleMs) / wallMs),
      bytesOfRun: this.bytesOfRun,
      freeBytes: this.freeBytes,
    }
  }
}

/** Reads the container's processor quota. Node 20 ignores it, and counts all processors of the host. */
function containerQuota(): number {
  try {
    const [quota, period] = readFileSync('/sys/fs/cgroup/cpu.max', 'latin1').split(' ')
    return Number(quota) / Number(period) || Infinity
  } catch {
    return Infinity
  }
}
