/** Measures what the runs of a sweep use of this machine, and derives how many of them fit on it at once. */
import { readFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { ownUse } from '../../backend/processes/process-table.ts'
import type { Millis } from '../../base/time.ts'

/** A run needs more memory while it replaces a process or checks its result. */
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
   * The use since this object was made.
   * @param furtherMs how long the runs of other threads have lasted, in sum
   * @returns undefined if the system does not report it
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

/** Node 20 counts the processors of the host, also in a container that may use only some of their time. */
function containerQuota(): number {
  try {
    const [quota, period] = readFileSync('/sys/fs/cgroup/cpu.max', 'latin1').split(' ')
    return Number(quota) / Number(period) || Infinity
  } catch {
    return Infinity
  }
}
