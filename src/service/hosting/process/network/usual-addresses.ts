/**
 * Lists the ports and Unix sockets at which developers usually run Kafka and their databases. The harness redirects or
 * hides these addresses, or warns if a service under test could reach a real server there.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { BROKER_PORT } from '../../../../config/cluster.ts'
import { MAX_PORT } from '../../../definition/isolation.ts'
import { DATABASE_NAMES, DATABASES } from '../../../../config/databases.ts'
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

export const SOCKET_FOLDERS = Object.values(DATABASES).flatMap(({ socketFolders }) =>
  socketFolders.map(name => `/var/run/${name}`),
)
const SHARED_FOLDERS = ['/tmp', '/var/lib/mysql']
const PRODUCTS = Object.values(DATABASES).flatMap(({ products }) => products)
const SOCKET_NAME = new RegExp(`^(?:\\.s\\.PGSQL\\.\\d+|(?:${PRODUCTS.join('|')}).*\\.sock)$`)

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
