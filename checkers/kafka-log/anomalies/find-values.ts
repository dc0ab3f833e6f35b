/**
 * Finds values that should not be there: two values at one offset, one value at two offsets, values that were never
 * sent, and values of failed sends.
 *
 * Two values at one offset, or two offsets of one value, are a violation only if certain guarantees hold. These depend
 * on the evidence:
 *
 * - If only an acknowledgement places the record at the offset, no-loss must hold. With acks=1 another record may get
 *   the offset.
 * - If readers got both, read-stays must hold. Without it, they may have read two logs, one of which replaced the
 *   other.
 * - If the drain, which reads everything at the end of a trial, returned both, neither no-loss nor read-stays is
 *   needed. Both are in one log, whatever leaders were elected before.
 *
 * For two values that readers got at one offset, integrity must hold as well, and for two offsets of one value
 * no-duplicate.
 */
import type { CheckContext } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import type { GuaranteeId } from '../../guarantees.ts'
import { show } from '../../show.ts'
import { findProven } from './find-proven.ts'
import type { PartitionReads } from '../partition-reads.ts'
import type { Scan } from '../scan.ts'
import { ACKNOWLEDGED, FAILED, READ_COMMITTED, type SendRecord } from '../send-table.ts'
import type { Story } from '../story.ts'

export function findValues(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  for (const partition of scan.partitions.values()) {
    if (!scan.isChecked(partition.key)) continue
    findTwoValues(partition, scan, story, found)
    findTwoAcknowledged(partition, scan, story, found)
  }
  findProven(scan, story, found)
  const { sends } = scan
  for (let number = 0; number < sends.count; number++) {
    if (sends.seenAt[number] === -1 || !scan.isCheckedName(sends.keys[number]!)) continue
    const isElsewhere =
      sends.outcomes[number] === ACKNOWLEDGED && sends.offsets.at(number) !== sends.seenOffsets.at(number)
    if (isElsewhere || sends.elsewhere.has(number)) findDuplicate(sends.record(number), story, found)
    if (sends.outcomes[number] === FAILED) addAborted(scan, story, number, context, found)
  }
  for (const read of isOneSided(scan, context) ? [] : scan.strange) {
    const send = scan.sendOf(read.value, read.key)
    const value = show(read.value)
    const why =
      send === undefined
        ? 'no client ever sent it'
        : scan.sends.belongsTo(send.number, scan.names.number(read.key))
          ? 'it was sent only later'
          : `it was sent to ${send.key ?? send.target}`
    found.add(
      'invented-value',
      () => ({
        title: `Record ${value} was read from ${read.key}, but ${why}.`,
        evidence: { value: read.value, offsets: [read.offset], sentTo: send?.key ?? send?.target ?? null },
        steps: story.ordered(
          ...(send === undefined ? [] : story.sending(send)),
          story.read(read.at, read.key, read.offset, read.value),
        ),
        contradiction:
          `Every record of ${read.key} was sent to it by a client; however, a reader got record ${value} at offset ` +
          `${read.offset}, and ${why}.`,
        key: read.key,
        offset: read.offset,
      }),
      undefined,
      // The report prefers values that were sent elsewhere or later, because their send helps to find the cause.
      send === undefined ? 0 : 1,
    )
  }
}

/** True if only readers were recorded: then the history does not show what was sent. */
export function isOneSided({ sends, strange }: Scan, { isRecorded }: CheckContext): boolean {
  return isRecorded === true && sends.count === 0 && strange.length > 0
}

function addAborted(scan: Scan, story: Story, number: number, context: CheckContext, found: FindingCollector): void {
  const { sends, transactions } = scan
  // A read_uncommitted reader may get the records of an aborted transaction.
  const isOfTransaction = transactions.isTransaction(sends.transactions[number]!)
  const mayBeRead =
    isOfTransaction &&
    (context.guarantees.config.isolation === 'read_uncommitted' || (sends.flags[number]! & READ_COMMITTED) === 0)
  // Without `read-stays`, the abort marker of this transaction may be lost. If the producer then commits its next
  // transaction, that commit marker also commits the records of this one.
  const requires: readonly GuaranteeId[] | undefined = isOfTransaction ? ['integrity', 'read-stays'] : undefined
  found.add('aborted-read', () => abortedRead(story, sends.record(number)), mayBeRead ? 'never' : requires)
}

