/** One end of a connection, used by its process. */
import type { Micros } from '../../base/time.ts'
import type { CloseReason, Connection, Frame } from '../api/network.ts'
import type { Link } from './link.ts'
import type { ConnectionEventKind } from '../trace/trace.ts'
import type { SimProcess } from './process.ts'
import { PacketKind, type Stream } from './stream.ts'

export class Endpoint implements Connection {
  readonly id: number
  readonly peer: string
  readonly process: SimProcess
  onOpen: (() => void) | undefined = undefined
  onFrame: ((frame: Frame) => void) | undefined = undefined
  onClose: ((reason: CloseReason) => void) | undefined = undefined
  isOpen: boolean
  /** Closed permanently. While connecting, an end is neither open nor closed. */
  isClosed: boolean
  /** What closed this end, see Kernel#cause. */
  closingCause = -1
  /** After how long without traffic its keepalive probes begin; undefined: as the operating system has it. */
  idleUs: Micros | undefined = undefined
  private readonly link: Link
  private readonly out: Stream

  /** `isOpen`: true for the server's end. The client's end opens when the handshake is complete. */
  constructor(link: Link, process: SimProcess, peer: string, out: Stream, isOpen: boolean) {
    this.link = link
    this.id = link.id
    this.process = process
    this.peer = peer
    this.out = out
    this.isOpen = isOpen && process.isAlive
    this.isClosed = !process.isAlive
    process.network.connections.add(this)
  }

  send(frame: Frame): void {
    if (this.isOpen) this.out.send(frame)
  }

  keepAlive(idleUs: Micros): void {
    this.idleUs = idleUs
  }

  note(stage: 'read' | 'completed', correlationId: number): void {
    this.link.exchanges.note(stage, correlationId)
  }

  close(): void {
    if (this.isClosed) return
    this.trace('closed')
    this.process.kernel.asConsequence(() => {
      this.markClosed()
      this.out.finish(PacketKind.Fin)
    })
  }

  /**
   * The process of this end has died. `kind`: the last packet that the operating system sends to the peer; undefined
   * after a power failure, when it sends nothing.
   */
  die(kind: number | undefined): void {
    this.markClosed()
    if (kind === undefined) this.link.silenced(this)
    else this.out.finish(kind)
  }

  opened(): void {
    if (this.isClosed) return
    this.isOpen = true
    this.trace('opened')
    const { kernel } = this.process
    // `trace` has just written the newest row of the trace. It is the cause of what the process does now.
    kernel.cause = kernel.lastRow
    if (this.onOpen !== undefined) this.process.call(this.onOpen)
  }

  closedBy(reason: CloseReason): void {
    if (this.isClosed) return
    this.trace(reason === 'closed-by-peer' ? 'closed' : reason)
    const { kernel } = this.process
    kernel.cause = kernel.lastRow
    this.markClosed()
    const { onClose } = this
    if (onClose !== undefined) this.process.call(() => onClose(reason))
  }

  private trace(kind: ConnectionEventKind): void {
    const { kernel, node } = this.process
    kernel.trace?.connection(kind, kernel.now, this.id, node, this.peer)
  }

  private markClosed(): void {
    this.closingCause = this.process.kernel.cause
    this.isOpen = false
    this.isClosed = true
    this.process.network.connections.delete(this)
    this.link.ended()
  }
}
