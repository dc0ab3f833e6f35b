/** Checks three orders: offsets in successive polls, offsets of acknowledged sends, and records in the log. */
import type { CheckContext, ExplanationStep } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import type { GuaranteeId } from '../../guarantees.ts'
import { show } from '../../show.ts'
import type { PartitionReads } from '../partition-reads.ts'
import type { Move } from '../poll-order.ts'
import type { Scan } from '../scan.ts'
import { ACKNOWLEDGED, type SendRecord, type SendTable } from '../send-table.ts'
import type { Story } from '../story.ts'
import { drainOf } from '../unchecked-loss.ts'

/** Checks moves of readers between two offsets. `to <= from`: the reader went back. Otherwise it skipped offsets. */
export function findPollOrder(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  const { polls } = scan
  if (polls.mayReturn) {
    polls.forEach((key, from, to, passage, isFirst) => {
      if (to <= from && scan.isCheckedName(key) && !polls.mayBeRebalance(passage, isFirst))
        addReturn(polls.moveOf(from, to, passage, isFirst), story, found)
    })
  }
  // Skips in a compacted topic prove nothing: a record may be gone on one replica and still be there on another.
  if (context.guarantees.config.cleanup === 'compact') return
  // With transactions, the skipped offset may have held a transaction marker, which consumers never get. If the log
  // then lost the marker and stored a record at this offset, another reader got that record. So the skip is a violation
  // only where the log keeps what consumers have passed (`read-stays`).
  const requires: readonly GuaranteeId[] | undefined = scan.transactions.sendsInTransactions
    ? ['monotonic-poll', 'read-stays']
    : undefined
  polls.forEach((key, from, to, passage, isFirst) => {
    const partition = to <= from || !scan.isCheckedName(key) ? undefined : scan.partitionOf(key)
    if (partition === undefined || polls.mayBeRebalance(passage, isFirst)) return
    let skipped = partition.firstReadBetween(from, to)
    while (skipped !== undefined && context.isHidden?.(partition.key, skipped) === true)
      skipped = partition.firstReadBetween(skipped, to)
    if (skipped !== undefined)
      addSkip({ gap: polls.moveOf(from, to, passage, isFirst), skipped, partition }, scan, story, requires, found)
  })
}

function addReturn(move: Move, story: Story, found: FindingCollector): void {
  found.add(move.internal ? 'int-nonmonotonic-poll' : 'nonmonotonic-poll', () => ({
    title: `${story.who(move.at)} went back from offset ${move.from} to ${move.to} of ${show(move.key)}.`,
    evidence: { offsets: [move.from, move.to] },
    steps: story.ordered(...pollSteps(story, move)),
    contradiction:
      `The position was above ${move.from}, because that offset had been returned; however, without seek, reset or ` +
      `assignment offset ${move.to} was returned next.`,
    key: move.key,
    offset: move.to,
  }))
}

/** A move past an offset at which another reader found a record. */
interface Skip {
  readonly gap: Move
  readonly skipped: number
  readonly partition: PartitionReads
}

function addSkip(
  { gap, skipped, partition }: Skip,
  scan: Scan,
  story: Story,
  requires: readonly GuaranteeId[] | undefined,
  found: FindingCollector,
): void {
  found.add(
    gap.internal ? 'int-poll-skip' : 'poll-skip',
    () => {
      const first = partition.first(partition.find(skipped))
      const committed = scan.sendOf(first.value, gap.key)?.committedRead
      const slot = committed?.offset === skipped ? { ...first, at: committed.at } : first
      // The reader itself had got the record, in an operation that failed.
      const isOwn = slot.at >= gap.fromAt && slot.at < gap.at && story.who(slot.at) === story.who(gap.at)
      return {
        title: `${story.who(gap.at)} skipped offset ${skipped} of ${show(gap.key)}.`,
        evidence: { offsets: [gap.from, skipped, gap.to], value: slot.value },
        steps: story.ordered(
          ...(slot.at === gap.fromAt ? pollSteps(story, gap).slice(1) : pollSteps(story, gap)),
          story.read(slot.at, gap.key, skipped, slot.value),
          ...(isOwn ? [story.step(slot.at, 'That operation failed, so its records must be polled again.')] : []),
        ),
        contradiction:
          `Offset ${skipped} of ${show(gap.key)} holds record ${show(slot.value)}, because a reader got it; however, ` +
          `${story.who(gap.at)} went ${gap.from < 0 ? 'on' : `from ${gap.from}`} to ${gap.to} without it.`,
        key: gap.key,
        offset: skipped,
      }
    },
    requires,
  )
}

