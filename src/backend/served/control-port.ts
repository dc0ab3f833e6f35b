/**
 * A small HTTP server on the loopback interface, with which a test in any language looks at the cluster, injects
 * faults and heals them. docs/kafka/serve.md lists its requests.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { closest } from '../../base/text/closest.ts'
import { TrialError } from '../../base/trial-error.ts'
import { FAULT_DESCRIPTIONS } from '../../nemesis/describe-fault.ts'
import { definitionOf, CLUSTER_KINDS } from '../../nemesis/fault.ts'
import { LOOPBACK } from './broker-port.ts'
import type { ClusterState } from './cluster-state.ts'
import { expectedBy } from '../../base/schema.ts'

/** The operations that the control port performs on the cluster. */
export interface Controlled {
  state(): ClusterState
  /** Injects a fault with these fields. Returns what happened, or why the fault was refused. */
  inject(kind: string, fields: ReadonlyMap<string, string>): Injected
  /** Ends the active faults, on one host or on all. */
  heal(host?: string): void
}

export type Injected = { readonly struck: readonly string[]; readonly text: string } | { readonly refused: string }

interface Answer {
  readonly status: number
  readonly body: object
  readonly headers?: Readonly<Record<string, string>>
}

interface Request {
  /** Parts of the path. */
  readonly path: readonly string[]
  readonly parameters: ReadonlyMap<string, string>
}

const WAIT_MS = 20
const LONGEST_WAIT_S = 600
const USUAL_WAIT_S = 60
const MAX_BODY = 65_536

/**
 * A web page can point its own name at this machine (DNS rebinding). Its GET requests then carry no `Origin`, but that
 * name in `Host`.
 */
const OWN_HOST = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/i

const ROUTES = {
  'GET /': 'the state of brokers, controllers and partitions, and the faults that last',
  'GET /healthy': 'waits until the cluster is healthy; ?within=30 gives up after 30 s',
  'GET /faults': 'the kinds of faults, each with its fields',
  'POST /faults/KIND': 'injects the fault: ?target=broker-1 or ?target=leader&topic=orders&partition=0, &for=5s',
  'POST /start/HOST': 'starts a server again',
  'POST /heal': 'ends all faults; /heal/HOST those of one host',
}

export class ControlPort {
  private readonly server: Server
  private readonly cluster: Controlled

  constructor(cluster: Controlled) {
    this.cluster = cluster
    this.server = createServer((request, response) => {
      void this.serve(request, response)
    })
  }

