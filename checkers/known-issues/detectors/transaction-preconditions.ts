/**
 * Verifies the preconditions of known issues of transaction coordinators from requests, states, roles and faults. A
 * coordinator's mark only says where to look: a new bug near that code would emit the same mark.
 */
import { usToMs } from '../../../src/base/time.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { KEEPS_FILES } from '../../invariants/rules/faults.ts'
import { CoordinatorRequests } from '../coordinator-requests.ts'
import { type Detectors, type InPartition, keyOf } from '../detector.ts'

const TRANSACTION_TOPIC = '__transaction_state'
/** Wall clocks count whole milliseconds. */
const ROUNDING_MS = 2

type State = ObservationOf<'transaction-state'> & { readonly isLoaded: boolean }

export class TransactionPreconditions {
  private readonly requests = new CoordinatorRequests(['init', 'add'])
  /** By coordinator and transactional id. */
  private readonly states = new Map<string, State>()
  /** By coordinator: when it last loaded a partition. It publishes the loaded states at the same time. */
  private readonly loadedAt = new Map<string, number>()
  /** By broker and partition of the transaction log: the epoch in which the broker leads it. */
  private readonly led = new Map<string, number>()
  /** By partition of the transaction log: its latest leader epoch. */
  private readonly leaderEpochs = new Map<number, number>()
  /** The wall clock minus true time when the transaction log got its first record. */
  private firstClockOffsetMs: number | undefined
  private readonly clockFaults: ObservationOf<'fault'>[] = []
  private readonly fileFaults: ObservationOf<'fault'>[] = []

  readonly detectors: Detectors = {
    'coordinator-request': event => this.requests.add(event),
    'coordinator-loaded': ({ topic }, node, time) => {
      if (topic === TRANSACTION_TOPIC) this.loadedAt.set(node, time)
    },
    'transaction-state': (event, node, time) => {
      this.states.set(`${node} ${event.transactionalId}`, { ...event, isLoaded: this.loadedAt.get(node) === time })
    },
    'partition-registered': ({ topic, partition, leaderEpoch }) => {
      if (topic === TRANSACTION_TOPIC) this.leaderEpochs.set(partition, leaderEpoch)
    },
    'became-leader': (event, node) => {
      if (event.topic === TRANSACTION_TOPIC) this.led.set(`${node} ${keyOf(event)}`, event.leaderEpoch)
    },
    'became-follower': (event, node) => this.resign(event, node),
    'replica-offline': (event, node) => this.resign(event, node),
    'log-deleted': (event, node) => this.resign(event, node),
    'log-append': ({ topic, batch }, _node, time) => {
      if (topic === TRANSACTION_TOPIC) this.firstClockOffsetMs ??= batch.maxTimestamp - usToMs(time)
    },
    fault: event => {
      if (event.phase !== 'start' || event.hitsOnlyClients === true) return
      if (event.fault.startsWith('clock-')) this.clockFaults.push(event)
      if (!KEEPS_FILES.has(event.fault)) this.fileFaults.push(event)
    },
  }

  /** late-init-fences: the request has no epoch that could show its age, and a later one has overtaken it. */
  isLateInit({ transactionalId, sendOrder }: ObservationOf<'late-init-taken'>): boolean {
    const request = this.requests.findOvertaken('init', transactionalId, sendOrder)
    return request !== undefined && request.epoch < 0
  }

  /** late-add-opens-transaction: an overtaken request has the current epoch, and no transaction is open. */
  isLateAdd({ transactionalId, sendOrder }: ObservationOf<'late-add-taken'>, node: string): boolean {
    const request = this.requests.findOvertaken('add', transactionalId, sendOrder)
    const state = this.states.get(`${node} ${transactionalId}`)
    return request !== undefined && state?.producerEpoch === request.epoch && state.state !== 'Ongoing'
  }

  /** stale-epoch-fences: the request has another producer id or epoch than the open transaction. */
  isStaleEpoch({ transactionalId, sendOrder }: ObservationOf<'stale-epoch-taken'>, node: string): boolean {
    const request = this.requests.find('init', transactionalId, sendOrder)
    const state = this.states.get(`${node} ${transactionalId}`)
    if (request === undefined || request.epoch < 0 || state?.state !== 'Ongoing') return false
    return request.producerId !== state.producerId || request.epoch !== state.producerEpoch
  }

  /** last-epoch-not-stored: the request is a retry, and the coordinator has the resulting epoch only from its log. */
  isRetryAfterLoad({ transactionalId, sendOrder }: ObservationOf<'epoch-retry-fenced'>, node: string): boolean {
    const request = this.requests.find('init', transactionalId, sendOrder)
    const state = this.states.get(`${node} ${transactionalId}`)
    if (request === undefined || request.epoch < 0 || state?.isLoaded !== true) return false
    const isRetry = this.requests.othersLike(request).some(({ epoch }) => epoch === request.epoch)
    return isRetry && state.state === 'Empty' && state.producerEpoch > request.epoch
  }

  /** half-loaded-coordinator: the broker has lost the partition, or a fault on it may have made its log unreadable. */
  hasLostLog({ partition, coordinatorEpoch }: ObservationOf<'coordinator-half-loaded'>, node: string): boolean {
    const leads = this.led.get(`${node} ${keyOf({ topic: TRANSACTION_TOPIC, partition })}`) === coordinatorEpoch
    return (
      !leads ||
      (this.leaderEpochs.get(partition) ?? 0) > coordinatorEpoch ||
      this.fileFaults.some(({ hosts }) => hosts?.includes(node) ?? true)
    )
  }

  /**
   * transaction-timeout-by-wall-clock: a fault has changed the clock of a present or past coordinator, or the
   * coordinator's clock has moved against true time, as when a trial skips time.
   */
  hasWrongClock(wallClock: number | undefined, time: number): boolean {
    if (this.clockFaults.some(({ hosts }) => hosts?.some(host => this.loadedAt.has(host)) ?? true)) return true
    if (wallClock === undefined || this.firstClockOffsetMs === undefined) return false
    return Math.abs(wallClock - usToMs(time) - this.firstClockOffsetMs) > ROUNDING_MS
  }

  private resign(where: InPartition, node: string): void {
    if (where.topic === TRANSACTION_TOPIC) this.led.delete(`${node} ${keyOf(where)}`)
  }
}