function pollSteps(story: Story, move: Move) {
  if (move.internal)
    return [
      story.step(
        move.at,
        `${story.who(move.at)} polls and gets offset ${move.from} of ${show(move.key)}, then offset ${move.to}, in ` +
          'one operation.',
      ),
    ]
  return [
    story.step(move.fromAt, `${story.who(move.fromAt)} polls and gets ${show(move.key)} up to offset ${move.from}.`),
    ...story.faultsBetween(move.fromAt, move.at, 2),
    story.step(move.at, `${story.who(move.at)} polls and gets offset ${move.to} next.`),
  ]
}

/** The earlier sends of one producer to one partition. Each field is the number of a send; -1: none. */
interface Lane {
  /** The send that was acknowledged at the largest offset. */
  acknowledged: number
  /** The acknowledged send whose record lies at the largest offset in the log. */
  stored: number
  /** The send without an acknowledgement whose record lies at the largest offset in the log. */
  storedUnknown: number
}

export function findSendOrder(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  const { sends, transactions } = scan
  const position = positionsOf(scan, context)
  // Two records are in the wrong order only if both offsets belong to one log. The drain proves that, because it reads
  // every log to its end after all faults have healed. Without a drain, readers may have got the records from different
  // logs, one of which replaced the other, unless the configuration excludes that (`read-stays`).
  const requires: readonly GuaranteeId[] | undefined = isDrained(scan, context)
    ? undefined
    : ['send-order', 'read-stays']
  const lanes = new Lanes()
  const placed = (send: number, offset: number): PlacedSend => ({ send: sends.record(send), offset })
  for (let send = 0; send < sends.count; send++) {
    const key = sends.keys[send]!
    if (key === -1 || !scan.isCheckedName(key)) continue
    const lane = lanes.of(key, transactions.producer(sends.transactions[send]!))
    const isAcknowledged = sends.outcomes[send] === ACKNOWLEDGED
    if (isAcknowledged) {
      const earlier = lane.acknowledged
      if (earlier !== -1 && sends.offsets.at(send) < sends.offsets.at(earlier))
        addNonmonotonic(story, sends.record(earlier), sends.record(send), found)
      if (earlier === -1 || sends.offsets.at(send) > sends.offsets.at(earlier)) lane.acknowledged = send
    }
    const stored = position(send)
    if (stored < 0) continue
    const earlier = lane.stored
    const unknown = lane.storedUnknown
    if (earlier !== -1 && stored < position(earlier))
      addReorder(story, placed(earlier, position(earlier)), placed(send, stored), requires, found)
    else if (unknown !== -1 && stored < position(unknown))
      addReorder(story, placed(unknown, position(unknown)), placed(send, stored), requires, found)
    if (isAcknowledged) {
      if (earlier === -1 || stored > position(earlier)) lane.stored = send
    } else if (unknown === -1 || stored > position(unknown)) lane.storedUnknown = send
  }
  findForeign(scan, story, found)
}

/**
 * Returns the position of a send in the log; negative: unknown. After a drain this is the offset in the drained log,
 * because all those offsets belong to one log. Without a drain it is the lowest offset that readers saw.
 *
 * After a drain, the position of a send that was acknowledged below the log start is unknown: retention may have
 * removed this first copy and left a copy that a late retry wrote.
 */
function positionsOf(scan: Scan, context: CheckContext): (send: number) => number {
  const { sends, names } = scan
  if (!isDrained(scan, context))
    return send => (sends.elsewhere.size === 0 ? sends.seenOffsets.at(send) : lowest(sends, send))
  const starts = Float64Array.from({ length: names.count }, (_, name) => context.logStart[names.text(name)] ?? 0)
  return send =>
    sends.outcomes[send] === ACKNOWLEDGED && sends.offsets.at(send) < starts[sends.keys[send]!]!
      ? -1
      : sends.drainOffsets.at(send)
}

/** True if the drain of a trial read every partition to its end: the history marks the polls of a drain. */
function isDrained(scan: Scan, context: CheckContext): boolean {
  return drainOf(scan, context) === 'marked'
}

function lowest(sends: SendTable, send: number): number {
  let offset = sends.seenOffsets.at(send)
  for (const one of sends.elsewhere.get(send) ?? []) if (one.offset < offset) offset = one.offset
  return offset
}

/** Lanes by partition and producer. Consecutive sends mostly have the same producer, so its lanes are kept at hand. */
class Lanes {
  private readonly byProducer = new Map<string | number, Map<number, Lane>>()
  private lastProducer: string | number | undefined = undefined
  private last: Map<number, Lane> | undefined = undefined

