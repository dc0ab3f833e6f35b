/** Finds the process groups that descend from a command: wrappers such as Gradle start the service in a new one. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

const MS_PER_TICK = 10

interface Row {
  readonly pid: number
  readonly parent: number
  readonly group: number
}

/** @returns those of `groups` that have a living process, and the groups of all their descendants */
export function livingGroups(groups: ReadonlySet<number>): Set<number> {
  const rows = livingProcesses()
  if (rows === undefined) return new Set([...groups].filter(group => signalGroup(group, 0)))
  return new Set(descendants(rows, groups).map(({ group }) => group))
}

/** The ids of the processes in these groups, and of all their descendants. */
export const processesOf = (groups: ReadonlySet<number>): readonly number[] =>
  descendants(livingProcesses() ?? [], groups).map(({ pid }) => pid)

/** Returns the effective user ids of these groups and their descendants. This works only on Linux. */
export const usersOf = (groups: ReadonlySet<number>): ReadonlySet<number> =>
  new Set(
    processesOf(groups).flatMap(pid => {
      try {
        return Number(/^Uid:\t\d+\t(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))![1])
      } catch {
        // The process has just exited.
        return []
      }
    }),
  )

/** On Linux, returns the CPU time and memory of this process and its descendants. The time includes exited ones. */
export function ownUse(): { readonly processorMs: number; readonly bytes: number } | undefined {
  const rows = process.platform === 'linux' ? livingProcesses() : undefined
  if (rows === undefined) return undefined
  const pids = new Set([process.pid])
  for (const pid of pids) for (const row of rows) if (row.parent === pid) pids.add(row.pid)
  const use = { processorMs: 0, bytes: 0 }
  for (const pid of pids)
    try {
      // These fields are utime, stime, cutime and cstime.
      for (const ticks of statOf(pid).split(' ').slice(12, 16)) use.processorMs += Number(ticks) * MS_PER_TICK
      use.bytes += 1024 * Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0)
    } catch {
      // The process has just exited.
    }
  return use
}

function descendants(rows: readonly Row[], groups: ReadonlySet<number>): readonly Row[] {
  const found = new Set<number>()
  const pids = new Set<number>()
  for (let known = -1; pids.size > known;) {
    known = pids.size
    for (const { pid, parent, group } of rows) {
      if (!groups.has(group) && !found.has(group) && !pids.has(parent)) continue
      pids.add(pid)
      found.add(group)
    }
  }
  return rows.filter(({ pid }) => pids.has(pid))
}

/** @returns false if the group is gone */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal)
  } catch {
    return false
  }
}

/** Lists all processes but zombies, which a container without init never reaps. Returns undefined on failure. */
function livingProcesses(): readonly Row[] | undefined {
  try {
    return (process.platform === 'linux' ? linesOfProc() : linesOfPs()).flatMap(line => {
      const [pid, state = 'Z', parent, group] = line.trim().split(/\s+/, 4)
      return /^[ZX]/.test(state) ? [] : [{ pid: Number(pid), parent: Number(parent), group: Number(group) }]
    })
  } catch {
    return undefined
  }
}

const linesOfPs = (): readonly string[] =>
  execFileSync('/bin/ps', ['-A', '-o', 'pid=', '-o', 'state=', '-o', 'ppid=', '-o', 'pgid='], {
    encoding: 'utf8',
  }).split('\n')

/** Reads /proc/PID/stat without the program name, which may contain spaces. */
function statOf(pid: number): string {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  return `${pid}${stat.slice(stat.lastIndexOf(')') + 1)}`
}

/** Reads /proc directly, because small container images have no `ps`. */
function linesOfProc(): readonly string[] {
  return readdirSync('/proc').flatMap(pid => {
    if (!/^\d+$/.test(pid)) return []
    try {
      return statOf(Number(pid))
    } catch {
      // The process has just exited.
      return []
    }
  })
}
