/** Makes the timeline of a run from its trace, in one pass. */
import type { ColumnarTrace, TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { CallLines } from './call-lines.ts'
import { timelineEvent } from './events.ts'
import { Faults } from './faults.ts'
import { Groups } from './groups.ts'
import { Hosts, type TimelineServer } from './hosts.ts'
import { KnownNames, type InjectedFault } from '../words/known-names.ts'
import { MessageColumns } from './messages.ts'
import { Partitions } from './partitions.ts'
import { RecordContents } from './record-contents.ts'
import type { Timeline, TimelineEvent } from './timeline.ts'
import { Transactions } from './transactions.ts'

export interface TimelineInput {
  readonly servers: readonly TimelineServer[]
  /** The faults that fired, with their hosts. */
  readonly faults: readonly InjectedFault[]
}

export function buildTimeline(trace: ColumnarTrace, input: TimelineInput): Timeline {
  const builder = new TimelineBuilder(input, trace.length)
  for (let row = 0; row < trace.length; row++) builder.add(trace.at(row), row)
  return builder.finish()
}

class TimelineBuilder {
  private readonly names: KnownNames
  private readonly hosts: Hosts
  private readonly partitions: Partitions
  private readonly groups: Groups
  private readonly transactions = new Transactions()
  private readonly faults: Faults
  private readonly contents = new RecordContents()
  private readonly messages: MessageColumns
  private readonly events: TimelineEvent[] = []
  /** Row -> the message that was being handled when it happened; -1: none. */
  private readonly handled: Int32Array
  /** By row: the line of the user's own code that led to the event. */
  private readonly lines: CallLines
  private readonly seenHosts = new Set<string>()
  private end = 0

  constructor({ servers, faults }: TimelineInput, rows: number) {
    this.lines = new CallLines(rows)
    this.handled = new Int32Array(rows).fill(-1)
    this.names = new KnownNames(servers, faults)
    this.hosts = new Hosts(servers, this.names)
    this.partitions = new Partitions(this.names)
    this.groups = new Groups(this.names)
    this.faults = new Faults(faults)
    this.messages = new MessageColumns(this.names)
  }

  add(event: TraceEvent, row: number): void {
    this.end = event.time
    const message = event.cause < 0 ? -1 : this.handled[event.cause]!
    this.handled[row] = message
    if (event.type === 'frame') return this.addFrame(event, row)
    this.lines.add(event, row, event.cause)
    switch (event.type) {
      case 'process':
        this.hosts.process(event.kind, event.node, event.time, event.detail)
        break
      case 'observation':
        this.observe(event)
        break
      default:
    }
    const fault = event.type === 'observation' && event.event.kind === 'fault' ? event.event.id : null
    const host = fault !== null ? this.faults.hostOf(fault) : 'node' in event ? event.node : ''
    const words = timelineEvent(event, { row, host, message, ...this.lines.of(row) }, this.names, this.handled.length)
    if (words !== undefined) this.events.push(fault === null ? words : this.faults.complete(fault, words))
  }

  finish(): Timeline {
    const hosts = this.hosts.timelines()
    return {
      end: this.end,
      hosts,
      partitions: this.partitions.timelines(this.contents),
      groups: this.groups.timelines(),
      transactions: this.transactions.all,
      activeController: this.hosts.activeController,
      faults: this.faults.spans,
      events: this.events,
      messages: this.messages.finish(hosts.map(({ name }) => name)),
    }
  }

  private addFrame(event: Extract<TraceEvent, { type: 'frame' }>, row: number): void {
    const { kind, time, from, to, frame } = event
    if (kind === 'sent') {
      this.lines.add(event, row, event.cause)
      this.names.frame(frame, from, to)
      this.groups.frame(frame, time)
      this.contents.frame(frame)
      this.messages.sent(event, row, this.handled[row]!)
      return
    }
    const message = this.messages.met(event)
    if (kind === 'delivered') this.handled[row] = message
    // A response belongs to the call that sent its request.
    this.lines.add(event, row, frame.isResponse ? this.messages.requestRow(message) : event.cause)
  }

  private observe({ event, node, time }: Extract<TraceEvent, { type: 'observation' }>): void {
    this.seenHosts.add(node)
    this.names.observe(event, node)
    this.hosts.observe(event, node, time)
    this.partitions.observe(event, node, time, this.hosts.isActiveController(node))
    this.groups.observe(event, time)
    this.transactions.observe(event, time)
    if (event.kind === 'fault') this.faults.observe(event, time, this.seenHosts)
    if (event.kind === 'record-decoded') this.contents.texts.set(event.fingerprint, event.text)
  }
}
