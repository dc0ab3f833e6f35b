/**
 * Carries the bytes of a service's socket through the simulated network. Bytes for a broker are decoded into Kafka
 * requests, and all other hosts receive them unchanged.
 */
import type { Micros } from '../../../../../base/time.ts'
import { type Chunk, chunkFrame, type CloseReason, type Connection } from '../../../../../simulator/api/network.ts'
import { GatewayConnection, isBadRequest } from '../../../../../kafka/wire/gateway-connection.ts'
import { Authentication, SCRAM_PASSWORD } from '../../../../../kafka/wire/sasl/authentication.ts'
import type { Incarnation } from '../../incarnation.ts'
import type { Address, ByteTap } from '../../../runtime.ts'
import { FailingConnection } from '../../../../../../workloads/injection/failing-connection.ts'

export interface Pipe {
  readonly isOpen: boolean
  /** The id of the connection, if its other end may be a socket of a service. */
  readonly id?: number | undefined
  write(bytes: Uint8Array): void
  /** Half-closes the connection. The peer may still send. */
  finish(): void
  close(): void
  /** Turns on TCP keep-alive; see `Connection`. */
  keepAlive?(idleUs: Micros): void
}

/** The socket receives the events of its pipe through this interface. */
export interface PipeEnd {
  opened(): void
  received(bytes: Uint8Array): void
  /** The peer has half-closed the connection. */
  finished(): void
  /** The connection is gone. */
  ended(reason: CloseReason): void
}

export function openPipe(incarnation: Incarnation, { host, port }: Address, end: PipeEnd): Pipe {
  const { env, surroundings } = incarnation
  const tap = surroundings.followBroker(host, port)
  const gate = surroundings.gate?.({ host, port })
  const direct = env.network.connect(host, port)
  // The tap (observer) of a broker connection injects errors, so the gate must see a request before the tap does.
  const behindTap = tap === undefined ? gate : gate && { response: gate.response }
  const connection = behindTap === undefined ? direct : new FailingConnection(env, direct, behindTap)
  if (tap === undefined) return new ChunkPipe(connection, end, surroundings.followBytes?.({ host, port }, direct.id))
  const gateway = new GatewayConnection({
    connect: () => ({ connection, tap }),
    addressOf: () => undefined,
    onRequest: gate?.request,
    readsOldVersions: surroundings.hasOldVersions === true,
    onUnsupported: surroundings.sentUnsupported,
    socket: {
      opened: () => end.opened(),
      write: bytes => end.received(bytes),
      // Any reason that is not the network's means that the broker could not read a request.
      end: reason => end.ended(isCloseReason(reason) ? reason : 'closed-by-peer'),
    },
  })
  gateway.open(null)
  const hangUp = (): void => {
    gateway.close()
    env.timer(0, () => end.ended('closed-by-peer'))
  }
  const authentication = authenticationOf(incarnation, end, hangUp)
  return {
    get isOpen() {
      return connection.isOpen
    },
    write(bytes) {
      try {
        for (const request of authentication.push(new Uint8Array(bytes))) gateway.push(request)
      } catch (error) {
        if (!isBadRequest(error)) throw error
        hangUp()
      }
    },
    // A broker closes a connection at once when its client ends it.
    finish: hangUp,
    close: () => gateway.close(),
    keepAlive: idleUs => connection.keepAlive?.(idleUs),
  }
}

/** Accepts a SASL login to a broker under any user name. */
const authenticationOf = ({ env, surroundings }: Incarnation, end: PipeEnd, hangUp: () => void): Authentication =>
  new Authentication({
    users: undefined,
    scramPasswords: [SCRAM_PASSWORD],
    randomBytes: length => Buffer.alloc(length, 1),
    write: bytes => void env.timer(0, () => end.received(bytes)),
    end(reason) {
      surroundings.wrote(`the broker refused to log the service in: ${reason}`)
      hangUp()
    },
  })

/** Carries raw bytes. An empty chunk acts as TCP's FIN, and the connection closes when both sides have finished. */
export class ChunkPipe implements Pipe {
  private readonly connection: Connection
  private readonly tap: ByteTap | undefined
  private hasFinished = false
  private hasPeerFinished = false

  constructor(connection: Connection, end: PipeEnd, tap?: ByteTap) {
    this.connection = connection
    this.tap = tap
    connection.onOpen = () => end.opened()
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      if (bytes.length > 0) {
        tap?.received(bytes)
        return end.received(bytes)
      }
      this.hasPeerFinished = true
      if (this.hasFinished) connection.close()
      end.finished()
    }
    connection.onClose = reason => end.ended(reason)
  }

  get isOpen(): boolean {
    return this.connection.isOpen
  }

  get id(): number {
    return this.connection.id
  }

  write(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    const send = (): void => void this.connection.send(chunkFrame(bytes))
    if (this.tap === undefined) send()
    else this.tap.sends(bytes, send)
  }

  finish(): void {
    if (this.hasFinished) return
    this.hasFinished = true
    if (this.hasPeerFinished) this.connection.close()
    else this.connection.send(chunkFrame(new Uint8Array(0)))
  }

  close(): void {
    this.connection.close()
  }

  keepAlive(idleUs: Micros): void {
    this.connection.keepAlive?.(idleUs)
  }
}

const REASONS: readonly string[] = ['refused', 'reset', 'timed-out', 'closed-by-peer'] satisfies CloseReason[]

const isCloseReason = (reason: string): reason is CloseReason => REASONS.includes(reason)
