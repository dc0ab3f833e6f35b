/**
 * Counts the faults that have reached a service while it worked on a record or a request. "Valid" says nothing about
 * the others: a kill of an idle process tests no commit. The marks are `at-work WHAT`. One that is 0 says that such a
 * fault could matter to this service, and was never tried.
 */
import { fits, type Schema } from '../../base/schema.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import type { Observation, ObservationKind, ObservationOf, Observer } from '../../simulator/api/observation.ts'
import type { History, Operation } from '../../history/operation.ts'
import { definitionOf, FAULT_KINDS, type FaultKind, MOMENTARY_KINDS } from '../../nemesis/fault.ts'
import { type FieldSchemas, SERVICE_FAMILIES } from '../../nemesis/faults/define-fault.ts'
import type { Plan } from '../../plan/plan.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { MarkCounts } from './coverage.ts'

const PREFIX = 'at-work '

/** The counts among these marks, without their prefix; undefined if there are none. */
export function faultsAtWorkIn(marks: MarkCounts): MarkCounts | undefined {
  let counts: MarkCounts | undefined
  for (const mark in marks) if (mark.startsWith(PREFIX)) (counts ??= {})[mark.slice(PREFIX.length)] = marks[mark]!
  return counts
}

/** Broken values are no faults of the nemesis. A service that passes has read all that Kafka has acknowledged. */
export function brokenValueMarks({ operations }: Plan, history: () => History): MarkCounts {
  const sends = operations.flatMap(one => (one.f === 'send' ? [one] : []))
  const broken = new Set(sends.flatMap(({ id, broken: kind }) => (kind === undefined ? [] : id)))
  const isBroken = ({ type, f, value }: Operation): boolean =>
    type === 'ok' && f === 'send' && (value as [string, string, number[]][]).some(([, , [, id]]) => broken.has(id!))
  return sends.length === 0
    ? {}
    : { [`${PREFIX}broken-value`]: broken.size === 0 ? 0 : history().filter(isBroken).length }
}

/** A handler goes on for a moment after its commit, its write or its response. */
const AFTER_US = msToUs(50)
/** A service that never commits is not at work for ever. */
const MAX_WORK_US = msToUs(30_000)
const WORK: ReadonlySet<number> = new Set([ApiKey.Produce, ApiKey.TxnOffsetCommit, ApiKey.EndTxn])

const KINDS: ReadonlySet<ObservationKind> = new Set<ObservationKind>([
  'fault',
  'service-got-records',
  'dependency-used',
  'service-requested',
  'service-responded',
  'request-sent',
  'database-commit',
  'client-committed',
  'client-transaction',
  'client-rebalance',
  'process-stopped',
])

const isOfServices = (kind: FaultKind): boolean =>
  (SERVICE_FAMILIES as readonly string[]).includes(definitionOf(kind).family)

/** Only its condition brings a downtime, and the summary lists conditions by themselves. */
const SERVICE_KINDS = FAULT_KINDS.filter(kind => isOfServices(kind) && kind !== 'downtime')

/** A fault that hits certain operations, such as HTTP calls, concerns only services that have them. */
const operationsOf = (kind: FaultKind): Schema | undefined => (definitionOf(kind).fields as FieldSchemas)['operation']

function hitsOperation(kind: FaultKind, operation: string): boolean {
  const operations = operationsOf(kind)
  return operations !== undefined && fits(operations, operation)
}

interface Work {
  /** By partition the last offset that it has fetched and not committed; by `request ID` those without a response. */
  readonly open: Map<string, number>
  activeAt: Micros
}

export interface ServiceHosts {
  readonly services: readonly string[]
  readonly database: string | undefined
  readonly stores?: readonly string[] | undefined
  /** Those that a fault has hit. */
  hostsOf(fault: number): readonly string[]
}

export class FaultsAtWork implements Observer {
  private readonly counts: MarkCounts
  private readonly hosts: ServiceHosts
  private readonly work: ReadonlyMap<string, Work>
  /** Faults that last, and have met no work yet. */
  private readonly waiting = new Map<number, { readonly what: string; readonly services: readonly string[] }>()

