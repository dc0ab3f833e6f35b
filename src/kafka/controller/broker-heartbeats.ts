/**
 * Broker sessions and broker states of the active controller (Kafka: BrokerHeartbeatManager, BrokerHeartbeatTracker).
 * This is soft state: a new active controller creates it and gives each unfenced broker a full session. Sessions are
 * keyed by broker id and epoch, so a delayed heartbeat of an earlier incarnation does not extend the current session
 * (KIP-380).
 *
 *   state               | request                     | next
 *   --------------------|-----------------------------|------------------------------------------------------
 *   fenced              | wants shutdown              | shutdown now
 *   fenced              | wants no fence, caught up   | unfenced
 *   unfenced            | wants fence                 | fenced (shutdown now if it also wants shutdown)
 *   unfenced            | wants shutdown              | controlled shutdown; shutdown now if it leads nothing
 *   controlled shutdown | any                         | shutdown now when it leads nothing and all active brokers
 *                       |                             | have passed the offset at which its leaderships moved
 */
import { defined, invariant } from '../../base/assert.ts'
import type { Micros } from '../../base/time.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { BrokerHeartbeatRequest } from '../protocol/generated/types.ts'

export type BrokerControlState = 'fenced' | 'unfenced' | 'controlled-shutdown' | 'shutdown-now'

interface Tracked {
  fenced: boolean
  /** Last metadata offset that the broker reported; -1: unknown. */
  metadataOffset: number
  /** Metadata offset that all active brokers must reach before this broker may exit; -1: it is not shutting down. */
  controlledShutdownOffset: number
}

interface Session {
  readonly brokerId: number
  readonly brokerEpoch: number
  lastContact: Micros
}

export class BrokerHeartbeats {
  private readonly sessionTimeout: Micros
  private readonly brokers = new Map<number, Tracked>()
  private readonly sessions = new Map<string, Session>()

  /** Called at activation. Tracks each registered broker and starts a session at `now` for each unfenced broker. */
  constructor(sessionTimeout: Micros, image: MetadataImage, now: Micros) {
    this.sessionTimeout = sessionTimeout
    for (const broker of image.brokers.values()) {
      this.register(broker.brokerId, broker.fenced)
      if (!broker.fenced) this.contact(broker.brokerId, broker.brokerEpoch, now)
    }
  }

  /** Starts or extends the session. Called when a heartbeat arrives, before it waits in the event queue. */
  contact(brokerId: number, brokerEpoch: number, now: Micros): void {
    const key = sessionKey(brokerId, brokerEpoch)
    const session = this.sessions.get(key)
    if (session === undefined) this.sessions.set(key, { brokerId, brokerEpoch, lastContact: now })
    else session.lastContact = now
  }

  hasValidSession(brokerId: number, brokerEpoch: number, now: Micros): boolean {
    const session = this.sessions.get(sessionKey(brokerId, brokerEpoch))
    return session !== undefined && !this.isExpired(session, now)
  }

  /** Removes and returns one expired session. */
  takeExpired(now: Micros): { readonly brokerId: number; readonly brokerEpoch: number } | undefined {
    for (const [key, session] of this.sessions) {
      if (!this.isExpired(session, now)) continue
      this.sessions.delete(key)
      return session
    }
    return undefined
  }

  /**
   * Tracks a new or changed registration. As in BrokerHeartbeatManager#register, this resets the metadata offset,
   * unless the new registration fences or unfences the broker.
   */
  register(brokerId: number, fenced: boolean): void {
    const existing = this.brokers.get(brokerId)
    if (existing === undefined) this.brokers.set(brokerId, { fenced, metadataOffset: -1, controlledShutdownOffset: -1 })
    this.touch(brokerId, fenced, existing !== undefined && existing.fenced !== fenced ? existing.metadataOffset : -1)
  }

  remove(brokerId: number): void {
    this.brokers.delete(brokerId)
  }

  /** Notes the broker's state and the metadata offset that it reported. Fencing ends a controlled shutdown. */
  touch(brokerId: number, fenced: boolean, metadataOffset: number): void {
    const broker = this.tracked(brokerId)
    broker.fenced = fenced
    broker.metadataOffset = metadataOffset
    if (fenced) broker.controlledShutdownOffset = -1
  }

  /** Call when the broker enters controlled shutdown. Later calls have no effect. */
  startControlledShutdown(brokerId: number, offset: number): void {
    const broker = this.tracked(brokerId)
    invariant(!broker.fenced, 'a fenced broker cannot enter controlled shutdown')
    if (broker.controlledShutdownOffset < 0) broker.controlledShutdownOffset = offset
  }

  /** Brokers that can get new replicas: tracked and not shutting down, in order of registration. */
  *usable(): Generator<{ readonly brokerId: number; readonly fenced: boolean }> {
    for (const [brokerId, broker] of this.brokers) {
      if (broker.controlledShutdownOffset < 0) yield { brokerId, fenced: broker.fenced }
    }
  }

  stateOf(brokerId: number): BrokerControlState {
    const broker = this.tracked(brokerId)
    if (broker.controlledShutdownOffset >= 0) return 'controlled-shutdown'
    return broker.fenced ? 'fenced' : 'unfenced'
  }

  /**
   * The next state by the table above. `registrationOffset`: a broker is caught up when it has read the metadata log
   * up to its own registration.
   */
  nextState(
    request: BrokerHeartbeatRequest,
    registrationOffset: number,
    hasLeaderships: () => boolean,
  ): BrokerControlState {
    const state = this.stateOf(request.brokerId)
    switch (state) {
      case 'fenced':
        if (request.wantShutDown) return 'shutdown-now'
        return !request.wantFence && request.currentMetadataOffset >= registrationOffset ? 'unfenced' : 'fenced'
      case 'unfenced':
        if (request.wantFence) return request.wantShutDown ? 'shutdown-now' : 'fenced'
        if (!request.wantShutDown) return 'unfenced'
        return hasLeaderships() ? 'controlled-shutdown' : 'shutdown-now'
      default:
        if (hasLeaderships()) return 'controlled-shutdown'
        return this.tracked(request.brokerId).controlledShutdownOffset <= this.lowestActiveOffset()
          ? 'shutdown-now'
          : 'controlled-shutdown'
    }
  }

  private lowestActiveOffset(): number {
    let lowest = Number.MAX_SAFE_INTEGER
    for (const broker of this.brokers.values()) {
      if (!broker.fenced && broker.controlledShutdownOffset < 0) lowest = Math.min(lowest, broker.metadataOffset)
    }
    return lowest
  }

  private isExpired(session: Session, now: Micros): boolean {
    return session.lastContact + this.sessionTimeout < now
  }

  private tracked(brokerId: number): Tracked {
    return defined(this.brokers.get(brokerId), 'heartbeat state of an unregistered broker')
  }
}

function sessionKey(brokerId: number, brokerEpoch: number): string {
  return `${brokerId}-${brokerEpoch}`
}