  of(key: number, producer: string | number): Lane {
    let lanes = producer === this.lastProducer ? this.last : this.byProducer.get(producer)
    if (lanes === undefined) {
      lanes = new Map()
      this.byProducer.set(producer, lanes)
    }
    this.lastProducer = producer
    this.last = lanes
    let lane = lanes.get(key)
    if (lane === undefined) {
      lane = { acknowledged: -1, stored: -1, storedUnknown: -1 }
      lanes.set(key, lane)
    }
    return lane
  }
}

function addNonmonotonic(story: Story, earlier: SendRecord, later: SendRecord, found: FindingCollector): void {
  const key = later.key!
  found.add(earlier.transaction === later.transaction ? 'int-nonmonotonic-send' : 'nonmonotonic-send', () => ({
    title: `${story.who(later.invoked)} got offset ${later.offset} of ${show(key)} after offset ${earlier.offset}.`,
    evidence: {
      values: [earlier.value, later.value],
      offsets: [earlier.offset, later.offset],
      producer: later.producer,
    },
    steps: story.ordered(...story.sending(earlier), ...story.sending(later)),
    contradiction:
      `Record ${show(later.value)} was sent after record ${show(earlier.value)}, so its offset is larger than ` +
      `${earlier.offset}; however, it was acknowledged at ${later.offset}.`,
    key,
    offset: later.offset,
  }))
}

/** A send and the offset at which its record lies in the log. */
interface PlacedSend {
  readonly send: SendRecord
  readonly offset: number
}

/**
 * A violation only if the earlier send was acknowledged. Otherwise a delayed request may have written its record after
 * the later one, which Kafka does not forbid: such cases are only counted.
 */
function addReorder(
  story: Story,
  { send: earlier, offset: earlierOffset }: PlacedSend,
  { send: later, offset: laterOffset }: PlacedSend,
  requires: readonly GuaranteeId[] | undefined,
  found: FindingCollector,
): void {
  const key = later.key!
  const isWrong = earlier.outcome === 'ok'
  found.add(
    'reorder',
    () => ({
      title:
        `Record ${show(later.value)} lies before record ${show(earlier.value)} in ${show(key)}, but was sent after ` +
        'it.',
      evidence: {
        values: [earlier.value, later.value],
        offsets: [earlierOffset, laterOffset],
        producer: later.producer,
      },
      steps: story.ordered(
        ...story.sending(earlier),
        ...story.sending(later),
        reading(story, later, laterOffset),
        reading(story, earlier, earlierOffset),
      ),
      contradiction:
        `Record ${show(earlier.value)} comes before record ${show(later.value)}, because one producer sent them in ` +
        `that order; however, they lie at offsets ${earlierOffset} and ${laterOffset}.`,
      key,
      offset: laterOffset,
    }),
    isWrong ? requires : 'never',
    isWrong ? 1 : 0,
  )
}

/** The read that found the record at this offset, which may be another than the first read of the record. */
function reading(story: Story, send: SendRecord, offset: number): ExplanationStep {
  const { drainAt, seenAt, seenOffset, key, value, elsewhere = [] } = send
  const copy = seenOffset === offset ? undefined : elsewhere.find(one => one.offset === offset)
  return story.read(drainAt === -1 ? (copy?.at ?? seenAt) : drainAt, key!, offset, value)
}

/** Finds a record of another operation between two sends of one operation to one partition. */
function findForeign(scan: Scan, story: Story, found: FindingCollector): void {
  const { sends } = scan
  /** By partition name: the previous acknowledged send. */
  const last = new Int32Array(scan.names.count).fill(-1)
  for (let send = 0; send < sends.count; send++) {
    const key = sends.keys[send]!
    if (sends.outcomes[send] !== ACKNOWLEDGED || key === -1 || !scan.isCheckedName(key)) continue
    const before = last[key]!
    last[key] = send
    if (before === -1 || sends.transactions[before] !== sends.transactions[send]) continue
    const foreign = scan.partitionOf(key)?.firstReadBetween(sends.offsets.at(before), sends.offsets.at(send))
    if (foreign !== undefined) addForeign(sends.record(before), sends.record(send), foreign, story, found)
  }
}

function addForeign(one: SendRecord, other: SendRecord, foreign: number, story: Story, found: FindingCollector): void {
  const key = other.key!
  found.add('int-send-skip', () => ({
    title: `A record of another producer lies between two sends of one operation to ${show(key)}.`,
    evidence: { offsets: [one.offset, foreign, other.offset], producer: other.producer },
    steps: story.ordered(...story.sending(one), ...story.sending(other)),
    contradiction:
      `The sends got offsets ${one.offset} and ${other.offset} of ${show(key)}; offset ${foreign} between them is ` +
      'another record.',
    key,
    offset: foreign,
  }))
}