  constructor(counts: MarkCounts, hosts: ServiceHosts) {
    this.counts = counts
    this.hosts = hosts
    this.work = new Map(hosts.services.map(host => [host, { open: new Map(), activeAt: -Infinity }]))
    const database = hosts.database === undefined ? [] : ['database-outage']
    for (const what of ['kill', 'pause', 'cut-connection', 'broker-fault', ...database]) this.count(what, 0)
    for (const kind of SERVICE_KINDS) if (operationsOf(kind) === undefined) this.count(kind, 0)
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.has(kind)
  }

  observe(event: Observation, node: string, _incarnation: number, time: Micros): void {
    if (event.kind === 'fault') return this.injected(event, time)
    const host = 'client' in event && typeof event.client === 'string' ? event.client : node
    const work = this.work.get(host)
    if (work === undefined || !this.follow(event, work, time)) return
    work.activeAt = time
    if (event.kind === 'process-stopped') return
    for (const [id, { what, services }] of this.waiting)
      if (services.includes(host) && this.waiting.delete(id)) this.count(what)
  }

  /** @returns whether the event is a step of the work */
  private follow(event: Observation, work: Work, time: Micros): boolean {
    const { open } = work
    const wasOpen = open.size > 0 && time - work.activeAt < MAX_WORK_US
    switch (event.kind) {
      case 'service-got-records':
        open.set(event.partition, event.lastOffset)
        return true
      case 'service-requested':
        open.set(`request ${event.id}`, 0)
        return true
      case 'service-responded':
        return open.delete(`request ${event.id}`)
      case 'client-committed':
        return (
          event.offsets
            .map(({ topic, partition, offset }) => [partitionName(topic, partition), offset] as const)
            .filter(([name, offset]) => offset > (open.get(name) ?? Infinity) && open.delete(name)).length > 0
        )
      case 'client-rebalance':
        if (event.change !== 'assigned')
          for (const { topic, partition } of event.partitions) open.delete(partitionName(topic, partition))
        return false
      case 'client-transaction':
        if (event.phase === 'commit') open.clear()
        return wasOpen
      case 'process-stopped':
        // The kill itself is observed next.
        open.clear()
        return wasOpen
      case 'dependency-used':
        for (const kind of SERVICE_KINDS)
          if (event.operations.some(one => hitsOperation(kind, one))) this.count(kind, 0)
        return wasOpen
      case 'request-sent':
        return WORK.has(event.apiKey)
      default:
        return true
    }
  }

  private injected({ phase, id, fault }: ObservationOf<'fault'>, time: Micros): void {
    if (phase === 'stop') return void this.waiting.delete(id)
    const kind = fault as FaultKind
    const hosts = this.hosts.hostsOf(id)
    const hit = hosts.filter(host => this.work.has(host))
    const what = this.whatIs(kind, hosts, hit.length > 0)
    if (what === undefined) return
    // A new instance takes partitions from the others.
    const services = hit.length > 0 && kind !== 'scale-up' ? hit : this.hosts.services
    const isAtWork = (host: string): boolean => {
      const { open, activeAt } = this.work.get(host)!
      return time - activeAt <= (open.size > 0 ? MAX_WORK_US : AFTER_US)
    }
    if (services.some(isAtWork)) this.count(what)
    // What a process does after it was stopped or paused is not hit by that fault.
    else if (!MOMENTARY_KINDS.has(kind) && (hit.length === 0 || what === 'cut-connection'))
      this.waiting.set(id, { what, services })
  }

  /** Undefined: the fault has hit only the clients of the harness. */
  private whatIs(kind: FaultKind, hosts: readonly string[], isOnService: boolean): string | undefined {
    if (isOfServices(kind)) return kind
    // Most experiments hold a message while another fault fires.
    if (kind === 'delay-message') return undefined
    const { family } = definitionOf(kind)
    const isOnDatabase = hosts.some(host => host === this.hosts.database || this.hosts.stores?.includes(host))
    if (!isOnService && !isOnDatabase)
      return hosts.some(host => !host.startsWith('client')) ? 'broker-fault' : undefined
    if (family === 'network' || family === 'partition') return 'cut-connection'
    if (!isOnService) return 'database-outage'
    return kind === 'crash' || kind === 'outage' ? 'kill' : kind
  }

  private count(what: string, times = 1): void {
    this.counts[PREFIX + what] = (this.counts[PREFIX + what] ?? 0) + times
  }
}
