/**
 * A proxy at each advertised address, which knows frames. It does only what TCP can do: it keeps the order within a
 * connection, holds bytes up, and breaks connections. Java clients and servers pass it; raw requests do not.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { ApiKey, type ApiName } from '../../../src/kafka/protocol/api-keys.ts'
import { decodeRequest, decodeResponse } from '../../../src/kafka/protocol/frame-bytes.ts'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'
import type { Request, Response } from './requests.ts'
import type { Until } from './until.ts'

export interface Match<Api extends ApiName> {
  readonly api: Api
  /** The node id of a server, or a Java client or its client id. */
  readonly from?: number | string | { readonly clientId: string }
  readonly to?: number
  request?(body: Request<Api>): boolean
}

export interface ResponseMatch<Api extends ApiName> extends Match<Api> {
  response?(body: Response<Api>): boolean
}

export interface Late<Api extends ApiName> {
  caught(): Promise<Request<Api>>
  /** Sends the request on, over the server's half of its connection. */
  deliver(): Promise<Response<Api>>
}

export interface Hold<Api extends ApiName> {
  /** Waits until a frame is held, and returns the first request. */
  caught(): Promise<Request<Api>>
  release(): void
  /** Ends the hold, and breaks the connections on which frames wait. */
  drop(): void
}

export interface Exchange<Api extends ApiName> {
  readonly request: Request<Api>
  readonly response: Response<Api>
}

interface Call {
  readonly link: Link
  readonly apiKey: number
  readonly apiVersion: number
  readonly request: Uint8Array
  response?: Uint8Array
}

interface Rule {
  readonly on: 'request' | 'response'
  readonly match: ResponseMatch<ApiName>
  /** `take`: the frame does not pass, and the sender's connection breaks. `hold`: it waits while the rule exists. */
  apply(call: Call): 'pass' | 'take' | 'hold'
}

interface Step {
  readonly heldBy?: Rule | undefined
  run(): void
}

interface Link {
  readonly to: number
  readonly client: Socket
  readonly server: Socket
  readonly queues: Record<Rule['on'], Step[]>
  clientId: string
  /** The server's half outlives the client's, for a request that is still to arrive. */
  isKept: boolean
}

const requestOf = <Api extends ApiName>(call: Call) => decodeRequest(call.request).body as Request<Api>
const responseOf = <Api extends ApiName>(call: Call) =>
  decodeResponse(call.response!, call.apiKey, call.apiVersion).body as Response<Api>
const exchangeOf = <Api extends ApiName>(call: Call): Exchange<Api> => ({
  request: requestOf<Api>(call),
  response: responseOf<Api>(call),
})

