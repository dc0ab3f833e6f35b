/**
 * One direction of a connection. Packets arrive in the order in which they were sent, or, from some point on, not at
 * all.
 *
 * A packet at a blocked path waits (TCP retransmits) and continues, in order, when the path opens. So do a frame that a
 * hold has caught (message-holds.ts) and the packets behind it. A stream is `cut` when the connection breaks: a prefix
 * of the packets in flight still arrives, then the reset. It is `finished` when its sender closes: a FIN or RST follows
 * everything that was sent before.
 */
import { invariant } from '../../base/assert.ts'
import type { Micros } from '../../base/time.ts'
import type { Exchange } from '../api/exchange.ts'
import type { Frame } from '../api/network.ts'
import { frameIndex } from './choices.ts'
import { DigestKind } from './digest.ts'
import type { Endpoint } from './endpoint.ts'
import type { Exchanges } from './exchanges.ts'
import { type Kernel, KernelEvent } from './kernel.ts'
import type { Deferrable } from './machine.ts'
import { type Hold, observeDelivered, observeHeld } from './message-holds.ts'
import { FrameFate, type Path } from './path.ts'
import type { FrameEventKind, TracedFrame } from '../trace/trace.ts'
import { OF_DATA, OF_HANDSHAKES, waitUs } from './timeouts.ts'

export const PacketKind = { Frame: 0, Syn: 1, Accept: 2, Refuse: 3, Fin: 4, Reset: 5 } as const

/** Receives the packets of a stream; implemented by the connection. */
export interface Arrivals {
  readonly port: number
  readonly id: number
  readonly exchanges: Exchanges
  /** Called when the packet reaches the receiving machine. */
  arrive(packet: Packet): void
  /** Runs in the receiving process. */
  perform(packet: Packet): void
  /** Called when a frame sent in `stream` is drawn to break the connection. */
  breakBy(stream: Stream): void
  /** Called when the sender's machine gives up, because nothing that it sends is confirmed. */
  giveUp(stream: Stream): void
  /** Called when the packet that would have closed `stream` is dropped. */
  closeLost(stream: Stream): void
}

const NO_FRAME: Frame = Object.freeze({
  apiKey: -1,
  apiVersion: 0,
  isResponse: false,
  correlationId: 0,
  clientId: null,
  body: {},
})
/** The index of control packets, which have separate latency draws. */
const CONTROL_INDEX = 0xfe

export class Packet extends KernelEvent implements Deferrable, TracedFrame {
  readonly kind: number
  readonly stream: Stream
  readonly frame: Frame
  /**
   * Identify the packet for its random draws: it is the `nth` packet of the path with this `index`, which stands for
   * the API and for request or response.
   */
  readonly index: number
  readonly nth: number
  /** 0 for packets without a frame, and so is `size`. */
  id = 0
  size = 0
  latency: Micros = 0
  /** When a hold caught this packet; -1: none did. */
  heldAt: Micros = -1
  exchange: Exchange | undefined = undefined

  constructor(stream: Stream, kind: number, frame: Frame, index: number, nth: number) {
    // Stream sets the cause when the packet leaves.
    super(-1)
    this.stream = stream
    this.kind = kind
    this.frame = frame
    this.index = index
    this.nth = nth
  }

  get connection(): number {
    return this.stream.connection.id
  }

  get from(): string {
    return this.stream.path.from.host
  }

  get to(): string {
    return this.stream.path.to.host
  }

  run(): void {
    this.stream.arrived(this)
  }

  perform(): void {
    this.stream.connection.perform(this)
  }
}

