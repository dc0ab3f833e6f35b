/**
 * Lists the ports and Unix sockets at which developers usually run Kafka and their databases. The harness redirects or
 * hides these addresses, or warns if a service under test could reach a real server there.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { BROKER_PORT } from '../../../../config/cluster.ts'
import { MAX_PORT } from '../../../definition/isolation.ts'
import { DATABASE_NAMES, DATABASES } from '../databases.ts'
import { type Target, targetAt } from '../redirect.ts'

export const DEFAULT_PORTS: ReadonlyMap<number, Target> = new Map([
  [BROKER_PORT, 'kafka'],
  ...DATABASE_NAMES.map((name): [number, Target] => [DATABASES[name].port, name]),
])

let usual: ReadonlyMap<number, Target> | undefined

/** The default ports, and those that compose files and second servers often have. */
export function usualPorts(): ReadonlyMap<number, Target> {
  if (usual !== undefined) return usual
  const found = new Map<number, Target>()
  const options = { ports: {} }
  for (let port = 1; port <= MAX_PORT; port++) {
    const target = targetAt(port, options)
    if (target !== undefined) found.set(port, target)
  }
  return (usual = found)
}

/** The system packages of these databases keep nothing but sockets and process ids in these folders. */
export const SOCKET_FOLDERS = ['postgresql', 'mysqld', 'mariadb', 'redis', 'valkey', 'mongodb'].map(
  name => `/var/run/${name}`,
)
const SHARED_FOLDERS = ['/tmp', '/var/lib/mysql']
const SOCKET_NAME = /^(?:\.s\.PGSQL\.\d+|(?:mysql|mariadb|redis|valkey|mongodb).*\.sock)$/

/** The Unix sockets at the places where drivers look by default. */
export const databaseSockets = (): readonly string[] => [
  ...SOCKET_FOLDERS.flatMap(folder => socketsIn(folder)),
  ...SHARED_FOLDERS.flatMap(folder => socketsIn(folder, SOCKET_NAME)),
]

function socketsIn(folder: string, names?: RegExp): readonly string[] {
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter(entry => entry.isSocket() && names?.test(entry.name) !== false)
      .map(({ name }) => join(folder, name))
  } catch {
    return []
  }
}
