/**
 * Finds the addresses of servers in a project's files, to check what a service without isolation could reach. It reads
 * every format alike, with all profiles and defaults, because it cannot know which of them a process will use. A false
 * match at worst makes the trial ask for permission before it starts.
 */
import { isIP } from 'node:net'
import { isSecretName } from '../../../../base/secrets/env-file.ts'
import { canonicalHost, MAX_PORT } from '../../../definition/isolation.ts'
import { OTHER_PROTOCOLS } from '../../routes.ts'
import type { ProjectText } from './project-texts.ts'
import { usualPorts } from './usual-addresses.ts'

export interface NamedServer {
  readonly host: string
  readonly port: number | undefined
  /** The scheme in lower case, if the address is a URL. */
  readonly scheme?: string
  /** Whether the value only has the form of a host name, and may as well name a topic or a package. */
  readonly isGuess?: boolean
  readonly kind: ProjectText['kind']
  /** The file and line, such as `alembic.ini:3`. */
  readonly place: string
}

const HOST = String.raw`(?<host>\[[\da-f:]+\]|(?:\d[\d-]*)?[a-z][\w.-]*|\d+(?:\.\d+){3})`
const ASSIGNS = String.raw`["']?[ \t]*(?:: ?\w+ =|:=|[=:,])[ \t-]*`
const URL_FORM = new RegExp(
  String.raw`(?<scheme>\b[a-z][\w+]*):\/\/(?:[^\s"'/]*@)?${HOST}(?::(?<port>\d+))?(?![\w.-])`,
  'gi',
)
const HOST_AND_PORT = new RegExp(String.raw`(?<![\w.]|\w-)${HOST}:(?<port>\d{2,5})(?![\w.])`, 'gi')
const ARGUMENTS = new RegExp(String.raw`["']${HOST}["'], *(?<port>\d{2,5})\b`, 'gi')
const HOST_SETTING = new RegExp(String.raw`host(?:name)?(?<assigns>${ASSIGNS}["']?)${HOST}(?![\w.:/(-])`, 'gi')
const PORT_SETTING = new RegExp(String.raw`port${ASSIGNS}["']?(?<port>\d{2,5})\b`, 'gi')
/** A whole value that is an IPv4 address or a name of at least three parts, whatever its key. */
const HOST_VALUE =
  /(?:[=:,[]|^\s*-)[\s"'-]*(?<host>\d+(?:\.\d+){3}|(?:[a-z\d][a-z\d-]*\.){2,}[a-z]+)(?=["']?\s*(?:$|[,;#}\]]))/g
/** JSON Schema keywords such as `$id` use URLs as identifiers, which name no server. */
const SCHEMA_KEYWORD = /\$(?:schema|id|ref)["']?\s*:\s*["']?[^\s"']+/g
const HTTP_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 }

export function namedServers({ file, kind, text }: ProjectText): readonly NamedServer[] {
  // Escapes are removed first: `.properties` files escape colons, and JSON may escape slashes.
  const lines = text
    .replace(/\\([:=/])/g, '$1')
    .replace(SCHEMA_KEYWORD, '')
    .split('\n')
  return lines.flatMap((line, index) =>
    serversIn(line, kind === 'source')
      .filter(({ port = 1 }) => port <= MAX_PORT)
      .map(server => ({ ...server, kind, host: canonicalHost(server.host), place: `${file}:${index + 1}` })),
  )
}

function serversIn(line: string, isSource: boolean): readonly Omit<NamedServer, 'place' | 'kind'>[] {
  const matches = (pattern: RegExp, text: string) => [...text.matchAll(pattern)].map(({ groups }) => groups!)
  const urls = matches(URL_FORM, line).map(({ scheme, host, port }) => {
    const ofHttp = HTTP_PORTS[scheme!.toLowerCase()]
    return { host: host!, port: port === undefined ? ofHttp : Number(port), scheme: scheme!.toLowerCase() }
  })
  const rest = line.replace(URL_FORM, ' ')
  const isKnown = (port: number): boolean => usualPorts().has(port) || OTHER_PROTOCOLS.has(port)
  // `${retry.delay:500}` is a placeholder with its default, and `items[self.start:10]` is code.
  const pairs = matches(HOST_AND_PORT, rest.replace(/\$\{[\w.-]+:/g, ' '))
    .map(({ host, port }) => ({ host: host!, port: Number(port) }))
    .filter(
      ({ host, port }) => !isSource || isKnown(port) || [`"${host}:`, `'${host}:`].some(one => rest.includes(one)),
    )
  // `get("retry.ms", 500)` has the same form as `Redis("cache", 6379)`.
  const passed = matches(ARGUMENTS, rest)
    .map(({ host, port }) => ({ host: host!, port: Number(port) }))
    .filter(({ host, port }) => isKnown(port) || isIP(host) !== 0 || host === 'localhost')
  const hosts = matches(HOST_SETTING, rest)
    // In code, `host=settings.host` names no host, but `"host=db.example.com dbname=shop"` does.
    .filter(({ assigns }) => !isSource || /["']$/.test(assigns!) || /["'`](?:\w+=\S+[ ;])*host=/i.test(rest))
    .map(({ host }) => ({ host: host!, port: undefined }))
  const ports = matches(PORT_SETTING, rest).map(({ port }) => ({ host: 'localhost', port: Number(port) }))
  // A guessed host is looked up in DNS, so a line that names a secret yields no guess.
  const mayGuess = !isSource && hosts.length === 0 && !rest.split(/[^\w.-]+/).some(isSecretName)
  const guesses = matches(HOST_VALUE, mayGuess ? rest : '').map(({ host }) => ({
    host: host!,
    port: undefined,
    isGuess: true,
  }))
  return [...urls, ...pairs, ...passed, ...hosts, ...ports, ...guesses]
}
