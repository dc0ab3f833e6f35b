/**
 * A connection: two ends, two streams, and the handshake. A machine's operating system responds while it has power. It
 * accepts connections for a paused process, refuses them on ports without a listener, and resets unknown connections.
 */
import type { Micros } from '../../base/time.ts'
import type { CloseReason } from '../api/network.ts'
import { Endpoint } from './endpoint.ts'
import { Exchanges } from './exchanges.ts'
import type { Kernel } from './kernel.ts'
import type { Path } from './path.ts'
import type { SimProcess } from './process.ts'
import { type Arrivals, type Packet, PacketKind, Stream } from './stream.ts'
import { HANDSHAKE_US, IDLE_US, PROBES_US, SHORT_PROBES_US } from './timeouts.ts'

/** Where a connection leads; `out` and `back` are the paths of its two directions. */
export interface Destination {
  readonly host: string
  readonly port: number
  readonly out: Path
  readonly back: Path
}

export class Link implements Arrivals {
  readonly id: number
  readonly exchanges: Exchanges
  readonly client: Endpoint
  readonly forward: Stream
  readonly backward: Stream
  server: Endpoint | undefined = undefined
  readonly port: number
  private readonly live: Set<Link>
  private readonly kernel: Kernel

  /** Starts the handshake. The link stays in `live` until either end is closed. */
  constructor(
    kernel: Kernel,
    id: number,
    process: SimProcess,
    { host, port, out, back }: Destination,
    live: Set<Link>,
  ) {
    this.id = id
    this.port = port
    this.live = live
    this.kernel = kernel
    this.exchanges = new Exchanges(kernel, port)
    this.forward = new Stream(kernel, this, out)
    this.backward = new Stream(kernel, this, back)
    // Not open (`false`) until the server accepts the connection.
    this.client = new Endpoint(this, process, host, this.forward, false)
    this.backward.receiver = this.client
    live.add(this)
    kernel.trace?.connection('connecting', kernel.now, id, process.node, host)
    kernel.asConsequence(() => this.forward.control(PacketKind.Syn))
    if (kernel.options.connectionsTimeOut !== true) return
    kernel.schedule(HANDSHAKE_US, () => {
      if (!this.client.isOpen) close(this.client, 'timed-out')
    })
  }

  /** The connection breaks; both ends will see a reset. `lateUs`: see Stream#cut. */
  break(lateUs?: Micros): void {
    this.forward.cut(true, lateUs)
    this.backward.cut(true, lateUs)
  }

  /** A device on the way has forgotten the connection: nothing arrives any more, and neither end is informed. */
  lose(): void {
    this.forward.lose()
    this.backward.lose()
    this.probe(this.client, false)
    this.probe(this.server, false)
  }

  /**
   * A frame in `stream` breaks the connection. Everything before that frame still arrives; the other direction may lose
   * packets (the argument `mayLose` of Stream#cut).
   */
  breakBy(stream: Stream): void {
    stream.cut(false)
    this.opposite(stream).cut(true)
  }

  giveUp(stream: Stream): void {
    close(stream === this.forward ? this.client : this.server, 'timed-out')
  }

  /** Without probes, a database would keep the locks of a client that ended shortly before a power failure. */
  closeLost(stream: Stream): void {
    if (stream === this.forward && this.server?.idleUs !== undefined) this.probe(this.server, true)
  }

  /** The machine of an end lost its power. */
  silenced(end: Endpoint): void {
    if (end === this.client) this.probe(this.server, true)
    else this.probe(this.client, true)
  }

  /**
   * Lets an end notice by its keepalive probes that the other end is gone. `mayReturn`: the other machine says so when
   * it is back; otherwise no probe arrives.
   */
  private probe(end: Endpoint | undefined, mayReturn: boolean): void {
    if (this.kernel.options.connectionsTimeOut !== true || end === undefined) return
    const { path } = end === this.client ? this.forward : this.backward
    const { idleUs = IDLE_US } = end
    const probesUs = end.idleUs === undefined ? PROBES_US : SHORT_PROBES_US
    this.kernel.schedule(idleUs, () => {
      // Linux probes only while all data is confirmed. Servers that ask for probes also set TCP_USER_TIMEOUT.
      if (!mayReturn && end === this.client && this.forward.isRepeating) return
      if (mayReturn && path.to.isPowered && !path.isBlocked) close(end, 'reset')
      else this.kernel.schedule(probesUs, () => close(end, 'timed-out'))
    })
  }

  ended(): void {
    this.live.delete(this)
  }

  arrive(packet: Packet): void {
    const { stream, kind } = packet
    if (kind === PacketKind.Syn && !this.accept(stream)) return
    const { receiver } = stream
    if (receiver === undefined) return
    if (receiver.isClosed) {
      stream.cameTooLate(packet, receiver.closingCause)
      if (kind === PacketKind.Frame) this.opposite(stream).control(PacketKind.Reset)
      return
    }
    const { machine } = receiver.process
    if (machine.isDeferring) machine.defer(packet)
    else packet.perform()
  }

  perform(packet: Packet): void {
    const receiver = packet.stream.receiver!
    switch (packet.kind) {
      case PacketKind.Frame: {
        if (!receiver.isOpen) {
          packet.stream.cameTooLate(packet, receiver.closingCause)
          return
        }
        packet.stream.delivered(packet)
        try {
          receiver.onFrame?.(packet.frame)
        } catch (error) {
          receiver.process.fail(error)
        }
        return
      }
      case PacketKind.Syn: {
        const accept = receiver.process.network.acceptor(this.port)
        if (!receiver.isClosed && accept !== undefined) receiver.process.call(() => accept(receiver))
        return
      }
      case PacketKind.Accept:
        return receiver.opened()
      case PacketKind.Refuse:
        return receiver.closedBy('refused')
      case PacketKind.Fin:
        return receiver.closedBy('closed-by-peer')
      case PacketKind.Reset:
        return receiver.closedBy('reset')
    }
  }

  /** Creates the server's end and responds to the handshake. */
  private accept(stream: Stream): boolean {
    const { process, stoppedBy, kernel } = stream.path.to
    if (process?.network.acceptor(this.port) === undefined) {
      if (process === undefined && stoppedBy >= 0) kernel.cause = stoppedBy
      this.backward.control(PacketKind.Refuse)
      return false
    }
    this.server = new Endpoint(this, process, stream.path.from.host, this.backward, true)
    stream.receiver = this.server
    this.backward.control(PacketKind.Accept)
    return true
  }

  private opposite(stream: Stream): Stream {
    return stream === this.forward ? this.backward : this.forward
  }
}

/** Closes an end for its operating system. */
function close(end: Endpoint | undefined, reason: CloseReason): void {
  if (end === undefined || end.isClosed) return
  const { machine, kernel } = end.process
  const { cause } = kernel
  const perform = (): void => end.closedBy(reason)
  if (machine.isDeferring) machine.defer({ cause, perform })
  else perform()
}
