/** One connection of a client to a broker, with one request at a time. */
import { decodeResponse, encodeFrame } from '../../src/kafka/protocol/frame-bytes.ts'
import { FrameSplitter } from '../../src/kafka/wire/frame-splitter.ts'
import type { Cluster, Expected, Socket } from './cluster.ts'

/** A response, or what happened instead. */
export type Answer = object | 'no answer' | 'connection closed' | 'unreadable answer'

export interface Request {
  readonly apiKey: number
  readonly apiVersion: number
  readonly body: object
  /** Changes the bytes of a request that is to be malformed. */
  readonly damage?: ((bytes: Uint8Array) => Uint8Array) | undefined
}

/** Longer than any request takes that does not wait for another client, also on a busy machine. */
export const PATIENCE_MS = 20_000

export class Call implements Expected {
  readonly request: Request
  answer: Answer = 'no answer'
  readonly done: Promise<void>
  private resolve!: () => void

  constructor(request: Request) {
    this.request = request
    this.done = new Promise(resolve => (this.resolve = resolve))
  }

  get isDone(): boolean {
    return this.answer !== 'no answer'
  }

  end(answer: Answer): void {
    if (!this.isDone) this.answer = answer
    this.resolve()
  }
}

export type Sockets = Pick<Cluster, 'connect' | 'wait'>

export class Connection {
  private readonly cluster: Sockets
  private readonly clientId: string
  private readonly socket: Socket
  private readonly splitter = new FrameSplitter()
  private call: Call | undefined = undefined
  private isClosed = false
  private sent = 0

  constructor(cluster: Sockets, broker: number, clientId: string) {
    this.cluster = cluster
    this.clientId = clientId
    this.socket = cluster.connect(broker, {
      received: bytes => this.splitter.push(bytes).forEach(frame => this.receive(frame)),
      closed: () => {
        this.call?.end(this.isClosed ? 'no answer' : 'connection closed')
        this.isClosed = true
      },
    })
  }

  get isFree(): boolean {
    return !this.isClosed && this.call?.isDone !== false
  }

  /** @returns the call; its response may still come after `ms` */
  async send(request: Request, ms = PATIENCE_MS): Promise<Call> {
    const call = (this.call = new Call(request))
    const bytes = encodeFrame({ ...request, isResponse: false, correlationId: ++this.sent, clientId: this.clientId })
    this.socket.write(request.damage?.(bytes) ?? bytes)
    await this.cluster.wait(ms, call)
    return call
  }

  close(): void {
    this.isClosed = true
    this.socket.close()
  }

  private receive(frame: Uint8Array): void {
    const call = this.call!
    try {
      call.end(decodeResponse(frame, call.request.apiKey, call.request.apiVersion).body)
    } catch {
      call.end('unreadable answer')
    }
  }
}

/** Sends one request on a connection of its own. */
export async function ask(cluster: Cluster, broker: number, request: Request): Promise<Answer> {
  const connection = new Connection(cluster, broker, 'conform')
  const { answer } = await connection.send(request)
  connection.close()
  return answer
}
