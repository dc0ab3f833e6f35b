/**
 * Finds offsets that contradict real time (nonmonotonic-send). A record is appended after its send began, so every copy
 * of it lies above all offsets that had been acknowledged or read by then, whoever sent those records. Retries,
 * retention and compaction do not change that, but a log that may lose its end or be deleted uses offsets again.
 */
import type { CheckContext, ExplanationStep } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { show } from '../../show.ts'
import type { PartitionReads } from '../partition-reads.ts'
import type { Scan } from '../scan.ts'
import { ACKNOWLEDGED, type SendRecord } from '../send-table.ts'
import type { Story } from '../story.ts'

const NONE = -1

/** The highest offset of a partition that clients knew at some position of the history. */
class KnownEnd {
  offset = NONE
  /** What shows the offset: the acknowledgement of this send, or if it is -1, the first read of this slot. */
  send = NONE
  slot = NONE
  private nextSlot = 0
  private nextAcknowledged = 0

  /** Takes all reads, and with `withAcknowledged` all acknowledgements, before `at`, which must not go back. */
  advance({ sends, transactions }: Scan, partition: PartitionReads, at: number, withAcknowledged: boolean): void {
    for (; this.nextSlot < partition.count && partition.readAt(this.nextSlot) < at; this.nextSlot++)
      this.raise(partition.offset(this.nextSlot), NONE, this.nextSlot)
    for (; withAcknowledged && this.nextAcknowledged < partition.acknowledged.length; this.nextAcknowledged++) {
      const send = partition.acknowledged.at(this.nextAcknowledged)
      if (transactions.table.completion(sends.transactions[send]!) > at) break
      this.raise(sends.offsets.at(send), send, NONE)
    }
  }

  private raise(offset: number, send: number, slot: number): void {
    if (offset <= this.offset) return
    this.offset = offset
    this.send = send
    this.slot = slot
  }
}

/** Call last: lost or reordered records contradict real time too, and other findings explain that better. */
export function findRealtimeOrder(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  const { owed } = context.guarantees
  if (found.anyBad || !owed.has('read-stays') || context.hasLateInvocations === true) return
  // With acks=1 an acknowledged offset proves nothing: a former leader may have assigned it.
  const withAcknowledged = owed.has('no-loss')
  const { sends, transactions } = scan
  const ends: (KnownEnd | undefined)[] = Array.from({ length: scan.names.count })
  for (let send = 0; send < sends.count; send++) {
    const name = sends.keys[send]!
    const partition = name === NONE ? undefined : scan.partitionOf(name)
    if (partition === undefined) continue
    const isAcknowledged = withAcknowledged && sends.outcomes[send] === ACKNOWLEDGED
    // Among equal values, only an acknowledgement shows which send wrote a record.
    if (!isAcknowledged && context.hasEqualValues === true) continue
    const offset = isAcknowledged ? sends.offsets.at(send) : sends.seenOffsets.at(send)
    const end = (ends[name] ??= new KnownEnd())
    end.advance(scan, partition, transactions.table.invocation(sends.transactions[send]!), withAcknowledged)
    if (offset === NONE || offset >= end.offset || scan.mayHaveBeenDeleted(partition.key)) continue
    const earlier = witnessOf(scan, story, partition, end)
    const requires = withAcknowledged ? 'no-loss' : 'read-stays'
    found.add('nonmonotonic-send', () => tooLow(story, earlier, sends.record(send), offset), [requires])
  }
}

interface Witness {
  readonly value: SendRecord['value']
  readonly offset: number
  readonly steps: () => ExplanationStep[]
}

function witnessOf(
  { sends }: Scan,
  story: Story,
  partition: PartitionReads,
  { offset, send, slot }: KnownEnd,
): Witness {
  if (send !== NONE) return { value: sends.values.at(send), offset, steps: () => story.sending(sends.record(send)) }
  const { value, at } = partition.first(slot)
  return { value, offset, steps: () => [story.read(at, partition.key, offset, value)] }
}

function tooLow(story: Story, earlier: Witness, later: SendRecord, offset: number) {
  const key = later.key!
  const value = show(later.value)
  return {
    title: `Record ${value} got offset ${offset} of ${show(key)}, but was sent when offset ${earlier.offset} existed.`,
    evidence: { values: [earlier.value, later.value], offsets: [earlier.offset, offset], producer: later.producer },
    steps: story.ordered(
      ...earlier.steps(),
      ...story.sending(later),
      ...(later.seenOffset === offset ? [story.read(later.seenAt, key, offset, later.value)] : []),
    ),
    contradiction:
      `Record ${show(earlier.value)} was at offset ${earlier.offset} of ${show(key)} before record ${value} was ` +
      `sent, so record ${value} lies above it; however, it got offset ${offset}.`,
    key,
    offset,
  }
}