function findTwoValues(partition: PartitionReads, scan: Scan, story: Story, found: FindingCollector): void {
  const { key } = partition
  for (const number of partition.contested()) {
    const offset = partition.offset(number)
    const slot = partition.first(number)
    for (const other of partition.others(number)) {
      const requires: GuaranteeId[] = slot.drain && other.drain ? ['integrity'] : ['integrity', 'read-stays']
      found.add(
        'inconsistent-offsets',
        () => {
          const writers = [slot.value, other.value]
            .map(value => scan.sendOf(value, key))
            .filter(send => send !== undefined)
          return {
            title: `Offset ${offset} of ${show(key)} holds record ${show(slot.value)} and record ${show(other.value)}.`,
            evidence: { values: [slot.value, other.value], offsets: [offset] },
            steps: story.ordered(
              ...writers.map(send => story.sent(send)),
              story.read(slot.at, key, offset, slot.value),
              ...story.faultsBetween(slot.at, other.at, 2),
              story.read(other.at, key, offset, other.value),
            ),
            contradiction:
              `Offset ${offset} of ${show(key)} holds record ${show(slot.value)}, because a reader got it there; ` +
              `however, another read of the same offset gave record ${show(other.value)}.`,
            key,
            offset,
          }
        },
        requires,
        // The report prefers two reads to an acknowledgement that a read contradicts.
        1,
      )
    }
  }
}

/**
 * Finds acknowledged offsets at which readers found another record, or which were also acknowledged for another send.
 */
function findTwoAcknowledged(partition: PartitionReads, scan: Scan, story: Story, found: FindingCollector): void {
  const { acknowledged } = partition
  const { sends } = scan
  /** The first send for which an offset was acknowledged: by slot if the offset was read, otherwise by offset. */
  const owners = new Int32Array(partition.count).fill(-1)
  const ownersOfUnread = new Map<number, number>()
  for (let i = 0; i < acknowledged.length; i++) {
    const number = acknowledged.at(i)
    const offset = sends.offsets.at(number)
    const place = partition.find(offset)
    const first = place === -1 ? (ownersOfUnread.get(offset) ?? -1) : owners[place]!
    if (first === -1) {
      if (place === -1) ownersOfUnread.set(offset, number)
      else owners[place] = number
    }
    if (place !== -1 && !partition.holds(place, number))
      addReadInstead(partition, sends.record(number), place, story, found)
    else if (first !== -1) addSecondOwner(partition, sends.record(first), sends.record(number), story, found)
  }
}

function addReadInstead(
  partition: PartitionReads,
  send: SendRecord,
  place: number,
  story: Story,
  found: FindingCollector,
): void {
  const { key } = partition
  const { offset } = send
  const slot = partition.first(place)
  found.add(
    'inconsistent-offsets',
    () => ({
      title:
        `Offset ${offset} of ${show(key)} was acknowledged for record ${show(send.value)}, but contains record ` +
        `${show(slot.value)}.`,
      evidence: { values: [send.value, slot.value], offsets: [offset], producer: send.producer },
      steps: story.ordered(
        ...story.sending(send),
        ...story.faultsBetween(Math.min(send.invoked, slot.at), Math.max(send.completed, slot.at), 2),
        story.read(slot.at, key, offset, slot.value),
      ),
      contradiction:
        `Offset ${offset} of ${show(key)} belongs to record ${show(send.value)}, because it was acknowledged there; ` +
        `however, a reader got record ${show(slot.value)} from that offset.`,
      key,
      offset,
    }),
    ['no-loss'],
  )
}

