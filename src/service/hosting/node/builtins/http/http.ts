/**
 * Provides `node:http` and `node:https` to a service by running Node's real client and server over simulated sockets.
 * Their two uses of the real clock are replaced: the Date header, and the periodic check for slow requests.
 */
import * as realHttp from 'node:http'
import * as realHttps from 'node:https'
import type { Duplex } from 'node:stream'
import type { Incarnation } from '../../incarnation.ts'
import { callable, oldStyle } from '../../../../../simulator/api/node/callable.ts'
import { inOrderOfAccept, simulated } from '../net/server.ts'
import type { Timers } from '../../../../../simulator/api/node/timers.ts'
import { limitSlowRequests } from './slow-requests.ts'

type Connect = (options: object) => Duplex

export interface Connectors {
  readonly plain: Connect
  readonly secure: Connect
}

/** Holds what differs between `http` and `https`. */
interface Scheme {
  readonly protocol: 'http:' | 'https:'
  readonly defaultPort: number
  readonly connect: Connect
  readonly RealAgent: typeof realHttp.Agent
}

type Given = readonly unknown[]

const KEPT_ALIVE = { keepAlive: true, scheduling: 'lifo', timeout: 5_000 } as const

/** The exports of `node:http` or `node:https`. Only the members that the harness uses are typed. */
export interface HttpModule {
  readonly Agent: new (options: realHttp.AgentOptions) => realHttp.Agent
  request(url: URL, options: realHttp.RequestOptions): realHttp.ClientRequest
  readonly [name: string]: unknown
}

export function httpOf(
  incarnation: Incarnation,
  timers: Timers,
  { plain, secure }: Connectors,
): Readonly<Record<'http' | 'https', HttpModule>> {
  const ServerResponse = responseOf(incarnation) as unknown as typeof realHttp.ServerResponse
  const Server = serverOf(incarnation, timers, ServerResponse)
  const http: Scheme = { protocol: 'http:', defaultPort: 80, connect: plain, RealAgent: realHttp.Agent }
  const https: Scheme = { protocol: 'https:', defaultPort: 443, connect: secure, RealAgent: realHttps.Agent }
  const { IncomingMessage, METHODS, OutgoingMessage, STATUS_CODES, maxHeaderSize } = realHttp
  const { validateHeaderName, validateHeaderValue } = realHttp
  const createServer = (...given: Given): realHttp.Server => new Server(...(given as []))
  return {
    // The client objects are extended rather than copied, so that `request` sees a reassigned `globalAgent`.
    http: Object.assign(clientOf(http, incarnation), {
      IncomingMessage,
      METHODS,
      OutgoingMessage,
      STATUS_CODES,
      Server,
      ServerResponse,
      createServer,
      maxHeaderSize,
      setMaxIdleHTTPParsers() {},
      validateHeaderName,
      validateHeaderValue,
    }),
    https: Object.assign(clientOf(https, incarnation), { Server, createServer }),
  }
}

/** Builds the client half of the module. */
function clientOf({ protocol, defaultPort, connect, RealAgent }: Scheme, { surroundings }: Incarnation) {
  class Agent extends oldStyle(RealAgent) {
    constructor(options?: realHttp.AgentOptions) {
      super(options)
      Object.assign(this, { protocol, defaultPort })
    }

    override createConnection(options: object): Duplex {
      return connect(options)
    }
  }
  class ClientRequest extends oldStyle(realHttp.ClientRequest) {
    constructor(...given: Given) {
      super(...(withAgent(given, client.globalAgent) as [string]))
      surroundings.beginsCall?.(this.method, this.path)
    }
  }
  const request = (...given: Given): realHttp.ClientRequest => new ClientRequest(...given)
  const client = {
    Agent: callable(Agent),
    ClientRequest: callable(ClientRequest),
    globalAgent: new Agent(KEPT_ALIVE) as realHttp.Agent,
    request,
    get: (...given: Given): realHttp.ClientRequest => {
      const sent = request(...given)
      sent.end()
      return sent
    },
  }
  return client
}

/** Adds the default agent to the arguments of a request. Node uses it if the caller names no agent. */
function withAgent([input, ...rest]: Given, agent: realHttp.Agent): Given {
  const defaults = { _defaultAgent: agent }
  if (typeof input !== 'string' && !(input instanceof URL)) return [{ ...defaults, ...(input as object) }, ...rest]
  const [options] = rest
  return typeof options === 'object' && options !== null
    ? [input, { ...defaults, ...options }, ...rest.slice(1)]
    : [input, defaults, rest.find(one => typeof one === 'function')]
}

interface StoredHeader extends realHttp.ServerResponse {
  _header: string | null
  _storeHeader(firstLine: string, headers: unknown): void
}

function responseOf(incarnation: Incarnation) {
  const prototype = realHttp.ServerResponse.prototype as StoredHeader
  class ServerResponse extends oldStyle(realHttp.ServerResponse) {}
  Object.defineProperty(ServerResponse.prototype, '_storeHeader', {
    writable: true,
    configurable: true,
    value(this: StoredHeader, firstLine: string, headers: unknown): void {
      const { sendDate } = this
      this.sendDate = false
      prototype._storeHeader.call(this, firstLine, headers)
      this.sendDate = sendDate
      const header = this._header
      if (!sendDate || header === null || /^date:/im.test(header)) return
      const end = header.indexOf('\r\n') + 2
      const date = new Date(incarnation.env.wallClock()).toUTCString()
      this._header = `${header.slice(0, end)}Date: ${date}\r\n${header.slice(end)}`
    },
  })
  return callable(ServerResponse)
}

const CHECKING = 'http.server.connectionsCheckingInterval'
const CONNECTIONS = 'http.server.connections'

/** Reads a property that Node keeps under a private symbol. */
function internal(server: object, name: string): unknown {
  const key = Object.getOwnPropertySymbols(server).find(({ description }) => description === name)
  return key === undefined ? undefined : Reflect.get(server, key)
}

type List = () => { readonly socket: object }[]

/** Lists connections in the order of acceptance. Node would close them in the order of their memory addresses. */
function sortConnections(connections: object): void {
  for (const name of ['all', 'idle']) {
    const list = Reflect.get(Object.getPrototypeOf(connections) as object, name) as List
    const value: List = () => list.call(connections).sort((one, other) => inOrderOfAccept(one.socket, other.socket))
    Object.defineProperty(connections, name, { value, configurable: true })
  }
}

function serverOf(
  incarnation: Incarnation,
  timers: Timers,
  ServerResponse: typeof realHttp.ServerResponse,
): typeof realHttp.Server {
  class Server extends oldStyle(realHttp.Server) {
    constructor(first?: unknown, second?: unknown) {
      const options = typeof first === 'object' && first !== null ? first : {}
      super({ ServerResponse, ...options }, (typeof first === 'function' ? first : second) as realHttp.RequestListener)
      this.on('listening', () => {
        // Node's interval would run in real time, and keep the server of a dead process in memory.
        clearInterval(internal(this, CHECKING) as NodeJS.Timeout | undefined)
        sortConnections(internal(this, CONNECTIONS) as object)
      })
      limitSlowRequests(this, incarnation.env, timers, socket => {
        const connections = internal(this, CONNECTIONS) as { readonly active: List } | undefined
        return connections?.active().some(parser => parser.socket === socket) === true
      })
    }
  }
  return simulated(incarnation, timers, Server as unknown as typeof realHttp.Server)
}
