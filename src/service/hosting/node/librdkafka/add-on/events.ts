/** Passes what librdkafka reports on its threads to the callbacks that the client's JavaScript has configured. */
import type { DeliveryFailure } from '../../../../../simulator/api/observations/service.ts'
import type { Host } from '../machine/host.ts'
import { RequestCauses } from './request-causes.ts'

export type Callback = (...given: readonly unknown[]) => void

export type EventName =
  | 'event_cb'
  | 'delivery_cb'
  | 'rebalance_cb'
  | 'offset_commit_cb'
  | 'queue_non_empty_cb'
  | 'oauthbearer_token_refresh_cb'

interface PendingRecord {
  /** The value that `produce` has got for the delivery report. */
  readonly opaque: unknown
  readonly onFailure: ((failure: DeliveryFailure) => void) | undefined
}

/** The add-ons pass on at most this many delivery reports in one turn of the event loop. */
const REPORTS_PER_TURN = 100

export class Events {
  /** The name that librdkafka has given to the client. */
  name = ''
  /** By their numbers, the records that have no delivery report yet. */
  readonly pending = new Map<number, PendingRecord>()
  readonly causes = new RequestCauses()
  private readonly host: Host
  private readonly callbacks = new Map<string, readonly Callback[]>()
  private readonly lateReports: (readonly unknown[])[] = []
  private release: (() => void) | undefined = undefined

  constructor(host: Host) {
    this.host = host
  }

  configure(name: string, callback: Callback, adds: boolean): void {
    const others = this.callbacks.get(name) ?? []
    this.callbacks.set(name, adds ? [...others, callback] : others.filter(one => one !== callback))
  }

  listenersOf(name: EventName): readonly Callback[] {
    return this.callbacks.get(name) ?? []
  }

  has(name: EventName): boolean {
    return this.listenersOf(name).length > 0
  }

  /** From now on events are delivered, and the process stays alive for them. */
  activate(): void {
    this.release ??= this.host.hold()
  }

  deactivate(): void {
    this.release?.()
    this.release = undefined
  }

  emit(name: EventName, ...given: readonly unknown[]): void {
    if (!this.has(name)) return
    this.host.timer(0, () => {
      if (this.release !== undefined) for (const callback of this.listenersOf(name)) callback(...given)
    })
  }

  /**
   * A delivery report wakes the event loop by a handle of its own, which races that of the thread pool. So the callback
   * of a call such as `flush` may come before the reports that the call has served. Reports keep their order.
   */
  report(...given: readonly unknown[]): void {
    if (this.lateReports.length === 0 && this.host.draw() % 2 === 0) this.emit('delivery_cb', ...given)
    else if (this.lateReports.push(given) === 1) this.emitLateReports()
  }

  private emitLateReports(): void {
    this.host.timer(0, () => {
      for (const given of this.lateReports.splice(0, REPORTS_PER_TURN)) this.emit('delivery_cb', ...given)
      if (this.lateReports.length > 0) this.emitLateReports()
    })
  }
}