  /** @throws Error of the system when the port is taken */
  open(port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.server.once('error', reject)
      this.server.listen(port, LOOPBACK, resolve)
    })
  }

  close(): void {
    this.server.close()
    this.server.closeAllConnections()
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { status, body, headers } = await this.answer(request).catch((error: unknown): Answer => {
      if (!(error instanceof TrialError)) return { status: 500, body: { error: String(error) } }
      return { status: 400, body: { error: error.message, ...(error.hint === undefined ? {} : { hint: error.hint }) } }
    })
    response.writeHead(status, { 'content-type': 'application/json', ...headers })
    response.end(`${JSON.stringify(body, null, 2)}\n`)
  }

  private async answer(request: IncomingMessage): Promise<Answer> {
    // Browsers send an `Origin` header, and web pages must not be able to control the cluster.
    if (request.headers.origin !== undefined) return { status: 403, body: { error: 'not for pages in a browser' } }
    if (!OWN_HOST.test(request.headers.host ?? ''))
      return { status: 403, body: { error: 'the host of a request must be 127.0.0.1, localhost or [::1]' } }
    const { url, path } = targetOf(request.url ?? '/')
    const { method = '' } = request
    const allowed = methodsOf(path)
    if (!allowed.includes(method)) {
      const body = { error: `there is no ${method} ${url.pathname}`, ROUTES }
      return allowed.length === 0
        ? { status: 404, body }
        : { status: 405, body, headers: { allow: allowed.join(', ') } }
    }
    const parameters = new Map([...url.searchParams, ...(await formOf(request))])
    return method === 'POST' ? this.change({ path, parameters }) : this.look({ path, parameters })
  }

  private async look({ path: [first], parameters }: Request): Promise<Answer> {
    if (first === undefined) return { status: 200, body: this.cluster.state() }
    if (first === 'faults') return { status: 200, body: catalogue() }
    return this.awaitHealth(parameters.get('within'))
  }

  private change({ path: [first, name], parameters }: Request): Answer {
    if (first === 'faults' && name !== undefined) {
      const result = this.cluster.inject(name, parameters)
      return { status: 'refused' in result ? 409 : 200, body: result }
    }
    if (name !== undefined) this.requireHost(name)
    this.cluster.heal(name)
    return { status: 200, body: { healed: name ?? 'all', lasting: this.cluster.state().faults } }
  }

  private requireHost(name: string): void {
    const { brokers, controllers, ensemble = [], clients } = this.cluster.state()
    const hosts = [...new Set([...brokers, ...controllers, ...ensemble].map(({ host }) => host)), ...clients]
    if (hosts.includes(name)) return
    const near = closest(name, hosts)
    throw new TrialError(
      'usage',
      `there is no host '${name}'`,
      near === undefined ? `known: ${hosts.join(', ')}` : `did you mean '${near}'?`,
    )
  }

  private async awaitHealth(within = String(USUAL_WAIT_S)): Promise<Answer> {
    const seconds = Number(within.replace(/s$/, ''))
    if (!(seconds >= 0 && seconds <= LONGEST_WAIT_S))
      throw new TrialError('usage', `within takes seconds up to ${LONGEST_WAIT_S}, not '${within}'`)
    const end = performance.now() + seconds * 1_000
    for (;;) {
      const state = this.cluster.state()
      if (state.healthy) return { status: 200, body: { healthy: true } }
      if (performance.now() >= end) return { status: 504, body: state }
      await new Promise(resolve => setTimeout(resolve, WAIT_MS))
    }
  }
}

/** @throws TrialError('usage') for a malformed path */
function targetOf(text: string): { readonly url: URL; readonly path: readonly string[] } {
  try {
    const url = new URL(text, `http://${LOOPBACK}`)
    const parts = url.pathname.split('/').filter(part => part !== '')
    return { url, path: parts.map(decodeURIComponent) }
  } catch {
    throw new TrialError('usage', `the path '${text}' is malformed`, 'a percent sign is written %25')
  }
}

/** Returns the HTTP methods that a path supports, or none if the path does not exist. */
function methodsOf([first, name, ...more]: readonly string[]): readonly string[] {
  if (more.length > 0) return []
  if (first === 'heal' || (name !== undefined && (first === 'faults' || first === 'start'))) return ['POST']
  return name === undefined && [undefined, 'faults', 'healthy'].includes(first) ? ['GET', 'HEAD'] : []
}

function catalogue(): object {
  return Object.fromEntries(
    CLUSTER_KINDS.map(kind => [
      kind,
      {
        what: FAULT_DESCRIPTIONS[kind],
        fields: Object.fromEntries(
          Object.entries(definitionOf(kind).fields).map(([name, schema]) => [name, expectedBy(schema)]),
        ),
      },
    ]),
  )
}

/** Fields in the body of a request, as `curl -d` sends them, or as JSON. */
async function formOf(request: IncomingMessage): Promise<Iterable<readonly [string, string]>> {
  let text = ''
  for await (const part of request.setEncoding('utf8')) {
    text += part as string
    if (text.length > MAX_BODY) throw new TrialError('usage', 'the body of the request is too long')
  }
  if (!text.trimStart().startsWith('{')) return new URLSearchParams(text)
  try {
    const fields = JSON.parse(text) as Readonly<Record<string, unknown>>
    return Object.entries(fields).map(([name, value]) => [
      name,
      typeof value === 'string' ? value : JSON.stringify(value),
    ])
  } catch {
    throw new TrialError('usage', 'the body is not JSON', 'fields may also stand in the address: ?target=broker-1')
  }
}
