/**
 * Measures a wait for code whose own time cannot be asked: a child process, or a thread in a native call. While other
 * threads of this process or of its descendants are ready to run, time passes only as fast as each gets a processor.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { LEAST_SHARE } from './thread-time.ts'

const LOOK_EVERY_MS = 500
/** The unit of the times in `/proc`. */
const CLOCK_TICK_MS = 10

interface Work {
  busyMs: number
  /** The threads that compute, or wait for a processor or a disk. */
  readyThreads: number
}

/** Begins with the state. The name before it may contain spaces. */
const statOf = (folder: string): string[] => readFileSync(`${folder}/stat`, 'latin1').split(') ').at(-1)!.split(' ')

function addWork(work: Work, pid: string, ownThread: string): void {
  try {
    // These times include the children that have ended.
    for (const ticks of statOf(`/proc/${pid}`).slice(11, 15)) work.busyMs += CLOCK_TICK_MS * Number(ticks)
    for (const id of readdirSync(`/proc/${pid}/task`)) {
      const thread = `${pid}/task/${id}`
      if (thread !== ownThread && /[RD]/.test(statOf(`/proc/${thread}`)[0]!)) work.readyThreads++
      const children = readFileSync(`/proc/${thread}/children`, 'latin1').match(/\d+/g) ?? []
      for (const child of children) addWork(work, child, ownThread)
    }
  } catch {
    // The process or one of its threads has just ended.
  }
}

/** Only Linux tells it, and not in every sandbox. */
function workOfProcesses(): Work | undefined {
  try {
    const ownThread = readlinkSync('/proc/thread-self')
    readFileSync(`/proc/${ownThread}/children`)
    const work = { busyMs: 0, readyThreads: 0 }
    addWork(work, ownThread.split('/')[0]!, ownThread)
    return work
  } catch {
    return undefined
  }
}

export class WaitingTime {
  private last: Work | undefined
  private uncountedMs = 0
  private sumMs = 0

  /** A short wait costs no look at the processes. @returns the milliseconds so far */
  add(wallMs: number): number {
    this.uncountedMs += wallMs
    if (this.uncountedMs < LOOK_EVERY_MS) return this.sumMs
    this.sumMs += this.uncountedMs * Math.min(1, Math.max(LEAST_SHARE, this.share()))
    this.uncountedMs = 0
    return this.sumMs
  }

  private share(): number {
    const before = this.last
    const after = (this.last = workOfProcesses())
    if (after === undefined) return Math.max(1, cpus().length) / loadavg()[0]!
    if (after.readyThreads === 0) return 1
    return (after.busyMs - (before ?? after).busyMs) / after.readyThreads / this.uncountedMs
  }
}
