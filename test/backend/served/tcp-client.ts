/** A client of a served cluster: sends Kafka's requests over TCP, one after another. */
import { connect, type Socket } from 'node:net'
import { decodeResponse, encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { FrameSplitter } from '../../../src/kafka/wire/frame-splitter.ts'

export class TcpClient {
  private readonly socket: Socket
  private readonly splitter = new FrameSplitter()
  private readonly clientId: string
  private waiting: ((bytes: Uint8Array) => void) | undefined = undefined
  private requests = 0

  constructor(port: number, clientId = 'app') {
    this.clientId = clientId
    this.socket = connect({ host: '127.0.0.1', port, noDelay: true })
    this.socket.on('error', () => {})
    this.socket.on('data', chunk => {
      for (const bytes of this.splitter.push(chunk)) this.waiting?.(bytes)
    })
  }

  async request<T>(apiKey: number, apiVersion: number, body: object): Promise<T> {
    const { clientId } = this
    const answered = new Promise<Uint8Array>(resolve => {
      this.waiting = resolve
    })
    this.socket.write(
      encodeFrame({ apiKey, apiVersion, isResponse: false, correlationId: ++this.requests, clientId, body }),
    )
    return decodeResponse(await answered, apiKey, apiVersion).body as T
  }

  close(): void {
    this.socket.destroy()
  }
}
