/** Lists the processor time of tests in the file that `TEST_TIMES` names. It reads `/proc`, so it needs Linux. */
import { appendFileSync, readdirSync, readFileSync } from 'node:fs'

export const TIMES_FILE = process.env['TEST_TIMES']

const TICKS_PER_SECOND = 100

function readProcess(pid: string): { pid: number; parent: number; ticks: number }[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    // User and system time of the process itself, and of its children that have ended.
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
    return [{ pid: Number(pid), parent: Number(fields[1]), ticks }]
  } catch {
    // The process has ended since it was listed.
    return []
  }
}

/** The seconds that this process and its descendants have used, whether they have ended or are still running. */
function processorSeconds(): number {
  const all = readdirSync('/proc').flatMap(name => (/^\d+$/.test(name) ? readProcess(name) : []))
  const family = all.filter(({ pid }) => pid === process.pid)
  for (const { pid } of family) family.push(...all.filter(({ parent }) => parent === pid))
  return family.reduce((sum, { ticks }) => sum + ticks, 0) / TICKS_PER_SECOND
}

/** @returns a function that appends a line with the processor seconds and the wall seconds since this call */
export function startMeasuring(): (name: string) => void {
  if (TIMES_FILE === undefined) return () => {}
  const [used, began] = [processorSeconds(), performance.now()]
  return name => {
    const seconds = [processorSeconds() - used, (performance.now() - began) / 1000]
    appendFileSync(TIMES_FILE, `${seconds.map(each => each.toFixed(2)).join('\t')}\t${name.replaceAll('\n', ' ')}\n`)
  }
}
