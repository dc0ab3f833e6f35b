/** Lists the listening sockets of this machine from the kernel's tables, without connecting to any of them. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

const TCP_LISTEN = '0A'

/** The TCP ports on which a program listens, at any address. */
export function listeningPorts(): ReadonlySet<number> {
  if (process.platform !== 'linux') return portsOfNetstat(netstat())
  const rows = ['tcp', 'tcp6'].flatMap(socketTable).map(line => line.trim().split(/\s+/))
  return new Set(rows.filter(row => row[3] === TCP_LISTEN).map(row => Number.parseInt(row[1]!.split(':')[1]!, 16)))
}

/** Returns the paths of all bound Unix sockets. This works only on Linux. */
export function boundSocketPaths(): readonly string[] {
  return [...new Set(socketTable('unix').flatMap(line => / (\/.*)$/.exec(line)?.[1] ?? []))]
}

/** macOS and the BSDs write a dot before the port: `tcp4 0 0 127.0.0.1.5432 *.* LISTEN`. */
export function portsOfNetstat(output: string): ReadonlySet<number> {
  return new Set([...output.matchAll(/[.:](\d+) +\S+ +LISTEN\b/g)].map(([, port]) => Number(port)))
}

function netstat(): string {
  try {
    return execFileSync('netstat', ['-an', '-p', 'tcp'], { encoding: 'utf8', env: { PATH: '/usr/sbin:/usr/bin:/bin' } })
  } catch {
    // Callers still notice a port in use when they try to listen on it.
    return ''
  }
}

/** The rows of a table in `/proc/net`. */
export function socketTable(table: string): readonly string[] {
  try {
    return readFileSync(`/proc/net/${table}`, 'utf8').split('\n').slice(1)
  } catch {
    // A kernel without IPv6 has no table for it.
    return []
  }
}
