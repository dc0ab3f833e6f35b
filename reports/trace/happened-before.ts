/**
 * Finds which places of a trace can have affected which others, by Lamport's relation "happened before". One pass
 * carries a set of sources along the order within each host, along messages, and from faults to what they touch.
 */
import type { ColumnarTrace, TraceEvent } from '../../src/simulator/trace/columnar-trace.ts'
import type { Observation } from '../../src/simulator/api/observation.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { groupLeftIn, type EventCode } from './timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from './timeline/timeline.ts'

/** A host directly after a row of the trace, which may be of another host. */
export interface TracePoint {
  readonly host: string
  readonly row: number
}

export interface TracePlace {
  /** Where it begins to have effects. */
  readonly from: readonly TracePoint[]
  /** Where it is complete, so that nothing later can affect it. */
  readonly to: readonly TracePoint[]
  /** The id of the fault that it stands for, which has effects wherever that fault touches a host or a message. */
  readonly fault?: number | undefined
}

/** A set of places, with one bit for each. */
type Sources = bigint

/** @returns whether the place at one index has happened before that at another */
export function happenedBefore(
  places: readonly TracePlace[],
  trace: ColumnarTrace,
  timeline: Timeline,
): (earlier: number, later: number) => boolean {
  const byRow = (side: 'from' | 'to') =>
    groupBy(
      places.flatMap((place, index) => place[side].map(point => ({ ...point, index }))),
      ({ row }) => row,
    )
  const starts = byRow('from')
  const ends = byRow('to')
  const flow = new Flow(places, trace, timeline)
  const reached = places.map(() => 0n)
  const last = [...ends.keys()].reduce((a, b) => Math.max(a, b), -1)
  for (let row = 0; row <= last; row++) {
    const sources = starts.get(row)
    if (sources !== undefined) for (const { host, index } of sources) flow.add(host, bitOf(index))
    flow.follow(row, sources?.reduce((all, { index }) => all | bitOf(index), 0n) ?? 0n)
    for (const { host, index } of ends.get(row) ?? []) reached[index]! |= flow.at(host)
  }
  return (earlier, later) => earlier !== later && (reached[later]! & bitOf(earlier)) !== 0n
}

const bitOf = (index: number): Sources => 1n << BigInt(index)

/** With these events, a server acts on the silence of the hosts that they name. */
const TIMEOUTS: ReadonlySet<EventCode> = new Set([
  'broker-fenced',
  'isr-proposed',
  'share-records',
  'transaction-timed-out',
  'zk-session-expired',
])

/** Stand for the databases and the HTTP endpoints that processes reach without messages in the trace. */
const DATABASE = 'a database'
const ENDPOINT = 'an endpoint'

class Flow {
  private readonly trace: ColumnarTrace
  private readonly hosts: readonly string[]
  private readonly events: ReadonlyMap<number, TimelineEvent>
  private readonly ofFaults = new Map<number, Sources>()
  private readonly known = new Map<string, Sources>()
  private readonly inFrames = new Map<number, Sources>()
  /** The rows of faults and their effects, which the trace gives as the cause of what they do to messages. */
  private readonly inRows = new Map<number, Sources>()
  /** By link, the faults that cut or slow it now. */
  private readonly onLinks = new Map<string, Sources>()
  private readonly networkFaults = new Set<number>()
  /** By host, what has ever stopped or paused it, what has done so last, and what has hit it in any way. */
  private readonly stops = new Map<string, Sources>()
  private readonly down = new Map<string, Sources>()
  private readonly hits = new Map<string, Sources>()

  constructor(places: readonly TracePlace[], trace: ColumnarTrace, { events, hosts }: Timeline) {
    this.trace = trace
    this.hosts = hosts.map(({ name }) => name)
    this.events = new Map(events.map(event => [event.row, event]))
    places.forEach(({ fault }, index) => fault !== undefined && addTo(this.ofFaults, fault, bitOf(index)))
  }

  at(host: string): Sources {
    return this.known.get(host) ?? 0n
  }

  add(host: string, sources: Sources | undefined): void {
    addTo(this.known, host, sources)
  }

  /** @param own the places that begin at this row */
  follow(row: number, own: Sources): void {
    const event = this.trace.at(row)
    if (event.type === 'frame') this.frame(event)
    else if (event.type === 'choice') this.inRows.set(row, own)
    else if (event.type === 'observation') this.observation(event.event, event.node, row, own)
    else if (event.type === 'process' && (event.kind === 'started' || event.kind === 'resumed'))
      this.down.delete(event.node)
    else if (event.type === 'connection') {
      const { node, peer, cause } = event
      this.add(node, this.behind(cause))
      for (const sources of [this.down.get(peer), this.onLinks.get(node + peer), this.onLinks.get(peer + node)])
        this.add(node, sources)
    }
  }