function addSecondOwner(
  { key }: PartitionReads,
  owner: SendRecord,
  send: SendRecord,
  story: Story,
  found: FindingCollector,
): void {
  const { offset } = send
  found.add(
    'inconsistent-offsets',
    () => ({
      title:
        `Offset ${offset} of ${show(key)} was acknowledged for record ${show(owner.value)} and for record ` +
        `${show(send.value)}.`,
      evidence: { values: [owner.value, send.value], offsets: [offset], producer: send.producer },
      steps: story.ordered(
        ...story.sending(owner),
        ...story.faultsBetween(owner.completed, send.completed, 2),
        ...story.sending(send),
      ),
      contradiction:
        `Offset ${offset} of ${show(key)} belongs to record ${show(owner.value)}, because it was acknowledged there; ` +
        `however, record ${show(send.value)} was acknowledged at the same offset.`,
      key,
      offset,
    }),
    ['no-loss'],
  )
}

function findDuplicate(send: SendRecord, story: Story, found: FindingCollector): void {
  const key = send.key!
  const other = send.elsewhere?.find(one => one.drain) ?? send.elsewhere?.[0]
  if (other !== undefined) {
    const oneLog = send.drainAt !== -1 && send.elsewhere!.some(one => one.drain && one.offset !== send.drainOffset)
    found.add(
      'duplicate',
      () => {
        const copies = [{ offset: send.seenOffset, at: send.seenAt }, ...send.elsewhere!.slice(0, 3)]
        const places = copies.map(({ offset, at }) => [offset, story.read(at, key, offset, send.value)] as const)
        const finding = duplicate(story, send, places)
        return oneLog ? { ...finding, evidence: { ...finding.evidence, inOneLog: true } } : finding
      },
      oneLog ? ['no-duplicate'] : ['no-duplicate', 'read-stays'],
      // The report prefers copies that readers got to a copy that only an acknowledgement shows.
      1,
    )
  } else if (send.outcome === 'ok' && send.offset !== send.seenOffset) {
    found.add(
      'duplicate',
      () =>
        duplicate(story, send, [
          [
            send.offset,
            story.step(send.completed, `Record ${show(send.value)} is acknowledged at offset ${send.offset}.`, {
              code: 'acknowledged',
            }),
          ],
          [send.seenOffset, story.read(send.seenAt, key, send.seenOffset, send.value)],
        ]),
      ['no-duplicate', 'no-loss'],
    )
  }
}

function duplicate(story: Story, send: SendRecord, places: readonly (readonly [number, ReturnType<Story['step']>])[]) {
  const key = send.key!
  const offsets = [...new Set(places.map(([offset]) => offset))].sort((a, b) => a - b)
  const value = show(send.value)
  return {
    title: `Record ${value} lies at offsets ${offsets.join(' and ')} of ${show(key)}.`,
    evidence: { value: send.value, offsets, producer: send.producer },
    steps: story.ordered(...story.sending(send), ...places.map(([, step]) => step)),
    contradiction:
      `Record ${value} was sent once by the application; however, it lies at ${offsets.length} offsets of ${show(key)}: ` +
      `${offsets.join(', ')}.`,
    key,
    offset: offsets[0]!,
  }
}

function abortedRead(story: Story, send: SendRecord) {
  const key = send.key!
  const { offset } = send.committedRead
  // The send of a transaction that is aborted may well have succeeded.
  const failure = send.isInTransaction ? 'its transaction did not commit' : 'its send had failed'
  return {
    title: `Record ${show(send.value)} was read from ${show(key)} although ${failure}.`,
    evidence: {
      value: send.value,
      offsets: [offset],
      producer: send.producer,
      error: story.error(send.completed),
    },
    steps: story.ordered(...story.sending(send), story.committedRead(send)),
    contradiction:
      `Record ${show(send.value)} must not be read from ${show(key)}, because ${failure}; however, a reader got it at ` +
      `offset ${offset}.`,
    key,
    offset,
  }
}