export class Stream {
  readonly path: Path
  readonly connection: Arrivals
  /** The receiving end; undefined at the server until the connection is accepted. */
  receiver: Endpoint | undefined = undefined
  /** True when this direction has ended. False again when its FIN was lost, because a reset may then still follow. */
  isFinished = false
  private isCut = false
  /** What cut the stream, see Kernel#cause. */
  private cutBy = -1
  private readonly kernel: Kernel
  private readonly inFlight: Packet[] = []
  private isWaiting = false
  private lastArrival: Micros = 0
  /** The packet that the sender's machine sends again until it is confirmed. */
  private unconfirmed: Packet | undefined = undefined
  /** The hold that has caught a packet in flight. */
  private stalledBy: { readonly hold: Hold; readonly packet: Packet } | undefined = undefined

  constructor(kernel: Kernel, connection: Arrivals, path: Path) {
    this.kernel = kernel
    this.connection = connection
    this.path = path
  }

  /** Whether the sender's machine sends a packet again and again. */
  get isRepeating(): boolean {
    return this.unconfirmed !== undefined
  }

  send(frame: Frame): void {
    const { kernel, path } = this
    const { body, size, hash } = kernel.options.codec.transfer(frame)
    const { apiKey, apiVersion, isResponse, correlationId, clientId } = frame
    const sendOrder = kernel.nextFrameId()
    const sent: Frame = { apiKey, apiVersion, isResponse, correlationId, clientId, body, sendOrder }
    const index = frameIndex(apiKey, isResponse)
    const nth = path.count(index)
    kernel.digest.event(DigestKind.Send, kernel.now, this.connection.id)
    // `isFlipped`: only in tests of the digest, which must notice one wrong bit.
    kernel.digest.add(kernel.digest.isFlipped('frame') ? hash ^ 1 : hash)
    kernel.digest.add((index << 20) ^ correlationId)
    if (!isResponse && kernel.isObserved('request-sent')) {
      const { from, to } = path
      kernel.observe({ kind: 'request-sent', apiKey, to: to.host, correlationId }, from.host, from.incarnation)
    }
    if (!isResponse && path.holds.taps.size > 0)
      for (const tap of path.holds.taps) tap(sent, path.from.host, { host: path.to.host, port: this.connection.port })
    const packet = new Packet(this, PacketKind.Frame, sent, index, nth)
    packet.id = sendOrder
    packet.size = size
    this.tracePacket('sent', packet, kernel.cause)
    packet.cause = kernel.lastRow
    this.connection.exchanges.sent(packet)
    if (this.isCut) {
      this.tracePacket('dropped', packet, this.cutBy)
      this.repeat(packet)
      return
    }
    const { cause } = kernel
    kernel.cause = packet.cause
    this.dispatch(packet)
    kernel.cause = cause
  }

  /** Sends a frame on its way, unless it is drawn to be lost. */
  private dispatch(packet: Packet): void {
    const { kernel, path } = this
    const { index, nth } = packet
    const fate = path.fate(index, nth)
    // `path.fate` has just written a random event, such as a loss, as the newest row of the trace. What follows for
    // this frame and its connection has that event as its cause.
    if (fate !== FrameFate.Normal) kernel.cause = kernel.lastRow
    packet.latency = path.latency(index, nth) + (fate === FrameFate.Delayed ? path.delayUs : 0)
    if (fate === FrameFate.BreaksLost) this.tracePacket('dropped', packet, kernel.cause)
    else this.departOrStall(packet)
    if (fate >= FrameFate.BreaksLost) this.connection.breakBy(this)
  }

  private departOrStall(packet: Packet): void {
    const { from, to, frame } = packet
    const hold = this.stalledBy === undefined ? this.path.holds.take(from, to, frame, this.connection.port) : undefined
    if (hold === undefined) return this.depart(packet)
    this.stalledBy = { hold, packet }
    packet.heldAt = this.kernel.now
    hold.release = () => {
      if (this.stalledBy?.hold !== hold) return
      this.stalledBy = undefined
      if (this.path.isBlocked) this.hold(packet)
      else this.flow()
    }
    this.depart(packet)
    observeHeld(this.kernel, packet)
  }

  /** Sends a packet without content. A refusal, FIN or RST is the last packet of the stream. */
  control(kind: number): void {
    if (this.isCut || this.isFinished) return
    if (kind >= PacketKind.Refuse) this.isFinished = true
    this.departControl(kind)
  }