  private frame({ kind, id, from, to, cause }: Extract<TraceEvent, { type: 'frame' }>): void {
    if (kind === 'sent') {
      this.add(from, this.down.get(to))
      const sources = this.at(from) | (this.onLinks.get(from + to) ?? 0n)
      if (sources !== 0n) this.inFrames.set(id, sources)
    } else if (kind === 'delivered') {
      this.add(to, this.inFrames.get(id))
      this.inFrames.delete(id)
    } else {
      // The receiver misses the message, and the sender its response.
      for (const host of [from, to]) this.add(host, this.behind(cause))
    }
  }

  /** The fault or the end of a process that a row stands for. */
  private behind(row: number): Sources | undefined {
    if (row < 0 || this.inRows.has(row)) return this.inRows.get(row)
    const event = this.trace.at(row)
    return event.type === 'process' && event.kind === 'stopped' ? this.stops.get(event.node) : undefined
  }

  private observation(event: Observation, node: string, row: number, own: Sources): void {
    if (event.kind === 'fault') return this.fault(event, row)
    if ('fault' in event && typeof event.fault === 'number') return this.effect(event, event.fault, node, row)
    if (event.kind === 'process-stopped') this.stop(node, own)
    else if (event.kind === 'dependency-failed') this.add(event.client, this.hits.get(node))
    else this.shareState(event, node)
    const told = this.events.get(row)
    if (told !== undefined && (TIMEOUTS.has(told.code) || groupLeftIn(told) !== undefined))
      for (const host of told.involved) this.add(node, this.stops.get(host))
  }

  private shareState(event: Observation, node: string): void {
    const { kind } = event
    const store = kind === 'service-called' ? ENDPOINT : DATABASE
    if (kind === 'service-query-ended' || kind === 'database-read' || kind === 'service-called')
      this.add(node, this.at(store))
    const isDirect = kind === 'service-queried' && event.link === undefined
    if (isDirect || kind === 'database-written' || kind === 'service-called') this.add(store, this.at(node))
  }

  /** The trace has a fault after its first effects. One on the network touches nothing until a message meets it. */
  private fault({ id, phase }: Extract<Observation, { kind: 'fault' }>, row: number): void {
    const sources = this.ofFaults.get(id)
    if (phase !== 'start' || sources === undefined || this.networkFaults.has(id)) return
    const { host = '', involved = [] } = this.events.get(row) ?? {}
    const hit = [host, ...involved].filter(name => name !== '')
    for (const name of hit.length === 0 ? this.hosts : hit) this.hit(name, sources)
  }

  private effect(event: Observation, fault: number, node: string, row: number): void {
    const sources = this.ofFaults.get(fault)
    if (sources === undefined) return
    this.inRows.set(row, sources)
    if (event.kind === 'link-cut' || event.kind === 'link-restored' || event.kind === 'link-slowed') {
      this.networkFaults.add(fault)
      const link = event.from + event.to
      const isOver = event.kind === 'link-restored' || (event.kind === 'link-slowed' && event.extraUs === 0)
      const others = (this.onLinks.get(link) ?? 0n) & ~sources
      this.onLinks.set(link, isOver ? others : others | sources)
    } else if (event.kind === 'hold-changed' || event.kind === 'connections-broken') this.networkFaults.add(fault)
    else for (const host of node === '' ? this.hosts : [node]) this.hit(host, sources)
    if (event.kind === 'host-disturbed' && STOPS.has(event.how)) this.stop(node, sources)
    if (event.kind === 'host-disturbed' && event.how === 'released') this.down.delete(node)
  }

  private hit(host: string, sources: Sources): void {
    this.add(host, sources)
    addTo(this.hits, host, sources)
  }

  private stop(host: string, sources: Sources): void {
    addTo(this.stops, host, sources)
    addTo(this.down, host, sources)
  }
}

const STOPS: ReadonlySet<string> = new Set(['killed', 'power-cut', 'paused', 'shut-down', 'stalled'])

function addTo<Key>(sets: Map<Key, Sources>, key: Key, sources: Sources = 0n): void {
  if (sources !== 0n) sets.set(key, (sets.get(key) ?? 0n) | sources)
}
