/**
 * Relays one TCP connection of a real process to a simulated broker or database, and back. Each message passes a gate,
 * which may hold it back while a fault is injected. Logins are removed before anything is recorded.
 */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { withoutTls } from '../../databases/mysql/packets.ts'
import type { Hold, LiveSession, Wire } from './contract.ts'
import type { ProcessEvent } from './events.ts'
import { WITHOUT_LOGINS } from './secrets/logins.ts'
import type { ProjectSecrets } from '../secrets/project-secrets.ts'

/** What a connection or call needs of its process. */
export interface Caller {
  readonly host: string
  readonly session: LiveSession
  readonly secrets: ProjectSecrets
  /** Records an event and passes it to the simulation. It does nothing once the simulated process has ended. */
  enter(event: ProcessEvent): void
  /** Adds a line of the harness to the output of the process. */
  tell(text: string): void
}

interface LaneEntry {
  readonly gate?: () => Hold
  readonly pass: () => void
}

/** Queues one direction of the connection. Its steps run in order, and never within an event of the simulation. */
class Lane {
  private readonly steps: LaneEntry[] = []
  private readonly onError: (error: unknown) => void
  private isRunning = false

  constructor(onError: (error: unknown) => void) {
    this.onError = onError
  }

  add(step: LaneEntry): void {
    this.steps.push(step)
    if (this.isRunning) return
    this.isRunning = true
    queueMicrotask(() => void this.run().catch(this.onError))
  }

  drop(): void {
    this.steps.length = 0
  }

  private async run(): Promise<void> {
    for (let step = this.steps[0]; step !== undefined; step = this.steps[0]) {
      const hold = step.gate?.()
      if (hold !== undefined) await hold
      if (this.steps[0] === step) this.steps.shift()!.pass()
    }
    this.isRunning = false
  }
}

export class Relay {
  /** Resolves when all that the process has written has entered the simulation, or was dropped. */
  readonly closed: Promise<void>
  private readonly socket: Socket
  private readonly requests: Lane
  private readonly responses: Lane
  private readonly gateResponse: (bytes: Uint8Array) => Hold
  private awaitsGreeting: boolean

  constructor(
    caller: Omit<Caller, 'session'> & { readonly session: Pick<LiveSession, 'gate' | 'fail'> },
    id: number,
    socket: Socket,
    { protocol, peer }: Omit<Wire, 'host'>,
  ) {
    const { session, host } = caller
    this.socket = socket
    this.requests = new Lane(error => session.fail(error))
    this.responses = new Lane(error => session.fail(error))
    const gate = session.gate({ host, protocol, peer }, () => this.cut())
    this.gateResponse = bytes => gate.response(bytes)
    this.awaitsGreeting = protocol === 'mysql'
    const withoutLogins = WITHOUT_LOGINS[protocol]({
      passwords: caller.secrets.passwords,
      write: bytes => void socket.write(bytes),
      tell: text => caller.tell(text),
      end: () => socket.pause().destroySoon(),
    })
    // The event is queued, or the simulation could end the connection before the process knows this relay.
    this.requests.add({ pass: () => caller.enter({ kind: 'open', id, protocol, peer }) })
    socket.on('error', () => {})
    socket.on('data', chunk => {
      try {
        for (const bytes of withoutLogins(chunk))
          this.requests.add({
            gate: () => gate.request(bytes),
            pass: () => caller.enter({ kind: 'data', id, bytes: Buffer.from(bytes).toString('base64') }),
          })
      } catch (error) {
        session.fail(error)
        socket.destroy()
      }
    })
    this.closed = new Promise(resolve =>
      socket.on('close', () => {
        this.drop()
        caller.enter({ kind: 'close', id })
        resolve()
      }),
    )
  }

  write(bytes: Uint8Array): void {
    if (this.socket.destroyed) return
    // The bytes are copied, because the simulation may reuse its buffer.
    const copy = this.awaitsGreeting ? withoutTls(bytes) : new Uint8Array(bytes)
    this.awaitsGreeting = false
    this.responses.add({ gate: () => this.gateResponse(copy), pass: () => void this.socket.write(copy) })
  }

  end(): void {
    this.responses.add({ pass: () => this.socket.destroySoon() })
  }

  cut(): void {
    this.drop()
    reset(this.socket)
  }

  private drop(): void {
    this.requests.drop()
    this.responses.drop()
  }
}

export function reset(socket: Socket): void {
  // The system refuses to reset a socket that is being shut down.
  if (socket.writable && !(socket instanceof TLSSocket)) socket.resetAndDestroy()
  else socket.destroy()
}
