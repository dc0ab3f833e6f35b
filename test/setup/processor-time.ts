/** Lists the processor time of tests in the file that `TEST_TIMES` names. It reads `/proc`, so it needs Linux. */
import { appendFileSync, readFileSync } from 'node:fs'

export const TIMES_FILE = process.env['TEST_TIMES']

export interface Cost {
  readonly processorSeconds: number
  readonly wallSeconds: number
}

declare module 'vitest' {
  interface TaskMeta {
    /** Of a file, if `TEST_TIMES` is set. */
    cost?: Cost | undefined
  }
}

const TICKS_PER_SECOND = 100

/** The seconds that a process and its descendants have used, whether they have ended or are still running. */
function processorSeconds(pid = String(process.pid)): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    // User and system time of the process itself, and of its children that have ended.
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
    // A child of another thread counts only when it has ended, because reading all threads would slow the tests down.
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
    return [...children].reduce((sum, child) => sum + processorSeconds(child), ticks / TICKS_PER_SECOND)
  } catch {
    // The process has ended since it was listed.
    return 0
  }
}

/** @returns a function that gives the cost of this process and its descendants since this call */
function startClocks(): () => Cost {
  const used = processorSeconds()
  const began = performance.now()
  return () => ({ processorSeconds: processorSeconds() - used, wallSeconds: (performance.now() - began) / 1000 })
}

/** @returns a function that appends a line with the processor seconds and the wall seconds since this call */
export function startMeasuring(): (name: string) => Cost | undefined {
  if (TIMES_FILE === undefined) return () => undefined
  const readClocks = startClocks()
  return name => {
    const cost = readClocks()
    const seconds = [cost.processorSeconds, cost.wallSeconds].map(each => each.toFixed(2))
    appendFileSync(TIMES_FILE, `${seconds.join('\t')}\t${name.replaceAll('\n', ' ')}\n`)
    return cost
  }
}
