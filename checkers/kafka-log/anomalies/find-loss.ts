/**
 * Finds missing records:
 *
 *   lost-write         acknowledged at an offset that readers passed without getting the record
 *   unseen             acknowledged at an offset beyond the end of the partition, or without an offset, and never read
 *   unconfirmed-loss   sent with acks=0 and never read
 *   expired-early      acknowledged and never read, because a wrong clock made retention delete it
 *   vanished-read      returned by an earlier poll, but not by the drain
 *
 * The drain is the last phase of a trial, in which a fresh reader reads every partition to its end. After a drain every
 * partition is checked to its end. Without a drain only an offset that a reader passed over is checked. No other record
 * counts as missing below the log start or in a compacted topic.
 */
import type { CheckContext, ExplanationStep } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { show } from '../../show.ts'
import { drainOf, isAcknowledgedAtAll, lateSendsOf, UncheckedLoss } from '../unchecked-loss.ts'
import type { PartitionReads } from '../partition-reads.ts'
import { PassedOffsets } from '../passed-offsets.ts'
import type { Scan } from '../scan.ts'
import { READ, type SendRecord, UNCONFIRMED } from '../send-table.ts'
import type { Story } from '../story.ts'
import { topicOf } from '../values.ts'

/** Returns why loss was not checked for some records, if this leaves the verdict open. */
export function findLoss(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): string | undefined {
  if (context.guarantees.config.cleanup === 'compact') return undefined
  return new LossFinder(scan, story, context, found).find()
}

export function logStartOf(context: CheckContext, key: string): number {
  const start = Object.hasOwn(context.logStart, key) ? context.logStart[key] : undefined
  return typeof start === 'number' ? start : 0
}

class LossFinder {
  private readonly scan: Scan
  private readonly story: Story
  private readonly context: CheckContext
  private readonly found: FindingCollector
  private readonly isLate: (send: SendRecord) => boolean

  constructor(scan: Scan, story: Story, context: CheckContext, found: FindingCollector) {
    this.scan = scan
    this.story = story
    this.context = context
    this.found = found
    this.isLate = lateSendsOf(scan, context)
  }

  find(): string | undefined {
    const { scan, context } = this
    const isRead = drainOf(scan, context) !== 'none'
    // Only marked polls of a drain can be told from the earlier polls, with which they are compared.
    if (drainOf(scan, context) === 'marked') this.findVanished()
    const unchecked = new UncheckedLoss(scan, context)
    this.findUnread(isRead, unchecked)
    if (isRead) this.findWithoutOffset(unchecked)
    else unchecked.addWithoutOffset()
    return unchecked.reason
  }

  /** Checks sends that were acknowledged at an offset. `isRead`: every partition was read to its end. */
  private findUnread(isRead: boolean, unchecked: UncheckedLoss): void {
    const { scan, context } = this
    const { sends } = scan
    const read = isRead ? scan.finals.proofs.read : READ
    let gaps: PassedOffsets | undefined
    // In a history that was recorded outside a trial, offsets between the starting position of a reader and its first
    // record count as passed, too.
    const passed = () => (gaps ??= new PassedOffsets(scan.polls, context.isRecorded === true))
    for (const partition of scan.partitions.values()) {
      if (!scan.isChecked(partition.key)) continue
      const start = logStartOf(context, partition.key)
      const earlyFrom = context.expiredByClocks?.[partition.key] ?? Infinity
      const { acknowledged } = partition
      for (let i = 0; i < acknowledged.length; i++) {
        const send = acknowledged.at(i)
        const offset = sends.offsets.at(send)
        if ((sends.flags[send]! & READ) !== 0) continue
        // Only read_uncommitted readers got the record, so it is lost only if another reader passed over it.
        const isThere = (sends.flags[send]! & read) !== 0
        if (isThere && passed().over(partition.number, offset) === undefined) continue
        if (offset < start) {
          if (offset >= earlyFrom) this.addExpired(partition, sends.record(send), start)
          continue
        }
        // Only the drain can tell whether a record is at an offset that consumers must pass over.
        if (!isRead && context.isHidden?.(partition.key, offset) === true) continue
        const isDue = isRead && !this.isLate(sends.record(send))
        const at = isDue ? partition.highestAt : passed().over(partition.number, offset)
        if (isDue && offset > partition.highest) this.addUnseen(partition, sends.record(send))
        else if (at !== undefined) this.addLost(partition, sends.record(send), at)
        // If a reader found another record at the offset, find-values.ts reports it as `inconsistent-offsets`.
        else if (partition.find(offset) === -1) unchecked.add(send)
      }
    }
  }

