/**
 * Decides, before any real process starts, whether a service runs in isolated network namespaces. Without isolation it
 * needs the user's consent, looks for their servers that the service could reach, and warns of them or refuses to start.
 */
import type { NetworkKind } from '../../../../plan/sweep/sweep.ts'
import { maskedSentences } from '../../../../base/secrets/secrets.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { boundSocketPaths } from '../../../../backend/processes/listening-sockets.ts'
import type { ServiceDefinition } from '../../../definition/definition.ts'
import { includesAddress, isIsolated, passThroughOf } from '../../../definition/isolation.ts'
import type { Program } from '../../../definition/programs.ts'
import { Launch } from '../launch.ts'
import { BareHosts, NO_HOST } from './bare-hosts.ts'
import { requireConsent, setupRefusal, unisolatedWarning } from './consent.ts'
import { accessWarnings } from './database-access.ts'
import { namespaces } from './isolated-network.ts'
import { namedServers } from './named-servers.ts'
import { projectTexts } from './project-texts.ts'
import { localServers, localServerText, remoteServers, remoteServerText } from './real-servers.ts'
import { databaseSockets, DEFAULT_PORTS } from './usual-addresses.ts'
import type { Switches } from '../../../../config/switches.ts'

export interface NetworkChoice {
  readonly kind: NetworkKind
  /** Whether the network is not isolated, and this machine runs brokers or databases of the user. */
  readonly reachesServers?: boolean
  /** Default ports on which the trial listens, so that no real server can. */
  readonly heldPorts: readonly number[]
  /** The replacements for host variables, by the name of the program. */
  readonly bareHosts: ReadonlyMap<string, BareHosts>
  /** Tells the user what shows only when the first processes start, such as a copy of the project. */
  readonly warn: (sentence: string) => void
}

interface Service {
  readonly definition: ServiceDefinition
  readonly programs: readonly Program[]
  readonly folder: string
  readonly setup?: { allow(switches: Switches, warn: (sentence: string) => void): void } | undefined
}

/** This error says that nothing was started, because the service could reach these real servers. */
export class RealServersError extends TrialError {
  constructor(service: string, servers: readonly string[]) {
    super(
      'config',
      maskedSentences(
        `service '${service}' was not started, because without isolation it could reach ${listed(servers)}`,
      ),
      'enable isolation, stop those servers, or remove their addresses from the project; ' +
        'if the service may change their data, add --allow-real-servers',
    )
  }
}

const MAX_LISTED = 6
const listed = (all: readonly string[]): string =>
  all.slice(0, MAX_LISTED).join(', ') + (all.length > MAX_LISTED ? ` and ${all.length - MAX_LISTED} more` : '')

export const canIsolate = async (): Promise<boolean> => (await namespaces().support()).isAvailable

/** @throws TrialError('config') if the service would be less protected than the user has allowed */
export async function chooseNetwork(
  service: Service,
  switches: Switches,
  warn: (sentence: string) => void,
): Promise<NetworkChoice> {
  const { definition } = service
  service.setup?.allow(switches, warn)
  const support = isIsolated(definition, switches) ? await namespaces().support() : undefined
  if (support?.isAvailable === true) {
    if (!support.acceptsAnyPort)
      warn('without a working `nft` (package nftables), only the usual ports and the listed `ports` lead to the trial')
    return { kind: 'isolated', heldPorts: [], bareHosts: new Map(), warn }
  }
  if (support !== undefined) {
    if (service.setup !== undefined && switches.allowRealServers !== true) throw setupRefusal(definition.name, support)
    await requireConsent(`service '${definition.name}'`, switches)
  }
  const { named, local, bareHosts, withheld, isAllowed, redirectedHosts, sockets } = await inspect(service)
  if (support === undefined) {
    const servers = [...local.map(localServerText), ...sockets]
    const reached = servers.length === 0 ? 'any server' : `your servers at ${listed(servers)}`
    warn(`with \`isolate: false\`, its processes are not isolated, and can change your files and reach ${reached}`)
  } else {
    warn(unisolatedWarning(support))
    const servers = [
      ...local.map(localServerText),
      ...(await remoteServers(named, { redirectedHosts, trustsPublicRoots: passThroughOf(definition).length > 0 })).map(
        remoteServerText,
      ),
      ...sockets,
    ]
    if (servers.length > 0 && switches.allowRealServers !== true) throw new RealServersError(definition.name, servers)
    if (servers.length > 0) warn(`with --allow-real-servers, its processes can reach ${listed(servers)}`)
  }
  for (const sentence of await accessWarnings(definition)) warn(sentence)
  if (withheld.length > 0)
    warn(
      `a host without its port would lead to a server of yours, so the trial sets ${withheld.join(', ')} to ` +
        `${NO_HOST}. If the service needs one, give the port in \`env\`, and read it in each file that reads the host`,
    )
  if (support === undefined)
    return { kind: 'open', reachesServers: local.length + sockets.length > 0, heldPorts: [], bareHosts, warn }
  const isFree = (port: number): boolean => !isAllowed('localhost', port) && !local.some(one => one.port === port)
  return { kind: 'fallback', heldPorts: [...DEFAULT_PORTS.keys()].filter(isFree), bareHosts, warn }
}

async function inspect({ definition, programs, folder }: Service) {
  const passThrough = passThroughOf(definition)
  const isAllowed = (host: string, port: number | undefined): boolean => includesAddress(passThrough, host, port)
  const projects = programs.map(program => {
    const { givenSettings, origins } = new Launch(definition, program.definition, folder)
    return { program, origins, given: givenSettings.join('\n'), texts: projectTexts(program.definition, folder) }
  })
  const named = projects
    .flatMap(({ texts, given }) => [
      ...texts.flatMap(namedServers),
      ...namedServers({ file: '', kind: 'env', text: given }).map(one => ({ ...one, place: 'the definition' })),
    ])
    .filter(({ host, port }) => !isAllowed(host, port))
  const local = (await localServers(named)).filter(({ port }) => !isAllowed('localhost', port))
  const bareHosts = new Map<string, BareHosts>()
  const withheld = new Set<string>()
  for (const { program, texts } of projects) {
    const hosts = await BareHosts.beside(local, program.definition, texts)
    bareHosts.set(program.name, hosts)
    const { variables } = new Launch(definition, program.definition, folder, { bareHosts: hosts })
    for (const [name, value] of Object.entries(variables)) if (value.includes(NO_HOST)) withheld.add(name)
  }
  const redirectedHosts = projects.flatMap(({ origins }) => origins.map(origin => new URL(origin).hostname))
  const isNamed = (path: string): boolean =>
    projects.some(({ texts, given }) => given.includes(path) || texts.some(({ text }) => text.includes(path)))
  const sockets = [...new Set([...databaseSockets(), ...boundSocketPaths().filter(isNamed)])]
  return { named, local, sockets, bareHosts, withheld: [...withheld], isAllowed, redirectedHosts }
}
