/** Finds the real servers that a process without isolation could reach. It connects to none of them. */
import { lookup } from 'node:dns/promises'
import { LOOPBACK } from '../../../../backend/served/broker-port.ts'
import { problemWith } from '../../../../backend/served/free-ports.ts'
import { listeningPorts } from '../../../../backend/processes/listening-sockets.ts'
import { OTHER_PROTOCOLS } from '../../routes.ts'
import type { NamedServer } from './named-servers.ts'
import { DEFAULT_PORTS, usualPorts } from './usual-addresses.ts'

export interface LocalServer {
  readonly port: number
  /** Where the project names this port. */
  readonly place: string | undefined
}

const isLocal = (host: string): boolean => /^127\.|(?:^|\.)localhost$/.test(host)

/** The servers of this machine on the usual ports of Kafka and the databases, or on a port that the project names. */
export async function localServers(named: readonly NamedServer[]): Promise<readonly LocalServer[]> {
  const ports = new Set(listeningPorts())
  // On other systems the list depends on the output of netstat, so the default ports are also tested by binding them.
  if (process.platform !== 'linux')
    for (const port of DEFAULT_PORTS.keys()) if ((await problemWith(port, LOOPBACK)) !== undefined) ports.add(port)
  return [...ports]
    .sort((a, b) => a - b)
    .map(port => ({ port, place: named.find(one => one.port === port && isLocal(one.host))?.place }))
    .filter(({ port, place }) => place !== undefined || usualPorts().has(port))
}

interface HttpGuards {
  /** The HTTP hosts whose URL in a variable was replaced by an address of the trial. */
  readonly redirectedHosts: readonly string[]
  /** If this is false, the processes trust only the trial's certificates, and cannot call a real HTTPS server. */
  readonly trustsPublicRoots: boolean
}

/**
 * Whether calls to this HTTP address are assumed to stay in the trial, although some clients ignore proxy variables.
 * URLs in `.env` files are replaced, and those in source code are mostly links, so only configuration files are a risk.
 */
function staysInTrial({ scheme, kind, host }: NamedServer, guards: HttpGuards): boolean {
  if (scheme === 'https' && !guards.trustsPublicRoots) return true
  return (scheme === 'http' || scheme === 'https') && (kind !== 'settings' || guards.redirectedHosts.includes(host))
}

/** Returns the named servers that lie on other machines, with one entry for each host. */
export async function remoteServers(
  named: readonly NamedServer[],
  guards: HttpGuards,
): Promise<readonly NamedServer[]> {
  const candidates = named.filter(one => !isLocal(one.host) && !staysInTrial(one, guards))
  const found = await Promise.all(
    [...new Set(candidates.map(({ host }) => host))].map(async host => {
      const mentions = candidates.filter(one => one.host === host)
      // A container name such as `db`, or a guess, counts only if it resolves on this machine.
      const certain = mentions.find(({ isGuess }) => isGuess !== true && /[.:]/.test(host))
      return (
        certain ??
        lookup(host).then(
          () => mentions[0]!,
          () => [],
        )
      )
    }),
  )
  return found.flat()
}

export function localServerText({ port, place }: LocalServer): string {
  const what = place === undefined ? (OTHER_PROTOCOLS.get(port) ?? usualPorts().get(port)) : `named in ${place}`
  return `localhost:${port} (${what})`
}

export const remoteServerText = ({ host, port, place }: NamedServer): string =>
  `${host}${port === undefined ? '' : `:${port}`} (named in ${place})`
