/**
 * Says which steps of a story are causal ancestors of which, for tests of "Why". It shares no code with the reports: it
 * builds a graph of the trace's rows, and searches backwards. A row has these parents:
 * 1. the previous row of its host. A message that is held or dropped is a row of both its ends;
 * 2. the row that the simulator names as its cause, such as the sending of a delivered message;
 * 3. for a message or a new connection: the faults on its link, and what has stopped or paused its peer;
 * 4. for a decision after a timeout: what has stopped or paused any host;
 * 5. for the use of a database or an endpoint without messages: its previous use.
 * A fault has no parents, and one on the network belongs to no host.
 */
import type { StoryStep } from '../../../reports/story/story.ts'
import type { TracedRun } from '../../../src/replay/failure-report.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'

type Run = Pick<TracedRun, 'trace' | 'timeline' | 'story' | 'result'>

const AFTER_TIMEOUT = /^(broker-fenced|isr-proposed|member-left|member-assigned|share-records|.*timed-out|.*expired)$/
const SHARED = /^(database-read|database-written|service-queried|service-query-ended|service-called)$/
const ON_NETWORK = /^(link-|hold-changed|connections-broken)/

class TraceGraph {
  readonly rows: TraceEvent[]
  readonly parents: number[][] = []
  readonly rowsOfHost = new Map<string, number[]>()
  readonly rowsOfFault = new Map<number, number[]>()
  private readonly stops: { host: string; row: number }[] = []
  private links: { ends: string[]; fault: number; row: number }[] = []
  private readonly networkFaults = new Set<number>()
  private readonly run: Run
  private shared = -1

  constructor(run: Run) {
    this.run = run
    this.rows = [...run.trace]
    this.rows.forEach((event, row) => {
      const fault = faultIn(event)
      if (fault !== undefined) this.rowsOfFault.set(fault, [...(this.rowsOfFault.get(fault) ?? []), row])
      this.parents.push(
        fault === undefined && event.type !== 'choice' ? [event.cause, ...this.sharedWith(event, row)] : [],
      )
      // A row of several hosts must not carry the past of one to the other, so each host gets a node of its own.
      for (const host of this.hostsOf(event, row, fault)) this.append(host, row)
    })
  }

  /** The nodes of hosts follow those of the rows. */
  readonly hostNodes: { row: number; previous: number }[] = []

  private append(host: string, row: number): void {
    const own = this.rowsOfHost.get(host) ?? []
    const previous = own.at(-1) ?? -1
    const event = this.rows[row]!
    const isOwn = faultIn(event) === undefined && event.type !== 'choice' && !isMissed(event)
    if (isOwn) this.parents[row]!.push(previous)
    own.push(this.rows.length + this.hostNodes.push({ row, previous }) - 1)
    this.rowsOfHost.set(host, own)
  }

  private hostsOf(event: TraceEvent, row: number, fault: number | undefined): readonly string[] {
    if (event.type === 'frame')
      return isMissed(event) ? [event.from, event.to] : [event.kind === 'sent' ? event.from : event.to]
    if (event.type === 'choice') return event.key.split(':')[1]!.split('>')
    if (event.type !== 'observation') return [event.node]
    const { node, event: observed } = event
    if (observed.kind === 'host-disturbed' || observed.kind === 'process-stopped') this.stops.push({ host: node, row })
    if (observed.kind === 'dependency-failed') return [node]
    if (fault === undefined) return [node]
    if (ON_NETWORK.test(observed.kind)) {
      this.networkFaults.add(fault)
      const ends = 'to' in observed ? [node, String(observed.to)] : []
      if (observed.kind === 'link-restored')
        this.links = this.links.filter(one => one.fault !== fault || `${one.ends}` !== `${ends}`)
      else if (observed.kind.startsWith('link-')) this.links.push({ ends, fault, row })
      return []
    }
    const all = this.run.timeline.hosts.map(({ name }) => name)
    if (observed.kind !== 'fault') return node === '' ? all : [node]
    const { hosts = [], involved = [] } = this.run.timeline.faults.findLast(({ id }) => id === fault) ?? {}
    return this.networkFaults.has(fault) ? [] : hosts.length + involved.length === 0 ? all : [...hosts, ...involved]
  }

  private sharedWith(event: TraceEvent, row: number): number[] {
    const stopsOf = (peer?: string) =>
      this.stops.flatMap(one => (peer === undefined || one.host === peer ? one.row : []))
    const between = (a: string, b: string) => [
      ...this.links.flatMap(({ ends, row: at }) => (ends.includes(a) && ends.includes(b) ? at : [])),
      ...stopsOf(b),
    ]
    if (event.type === 'frame') return event.kind === 'sent' ? between(event.from, event.to) : []
    if (event.type === 'connection') return between(event.node, event.peer)
    if (event.type !== 'observation') return []
    if (AFTER_TIMEOUT.test(event.event.kind)) return stopsOf()
    if (!SHARED.test(event.event.kind)) return []
    const previous = this.shared
    this.shared = row
    return [previous]
  }