  /** Checks sends that completed without an offset. */
  private findWithoutOffset(unchecked: UncheckedLoss): void {
    const { sends } = this.scan
    const moved = topicsWithMovedStart(this.context)
    const { read } = this.scan.finals.proofs
    for (let send = 0; send < sends.count; send++) {
      if (sends.outcomes[send] === UNCONFIRMED && (sends.flags[send]! & read) === 0)
        this.checkWithoutOffset(sends.record(send), moved, unchecked)
    }
  }

  /** `moved`: partitions and topics from which records may have been removed. */
  private checkWithoutOffset(send: SendRecord, moved: ReadonlySet<string>, unchecked: UncheckedLoss): void {
    const { scan, story, context } = this
    const key = send.key ?? send.target
    if (scan.mayHaveBeenDeleted(key) || moved.has(key) || moved.has(topicOf(key))) return
    if (!isAcknowledgedAtAll(scan, context, send.number))
      this.found.add('unconfirmed-loss', () => unconfirmed(story, scan, send))
    else if (this.isLate(send)) unchecked.add(send.number)
    else this.addUnseen(scan.partitions.get(key), send)
  }

  private findVanished(): void {
    const { sends } = this.scan
    const { drained } = this.scan.finals.proofs
    for (let send = 0; send < sends.count; send++) {
      if ((sends.flags[send]! & (READ | drained)) === READ) this.checkVanished(sends.record(send))
    }
  }

  private checkVanished(send: SendRecord): void {
    const { scan, story, context } = this
    const key = send.key!
    if (!scan.isChecked(key) || send.seenOffset < logStartOf(context, key) || this.isLate(send)) return
    if (scan.finals.isBehindGroup(scan.sends.keys[send.number]!, scan.sends.flags[send.number]!)) return
    // `undefined`: the guarantees of the catalogue. The 1 makes the report prefer acknowledged records as examples.
    this.found.add('vanished-read', () => vanished(story, scan, send), undefined, send.outcome === 'ok' ? 1 : 0)
  }

  private addUnseen(partition: PartitionReads | undefined, send: SendRecord): void {
    this.found.add('unseen', () => unseen(this.story, this.scan, partition, send))
  }

  private addExpired({ key }: PartitionReads, send: SendRecord, logStart: number): void {
    this.found.add('expired-early', () => expiredEarly(this.story, this.scan, key, send, logStart))
  }

  private addLost(partition: PartitionReads, send: SendRecord, passedAt: number): void {
    this.found.add('lost-write', () => lostWrite(this.story, this.scan, partition, send, passedAt))
  }
}

/** Partitions, and their topics, from which records may have been removed. */
function topicsWithMovedStart(context: CheckContext): Set<string> {
  const moved = new Set<string>()
  for (const key of Object.keys(context.logStart)) if (logStartOf(context, key) > 0) moved.add(key).add(topicOf(key))
  return moved
}

/** The last record that readers found at an offset instead of the record of the send `not`; undefined: none. */
function occupant(
  scan: Scan,
  key: string,
  offset: number,
  not: SendRecord,
): { readonly value: SendRecord['value']; readonly at: number } | undefined {
  const partition = scan.partitions.get(key)
  const slot = partition?.find(offset) ?? -1
  if (partition === undefined || slot === -1) return undefined
  return [partition.first(slot), ...partition.others(slot)]
    .filter(one => scan.sends.find(one.value, partition.number) !== not.number)
    .at(-1)
}

function lostWrite(story: Story, scan: Scan, partition: PartitionReads, send: SendRecord, passedAt: number) {
  const { key } = partition
  const value = show(send.value)
  const instead = occupant(scan, key, send.offset, send)
  const steps: ExplanationStep[] = [
    ...story.sending(send),
    ...story.faultsBetween(send.invoked, passedAt, 2),
    ...(instead === undefined ? [] : [story.read(instead.at, key, send.offset, instead.value)]),
    story.step(
      passedAt,
      `${story.who(passedAt)} has read ${show(key)} through offset ${partition.highest}, and no reader ever got ` +
        `record ${value}.`,
    ),
  ]
  return {
    title: `Acknowledged record ${value} on ${show(key)} disappeared.`,
    evidence: {
      value: send.value,
      producer: send.producer,
      offsets: [send.offset],
      highestRead: partition.highest,
      foundInstead: instead?.value ?? null,
    },
    steps: story.ordered(...steps),
    contradiction:
      `Record ${value} was stored at offset ${send.offset} of ${show(key)}, because it was acknowledged ` +
      'there; however, readers passed that offset and found ' +
      `${instead === undefined ? 'nothing' : `record ${show(instead.value)}`} there.`,
    key,
    offset: send.offset,
  }
}