  /**
   * The sender's machine lost power. Packets that it still had to retransmit are lost, and the peer is not informed.
   */
  silence(): void {
    // Packets without a scheduled arrival are held at a blocked path.
    const held = this.inFlight.findIndex(packet => !packet.isQueued)
    this.dropFrom(held)
    if (held >= 0 && this.isFinished) this.connection.closeLost(this)
    if (held >= 0) this.isFinished = false
  }

  /**
   * The connection broke: the packets in flight arrive, then a reset. With `mayLose` only a drawn prefix of them
   * arrives, possibly late. With `lateUs` all of them arrive: the first frame later by that time, the others behind it.
   */
  cut(mayLose: boolean, lateUs?: Micros): void {
    if (this.isCut) return
    if (lateUs !== undefined) {
      const first = this.inFlight.find(packet => packet.kind === PacketKind.Frame)
      if (first !== undefined) this.postpone(first, lateUs)
    } else if (mayLose) {
      const lost = this.inFlight.findIndex(
        packet => packet.kind === PacketKind.Frame && this.path.isLost(packet.index, packet.nth),
      )
      this.dropFrom(lost)
      if (lost >= 0) this.isFinished = false
      const first = this.inFlight.find(packet => packet.kind === PacketKind.Frame)
      if (first !== undefined) this.postpone(first, this.path.lateness(first.index, first.nth))
    }
    if (!this.isFinished) this.departControl(PacketKind.Reset)
    this.isFinished = true
    this.markCut()
  }

  /** From now on nothing arrives, not even a FIN or reset. */
  lose(): void {
    if (this.isCut) return
    const [first] = this.inFlight
    if (first !== undefined) this.repeat(first)
    this.dropFrom(first === undefined ? -1 : 0)
    this.isFinished = true
    this.markCut()
    this.kernel.digest.event(DigestKind.Lost, this.kernel.now, this.connection.id)
  }

  /** The sender closes. Packets that wait at a blocked path may be lost. */
  finish(kind: number): void {
    if (this.isCut || this.isFinished) return
    this.isFinished = true
    const lost = this.inFlight.findIndex(
      packet => !packet.isQueued && packet.kind === PacketKind.Frame && this.path.isDropped(packet.index, packet.nth),
    )
    if (lost < 0) this.departControl(kind)
    else this.dropFrom(lost)
    // The FIN was lost, too. The closed end must still be able to answer late frames with a reset.
    if (lost >= 0) this.isFinished = false
  }

  /** The path is open again. */
  flow(): void {
    this.isWaiting = false
    this.unconfirmed = undefined
    this.lastArrival = this.kernel.now
    for (const packet of this.inFlight) {
      if (packet === this.stalledBy?.packet) return
      const arrival = packet.isQueued ? packet.time : this.kernel.now + packet.latency
      this.reschedule(packet, Math.max(arrival, this.lastArrival + 1))
    }
  }

  /** Called at a packet's time of arrival. */
  arrived(packet: Packet): void {
    const { kernel } = this
    if (this.path.isBlocked) {
      this.hold(packet)
      return
    }
    invariant(this.inFlight[0] === packet, 'packets of a stream arrive in order')
    this.inFlight.shift()
    kernel.digest.event(DigestKind.Arrive, kernel.now, this.connection.id)
    kernel.digest.add(packet.kind)
    if (this.path.to.isPowered) this.connection.arrive(packet)
    else {
      this.tracePacket('dropped', packet, this.path.to.stoppedBy)
      this.repeat(packet)
    }
  }

  /** The receiving process gets a frame. This causes what it does next. */
  delivered(packet: Packet): void {
    this.tracePacket('delivered', packet, packet.cause)
    this.kernel.cause = this.kernel.lastRow
    if (packet.heldAt >= 0) observeDelivered(this.kernel, packet)
    this.connection.exchanges.delivered(packet)
  }