/** Every client id of a server contains its node id: `2`, `broker-2-fetcher-0`, `raft-client-2`. */
function senderOf(clientId: string): number | undefined {
  const digits = /^(?:broker-|.*-client-)?(\d+)/.exec(clientId)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

function matches({ api, from, to, request, response }: ResponseMatch<ApiName>, call: Call): boolean {
  const { link } = call
  const sender = typeof from === 'number' ? senderOf(link.clientId) : link.clientId
  if (ApiKey[api] !== call.apiKey || (to ?? link.to) !== link.to) return false
  if (from !== undefined && sender !== (typeof from === 'object' ? from.clientId : from)) return false
  return (request?.(requestOf(call)) ?? true) && (response?.(responseOf(call)) ?? true)
}

function destroy({ client, server }: Link): void {
  client.destroy()
  server.destroy()
}

export class Network {
  private readonly until: Until
  private readonly listeners: Server[] = []
  private readonly links = new Set<Link>()
  private readonly rules = new Set<Rule>()
  private isCut: (from: number, to: number) => boolean = () => false

  constructor(until: Until) {
    this.until = until
  }

  /** @returns the port that server `to` is to advertise in place of its own */
  async listen(to: number, port: number): Promise<number> {
    const listener = createServer({ noDelay: true }, client => this.join(client, to, port))
    this.listeners.push(listener)
    await once(listener.listen(0, LOOPBACK), 'listening')
    return (listener.address() as AddressInfo).port
  }

  /** Connections that server `from` has opened to server `to` carry nothing, either way. Replaces the last cut. */
  cut(isCut: (from: number, to: number) => boolean): void {
    this.isCut = isCut
    this.links.forEach(link => this.flush(link))
  }

  /** Cuts a server off from all others. Clients still reach it. */
  isolate(id: number): void {
    this.cut((from, to) => (from === id) !== (to === id))
  }

  heal(): void {
    this.cut(() => false)
  }

  /** Keeps the next such request, and breaks the sender's connection, so that the sender tries again. */
  delay<Api extends ApiName>(match: Match<Api>): Late<Api> {
    let kept: Call | undefined
    const rule = this.add('request', match, call => {
      this.rules.delete(rule)
      kept = call
      call.link.isKept = true
      return 'take'
    })
    const caught = () => this.until(`a ${match.api} request to delay`, () => kept)
    return {
      caught: async () => requestOf<Api>(await caught()),
      deliver: async () => {
        const call = await caught()
        call.link.server.write(call.request)
        await this.until(`the response to the delayed ${match.api}`, () => call.response)
        call.link.server.destroy()
        return responseOf<Api>(call)
      },
    }
  }

  /** All such requests wait until `release`, and so does whatever follows them on their connections. */
  hold<Api extends ApiName>(match: Match<Api>): Hold<Api> {
    return this.holdOn('request', match)
  }

  holdResponses<Api extends ApiName>(match: ResponseMatch<Api>): Hold<Api> {
    return this.holdOn('response', match)
  }

  /**
   * Breaks the connection in place of each of the next such responses.
   * @returns a list that grows with what was lost
   */
  loseResponses<Api extends ApiName>(match: ResponseMatch<Api>, count = 1): readonly Exchange<Api>[] {
    const lost: Exchange<Api>[] = []
    const rule = this.add('response', match, call => {
      if (lost.push(exchangeOf(call)) >= count) this.rules.delete(rule)
      return 'take'
    })
    return lost
  }

  /** @returns a list that grows with each such response of a server, whether it arrives or not */
  watch<Api extends ApiName>(match: ResponseMatch<Api>): readonly Exchange<Api>[] {
    const seen: Exchange<Api>[] = []
    this.add('response', match, call => {
      seen.push(exchangeOf(call))
      return 'pass'
    })
    return seen
  }

  /** Ends all faults. Delayed requests are dropped. */
  reset(): void {
    this.rules.clear()
    for (const link of this.links) if (link.isKept) link.server.destroy()
    this.heal()
  }

  close(): void {
    for (const listener of this.listeners) listener.close()
    this.links.forEach(destroy)
  }

  private add<Api extends ApiName>(on: Rule['on'], match: ResponseMatch<Api>, apply: Rule['apply']): Rule {
    const rule = { on, match: match as ResponseMatch<ApiName>, apply }
    this.rules.add(rule)
    return rule
  }

  private holdOn<Api extends ApiName>(on: Rule['on'], match: ResponseMatch<Api>): Hold<Api> {
    let first: Call | undefined
    const rule = this.add(on, match, call => {
      first ??= call
      return 'hold'
    })
    const release = () => {
      this.rules.delete(rule)
      this.links.forEach(link => this.flush(link))
    }
    return {
      caught: async () => requestOf<Api>(await this.until(`a ${match.api} ${on} to hold`, () => first)),
      release,
      drop: () => {
        const waiting = [...this.links].filter(link => link.queues[on].some(step => step.heldBy === rule))
        waiting.forEach(destroy)
        release()
      },
    }
  }

  private join(client: Socket, to: number, port: number): void {
    const server = connect({ host: LOOPBACK, port, noDelay: true })
    const link: Link = { to, client, server, queues: { request: [], response: [] }, clientId: '', isKept: false }
    const requests = new FrameSplitter()
    const responses = new FrameSplitter()
    const calls = new Map<number, Call>()
    const view = (frame: Uint8Array) => Buffer.from(frame.buffer, frame.byteOffset, frame.length)
    this.links.add(link)
    client.on('data', chunk => {
      for (const request of requests.push(chunk).map(view)) {
        if (link.isKept) return
        // Length, API key, version, correlation id and client id begin every request header.
        link.clientId = request.toString('utf8', 14, 14 + Math.max(0, request.readInt16BE(12)))
        const call = { link, apiKey: request.readInt16BE(4), apiVersion: request.readInt16BE(6), request }
        calls.set(request.readInt32BE(8), call)
        this.pass('request', call, () => server.write(request))
      }
    })
    server.on('data', chunk => {
      for (const response of responses.push(chunk).map(view)) {
        const call = calls.get(response.readInt32BE(4))!
        calls.delete(response.readInt32BE(4))
        call.response = response
        this.pass('response', call, () => client.write(response))
      }
    })
    // `close` follows every error, and travels like a frame.
    for (const socket of [client, server]) socket.on('error', () => {})
    client.on('close', () => this.enqueue(link, 'request', { run: () => link.isKept || server.end() }))
    server.on('close', () => this.enqueue(link, 'response', { run: () => client.end() }))
  }

  private pass(on: Rule['on'], call: Call, run: () => void): void {
    let heldBy: Rule | undefined
    let isTaken = false
    for (const rule of this.rules) {
      if (rule.on !== on || !matches(rule.match, call)) continue
      const action = rule.apply(call)
      if (action === 'hold') heldBy = rule
      if (action === 'take') isTaken = true
    }
    if (isTaken) call.link.client.destroy()
    else this.enqueue(call.link, on, { heldBy, run })
  }

  private enqueue(link: Link, on: Rule['on'], step: Step): void {
    link.queues[on].push(step)
    this.flush(link)
  }

  private flush(link: Link): void {
    const from = senderOf(link.clientId)
    if (from !== undefined && this.isCut(from, link.to)) return
    const isFree = ({ heldBy }: Step) => heldBy === undefined || !this.rules.has(heldBy)
    for (const queue of Object.values(link.queues)) while (queue.length > 0 && isFree(queue[0]!)) queue.shift()!.run()
    if (link.client.destroyed && link.server.destroyed) this.links.delete(link)
  }
}
