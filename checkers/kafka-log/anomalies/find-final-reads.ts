/**
 * Finds records that one reader got and a final reader did not (vanished-read), as after a split brain. `find-loss.ts`
 * checks the final polls together; here each reader that began at the earliest offset is checked alone, and subscribers
 * as one group. Gaps between the records of one reader are found as poll-skip.
 */
import type { CheckContext } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { show } from '../../show.ts'
import { type FinalRead, isUncommitted } from '../final-reads.ts'
import { logStartOf } from './find-loss.ts'
import type { Scan } from '../scan.ts'
import { ACKNOWLEDGED, READ, READ_AT_ALL, READ_BY_GROUP, type SendRecord } from '../send-table.ts'
import type { Story } from '../story.ts'
import { drainOf, partitionsOf } from '../unchecked-loss.ts'

export function findFinalReads(scan: Scan, story: Story, context: CheckContext, found: FindingCollector): void {
  const drain = drainOf(scan, context)
  const { sends, finals } = scan
  if (drain === 'none' || sends.count === 0 || context.guarantees.config.cleanup === 'compact') return
  const reads =
    drain === 'marked' ? finals.marked(partitionsOf(scan)) : finals.declared(sends.record(sends.count - 1).invoked)
  /** By partition name: the offsets that all its final reads cover. */
  const covered = new Map([...reads].map(([name, all]) => [name, coveredBy(all)]))
  const { read, drained } = finals.proofs
  for (let send = 0; send < sends.count; send++) {
    const name = sends.keys[send]!
    const flags = sends.flags[send]!
    const offset = sends.seenOffsets.at(send)
    const range = covered.get(name)
    if (range === undefined || (flags & READ_AT_ALL) === 0) continue
    if (offset >= range.lowest && offset <= range.highest && (!range.hasGroup || (flags & READ_BY_GROUP) !== 0))
      continue
    const isAcknowledged = sends.outcomes[send] === ACKNOWLEDGED
    const isReported =
      sends.elsewhere.has(send) ||
      (isAcknowledged && (flags & read) === 0) ||
      (drain === 'marked' && (flags & (READ | drained)) === READ)
    if (isReported || !scan.isCheckedName(name) || offset < logStartOf(context, scan.names.text(name))) continue
    const record = sends.record(send)
    const isCommitted = isAcknowledged || (flags & READ) !== 0
    const final = reads
      .get(name)!
      .find(one => (isCommitted || isUncommitted(one.last.operation)) && lacks(one, record, flags))
    if (final !== undefined) found.add('vanished-read', () => missed(story, record, final))
  }
}

function coveredBy(reads: readonly FinalRead[]) {
  return {
    lowest: reads.reduce((most, { lowest }) => Math.max(most, lowest), 0),
    highest: reads.reduce((least, { highest }) => Math.min(least, highest), Infinity),
    hasGroup: reads.some(({ isOfGroup }) => isOfGroup),
  }
}

function lacks({ lowest, highest, last, isOfGroup }: FinalRead, send: SendRecord, flags: number): boolean {
  if (send.seenOffset <= highest) return isOfGroup ? (flags & READ_BY_GROUP) === 0 : send.seenOffset < lowest
  // A send of unknown outcome may take effect after the reader has finished.
  return Math.min(send.seenAt, send.outcome === 'ok' ? send.completed : Infinity) < last.invoked
}

function missed(story: Story, send: SendRecord, { last, isOfGroup }: FinalRead) {
  const key = send.key!
  const value = show(send.value)
  const offset = send.seenOffset
  const who = isOfGroup ? 'the group of subscribers' : story.who(last.at)
  return {
    title: `Record ${value} was read from ${show(key)}, but the final read of ${who} lacks it.`,
    evidence: {
      value: send.value,
      producer: send.producer,
      offsets: [offset],
      acknowledged: send.outcome === 'ok',
      foundInstead: null,
    },
    steps: story.ordered(
      ...story.sending(send),
      story.read(send.seenAt, key, offset, send.value),
      ...story.faultsBetween(send.invoked, last.at, 2),
      story.step(last.at, `The final read of ${who} covers all of ${show(key)}, and does not find record ${value}.`, {
        code: 'final-read',
      }),
    ),
    contradiction:
      `Record ${value} is at offset ${offset} of ${show(key)}, because a reader got it; however, ${who} read the ` +
      'partition from its start to its end without it.',
    key,
    offset,
  }
}