  /** The receiver has closed its end, so the packet is lost. `cause`: what closed it. */
  cameTooLate(packet: Packet, cause: number): void {
    this.tracePacket('dropped', packet, cause)
    this.kernel.cause = cause
  }

  /** Only frames are traced. */
  private tracePacket(kind: FrameEventKind, packet: Packet, cause: number): void {
    const { kernel } = this
    if (kernel.trace === undefined || packet.kind !== PacketKind.Frame) return
    const before = kernel.cause
    kernel.cause = cause
    kernel.trace.frame(kind, kernel.now, packet)
    kernel.cause = before
  }

  private markCut(): void {
    this.isCut = true
    this.cutBy = this.kernel.cause
  }

  private departControl(kind: number): void {
    const nth = this.path.count(CONTROL_INDEX)
    const packet = new Packet(this, kind, NO_FRAME, CONTROL_INDEX, nth)
    packet.cause = this.kernel.cause
    packet.latency = this.path.latency(CONTROL_INDEX, nth)
    this.depart(packet)
  }

  private depart(packet: Packet): void {
    this.inFlight.push(packet)
    if (this.stalledBy !== undefined) this.tracePacket('held', packet, this.stalledBy.hold.row)
    else if (this.path.isBlocked) this.hold(packet)
    else this.reschedule(packet, Math.max(this.kernel.now + packet.latency, this.lastArrival + 1))
  }

  private hold(packet: Packet): void {
    this.tracePacket('held', packet, this.path.heldBy)
    this.repeat(packet)
    if (this.isWaiting) return
    this.isWaiting = true
    this.path.waiting.push(this)
  }

  /** Sends a packet again that did not arrive, until it does or the sender's machine gives up. */
  private repeat(packet: Packet, sent = 1): void {
    const { kernel } = this
    const isHandshake = packet.kind === PacketKind.Syn
    if (kernel.options.connectionsTimeOut !== true || !(isHandshake || packet.kind === PacketKind.Frame)) return
    if (sent === 1 && this.unconfirmed !== undefined) return
    this.unconfirmed = packet
    const repetition = isHandshake ? OF_HANDSHAKES : OF_DATA
    kernel.schedule(waitUs(repetition, sent), () => {
      if (this.unconfirmed !== packet) return
      if (!this.isCut && !this.path.isBlocked && this.path.to.isPowered) {
        this.unconfirmed = undefined
        this.connection.arrive(packet)
      } else if (sent <= repetition.times) this.repeat(packet, sent + 1)
      else {
        this.silence()
        this.connection.giveUp(this)
      }
    })
  }

  private reschedule(packet: Packet, time: Micros): void {
    this.lastArrival = time
    if (packet.isQueued) {
      if (packet.time === time) return
      this.kernel.cancel(packet)
    }
    this.kernel.at(time, packet)
  }

  /** Delays a scheduled packet, and also the packets behind it that would otherwise overtake it. */
  private postpone(first: Packet, extra: Micros): void {
    if (extra === 0 || !first.isQueued) return
    const { lastArrival } = this
    let after = first.time + extra
    for (const packet of this.inFlight) {
      if (!packet.isQueued || packet.time > after) continue
      this.reschedule(packet, after++)
    }
    this.lastArrival = Math.max(lastArrival, after - 1)
  }

  private dropFrom(at: number): void {
    if (at < 0) return
    for (const packet of this.inFlight.splice(at)) {
      // Without the fault that holds it, the packet would have arrived already.
      const heldBy = this.path.isBlocked ? this.path.heldBy : this.stalledBy?.hold.row
      const cause = (packet.isQueued ? undefined : heldBy) ?? this.kernel.cause
      this.kernel.cancel(packet)
      this.tracePacket('dropped', packet, cause)
    }
    if (this.stalledBy !== undefined && !this.inFlight.includes(this.stalledBy.packet)) this.stalledBy = undefined
  }
}