  /** The node of a host after this row; -1: it has done nothing yet. */
  nodeOf(host: string, row: number): number {
    return this.rowsOfHost.get(host)?.findLast(node => this.hostNodes[node - this.rows.length]!.row <= row) ?? -1
  }

  ancestorsOf(nodes: readonly number[]): Set<number> {
    const found = new Set(nodes)
    for (const node of found) {
      const ofHost = this.hostNodes[node - this.rows.length]
      for (const parent of ofHost ? [ofHost.row, ofHost.previous] : (this.parents[node] ?? [])) found.add(parent)
    }
    return found
  }
}

const isMissed = (event: TraceEvent): boolean => event.type === 'frame' && /held|dropped/.test(event.kind)

function faultIn(event: TraceEvent): number | undefined {
  if (event.type !== 'observation') return undefined
  const { event: observed } = event
  return observed.kind === 'fault' ? observed.id : 'fault' in observed ? Number(observed.fault) : undefined
}

/** Returns, for the number of a step, the numbers of the steps that are its ancestors. */
export function ancestorsIn(run: Run): (number: number) => number[] {
  const { story, timeline, result } = run
  const graph = new TraceGraph(run)
  const lastRowAt = (time: number): number => graph.rows.findLastIndex(event => event.time <= time)
  const eventsOf = ({ event, told = [], end }: StoryStep) =>
    [event ?? -1, ...told, end ?? -1].flatMap(index => timeline.events[index] ?? [])
  const hostOf = (step: StoryStep): string | undefined =>
    step.host ?? (eventsOf(step)[0]?.host || result.history[step.operation ?? -1]?.node)
  const hasOwnEvent = (step: StoryStep): boolean =>
    step.event !== null && eventsOf(step)[0]!.time === step.time && eventsOf(step)[0]!.host === hostOf(step)

  const lastNodesOf = (step: StoryStep): number[] => {
    const host = hostOf(step)
    const row = lastRowAt(step.time ?? Infinity)
    // What the checker concludes rests on all that has happened by then.
    if (host === undefined || step.time === null) return timeline.hosts.map(({ name }) => graph.nodeOf(name, row))
    if (!hasOwnEvent(step)) return [graph.nodeOf(host, row)]
    const own = eventsOf(step)
    if (own[0]!.code !== 'service-queried' || step.end !== undefined)
      return own.map(one => graph.nodeOf(one.host, one.row))
    const stop = timeline.events.find(
      one => one.code === 'process-stopped' && one.host === host && one.row > own[0]!.row,
    )
    // A statement without a response waits until its process ends, but does not follow from that end.
    return [graph.nodeOf(host, stop === undefined ? Infinity : Math.max(own[0]!.row, lastRowAt(stop.time - 1)))]
  }

  const isAmong = (step: StoryStep, nodes: ReadonlySet<number>): boolean => {
    const [event] = eventsOf(step)
    const isOfFault = event?.code === 'fault' || event?.kind === 'stopped'
    const faults = timeline.faults.filter(({ id, from }) =>
      step.code === 'fault'
        ? id === step.id
        : event?.code === 'fault'
          ? id === event.fields.id
          : isOfFault && from === step.time,
    )
    if (faults.some(({ id }) => graph.rowsOfFault.get(id)?.some(row => nodes.has(row)))) return true
    if (event?.code === 'random-choice' || hasOwnEvent(step)) return eventsOf(step).some(({ row }) => nodes.has(row))
    // The step is what its host does at that time, even if the trace has no row for it.
    const since = (node: number): boolean =>
      graph.rows[graph.hostNodes[node - graph.rows.length]!.row]!.time >= step.time!
    return (
      step.time !== null &&
      (graph.rowsOfHost.get(hostOf(step) ?? '') ?? []).some(node => nodes.has(node) && since(node))
    )
  }

  return number => {
    const step = story[number - 1]!
    const nodes = graph.ancestorsOf(lastNodesOf(step))
    const isEarlierOfHost = (other: StoryStep, index: number): boolean =>
      index < number - 1 &&
      other.time !== null &&
      !hasOwnEvent(other) &&
      hostOf(other) !== undefined &&
      (step.time === null || (other.time <= step.time && [undefined, hostOf(other)].includes(hostOf(step))))
    return story.flatMap((other, index) =>
      other !== step && (isAmong(other, nodes) || isEarlierOfHost(other, index)) ? index + 1 : [],
    )
  }
}
