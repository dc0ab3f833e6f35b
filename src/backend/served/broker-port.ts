/**
 * The port of one broker on the loopback interface. It is open exactly as long as the operating system of the simulated
 * machine would accept connections, so a client that connects to a dead broker is refused.
 */
import { createServer, type Server, type Socket } from 'node:net'

export const LOOPBACK = '127.0.0.1'

export class BrokerPort {
  readonly port: number
  private readonly accept: (socket: Socket) => void
  private readonly address: string
  private server: Server | undefined = undefined

  constructor(port: number, accept: (socket: Socket) => void, address = LOOPBACK) {
    this.port = port
    this.address = address
    this.accept = accept
  }

  get isOpen(): boolean {
    return this.server?.listening === true
  }

  set(isOpen: boolean): void {
    if (isOpen === (this.server !== undefined)) return
    if (isOpen) this.open()
    else {
      this.server?.close()
      this.server = undefined
    }
  }

  private open(): void {
    const server = createServer({ noDelay: true }, this.accept)
    // Another program may have taken the port while the broker was down: the next `set` tries again.
    server.on('error', () => {
      if (this.server === server) this.server = undefined
    })
    server.listen(this.port, this.address)
    this.server = server
  }
}