/** `partition` undefined: no read and no acknowledgement names it. */
function unseen(story: Story, scan: Scan, partition: PartitionReads | undefined, send: SendRecord) {
  const key = send.key ?? send.target
  const value = show(send.value)
  const { drainHighestAt: last = -1, highest = -1 } = partition ?? {}
  const end = highest === -1 ? 'is empty' : `has no record after offset ${highest}`
  const reading = scan.drained
    ? `The final read reaches the end of ${show(key)}`
    : `The polls have read ${show(key)} to its end`
  const claim =
    send.offset === -1
      ? `${show(key)} must hold record ${value}, because its send was acknowledged`
      : `${show(key)} must reach offset ${send.offset}, because record ${value} was acknowledged there`
  return {
    title: `Acknowledged record ${value} on ${show(key)} was never seen.`,
    evidence: {
      value: send.value,
      producer: send.producer,
      offsets: send.offset === -1 ? [] : [send.offset],
      highestRead: highest,
    },
    steps: story.ordered(
      ...story.sending(send),
      ...story.faultsBetween(send.invoked, scan.timeline.length, 3),
      story.step(
        last === -1 ? scan.timeline.length - 1 : last,
        `${reading}: the partition ${end}.`,
        scan.drained ? { code: 'final-read' } : undefined,
      ),
    ),
    contradiction:
      `${claim}; however, after all faults had ended the partition ` +
      `${end}${send.offset === -1 ? ', and no reader got that record' : ''}.`,
    key,
    ...(send.offset === -1 ? {} : { offset: send.offset }),
  }
}

function expiredEarly(story: Story, scan: Scan, key: string, send: SendRecord, logStart: number) {
  const value = show(send.value)
  const last = scan.timeline.length - 1
  return {
    title: `Retention deleted acknowledged record ${value} on ${show(key)} early, before any reader got it.`,
    evidence: { value: send.value, producer: send.producer, offsets: [send.offset], logStart },
    steps: story.ordered(
      ...story.sending(send),
      ...story.faultsBetween(0, last, 3),
      story.step(last, `The final read finds that ${show(key)} begins at offset ${logStart}.`, { code: 'final-read' }),
    ),
    contradiction:
      `Record ${value} was younger than retention.ms; however, a broker computes the age of a record from its ` +
      'timestamp and its own wall clock, and the clocks differed by more than retention.ms.',
    key,
    offset: send.offset,
  }
}

function vanished(story: Story, scan: Scan, send: SendRecord) {
  const key = send.key!
  const value = show(send.value)
  const instead = occupant(scan, key, send.seenOffset, send)
  const last = scan.partitions.get(key)?.drainHighestAt ?? -1
  return {
    title: `Record ${value} was read from ${show(key)}, but is missing at the end.`,
    evidence: {
      value: send.value,
      producer: send.producer,
      offsets: [send.seenOffset],
      acknowledged: send.outcome === 'ok',
      foundInstead: instead?.value ?? null,
    },
    steps: story.ordered(
      ...story.sending(send),
      story.committedRead(send),
      ...story.faultsBetween(send.committedRead.at, scan.timeline.length, 2),
      story.step(
        last === -1 ? scan.timeline.length - 1 : last,
        `The final read covers all of ${show(key)} and finds ` +
          `${instead === undefined ? 'nothing' : `record ${show(instead.value)}`} at offset ${send.seenOffset}. It ` +
          `does not find record ${value}.`,
        { code: 'final-read' },
      ),
    ),
    contradiction:
      `Record ${value} was committed at offset ${send.seenOffset} of ${show(key)}, because a reader got it; however, ` +
      'the partition did not contain it when all of it was read after all faults had ended.',
    key,
    offset: send.seenOffset,
  }
}

function unconfirmed(story: Story, scan: Scan, send: SendRecord) {
  const key = send.key ?? send.target
  const value = show(send.value)
  return {
    title: `Record ${value}, sent to ${show(key)} with acks=0, is missing.`,
    evidence: { value: send.value, producer: send.producer },
    steps: story.ordered(story.sent(send), ...story.faultsBetween(send.invoked, scan.timeline.length, 3)),
    contradiction:
      `Record ${value} was sent without an error; however, with acks=0 the broker confirms nothing, ` +
      'and the final read did not find the record.',
    key,
  }
}
