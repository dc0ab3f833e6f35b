/** What happens to the log of a replica: appends, truncation, retention and compaction. */
import type { LogObservation } from '../../../src/simulator/api/observations/log.ts'
import { duration } from '../../../src/base/text/words.ts'
import { US_PER_MS } from '../../../src/base/time.ts'
import type { Names } from './event-words.ts'
import { count, isInternal, label, offsets, partitionNameOf, shown, unlisted, type WordsFor } from './phrases.ts'

type Of<K extends LogObservation['kind']> = Extract<LogObservation, { readonly kind: K }>

const TRUNCATED_BECAUSE: Readonly<Record<Of<'log-truncate'>['reason'], string>> = {
  'diverging-epoch': "because its leader's log diverges there",
  'out-of-range': "because its leader's log ends there",
  'high-watermark': 'which is its high watermark',
  full: 'to begin again at an offset of its leader',
}

export const LOG_WORDS: WordsFor<LogObservation> = {
  'log-loaded': event => {
    const { endOffset, logStartOffset, highWatermark, bytesDropped, cleanShutdown } = event
    const place = partitionNameOf(event)
    const content = endOffset === logStartOffset ? 'an empty log' : offsets(logStartOffset, endOffset - 1)
    const dropped = bytesDropped > 0 ? `, and drops ${bytesDropped} damaged or incomplete bytes at its end` : ''
    const recovery = cleanShutdown ? '' : ' after an unclean shutdown'
    return {
      kind: 'started',
      weight: bytesDropped > 0 ? 2 : 0,
      text: `loads ${place}${recovery}: ${content}, high watermark ${highWatermark}${dropped}`,
      label: label(`loads ${place}`, 'loads a log'),
    }
  },
  'log-append': (event, names) => ({
    kind: 'appended',
    weight: event.asLeader && !isInternal(event.topic) ? 1 : 0,
    text: appended(event, names),
    label: label(`appends ${offsets(event.batch.baseOffset, event.batch.lastOffset)}`, 'appends records'),
  }),
  'log-truncate': event => {
    const { endOffset, previousEnd, highWatermark, reason } = event
    const place = partitionNameOf(event)
    const lost =
      reason !== 'full' && endOffset < highWatermark
        ? `, although it knew the records below ${highWatermark} as committed`
        : ''
    if (reason === 'full')
      return {
        kind: 'truncated',
        weight: previousEnd > 0 ? 2 : 1,
        text: `deletes its whole log of ${place}, which ended at ${previousEnd}, ${TRUNCATED_BECAUSE.full}`,
        label: label(`deletes its log ${place}`, 'deletes its whole log'),
      }
    if (endOffset >= previousEnd)
      return unlisted(() => `has nothing to truncate in ${place}, which ends at ${previousEnd}`)
    return {
      kind: 'truncated',
      weight: 2,
      text: `truncates ${place} from ${previousEnd} to ${endOffset}${lost}, ${TRUNCATED_BECAUSE[reason]}`,
      label: label(`truncates ${previousEnd} → ${endOffset}`, `truncates to ${endOffset}`),
    }
  },
  'log-start': event => {
    const { offset, previous, topic } = event
    return {
      kind: 'retention',
      weight:
        offset <= previous || isInternal(topic) ? 0 : event.reason === 'leader' || event.reason === 'full' ? 1 : 2,
      text: `${moved(event)}, ${startReason(event)}`,
      label: label(`deletes below ${offset}`, 'deletes old records'),
    }
  },
  'log-cleaned': event => {
    const { removed, from, to, topic } = event
    if (removed.length === 0)
      return unlisted(() => `compacts ${partitionNameOf(event)} from ${from} to ${to}: no record is removed`)
    // Compaction guarantees to keep the newest value of each key.
    const lost = removed.find(({ what, newer }) => what === 'value' && newer < 0)
    const detail = lost === undefined ? '' : `; no newer value of key ${shown(lost.key)} is left`
    return {
      kind: 'retention',
      weight: lost !== undefined ? 2 : isInternal(topic) ? 0 : 1,
      text:
        `compacts ${partitionNameOf(event)} from ${from} to ${to}: removes ${count(removed.length, 'record')}` +
        `${expiredTombstones(event)}${detail}`,
      label: label(`compacts away ${count(removed.length, 'record')}`, 'compacts a log'),
    }
  },
  'log-deleted': event => ({
    kind: 'retention',
    weight: isInternal(event.topic) ? 0 : 1,
    text: `deletes its replica of ${partitionNameOf(event)}`,
    label: label(`deletes ${partitionNameOf(event)}`, 'deletes a replica'),
  }),
  'shorter-copy-kept': event => ({
    kind: 'truncated',
    weight: 2,
    text:
      `replaces its log of ${partitionNameOf(event)}, which ended at ${event.previousEnd}, by a copy that ends at ` +
      `${event.endOffset}: the records after the end of the copy are lost`,
    label: label(`keeps a shorter copy`),
  }),
  'epochs-left-behind': event => ({
    kind: 'note',
    weight: 2,
    text:
      `moved ${partitionNameOf(event)} to another log directory without the start of leader epoch ${event.epoch}: ` +
      'the copy knows only the epochs of its remaining records',
    label: label(`forgets epoch ${event.epoch}`, 'forgets an epoch'),
  }),
  'kept-below-leader-start': event => ({
    kind: 'truncated',
    weight: 2,
    text:
      `keeps ${partitionNameOf(event)} up to ${event.offset}, the log start of its leader, which no ` +
      `longer knows where ` +
      'the logs diverge below that',
    label: label(`keeps up to ${event.offset}`, 'truncates too little'),
  }),
  'epoch-behind-gap': event => ({
    kind: 'note',
    weight: 2,
    text:
      `takes offset ${event.offset} of ${partitionNameOf(event)} for the start of leader epoch ` +
      `${event.leaderEpoch}, which ` +
      `may have begun at ${event.earliest}: compaction has removed the batches between`,
    label: label(`epoch ${event.leaderEpoch} starts late`, 'epoch starts too late'),
  }),
  'copied-past-gap': event => ({
    kind: 'note',
    weight: 2,
    text:
      `never gets ${offsets(event.from, event.to - 1)} of ${partitionNameOf(event)}, because compaction at its ` +
      'leader removed what was there',
    label: label(`misses ${offsets(event.from, event.to - 1)}`, 'misses cleaned records'),
  }),
  'cleaner-trusted-crc': event => ({
    kind: 'note',
    weight: 2,
    text:
      `compacts a damaged batch of ${partitionNameOf(event)} at offset ${event.baseOffset}, and gives ` +
      `its records a correct ` +
      'CRC',
    label: 'hides damage of a batch',
  }),
  'index-write-failed': event => ({
    kind: 'note',
    weight: 3,
    text:
      `has the batch up to offset ${event.offset} in its log of ${partitionNameOf(event)}, but fails to write the ` +
      `${event.index} index: the ${event.index === 'transaction' ? 'transaction stays open' : 'log end stays behind'}`,
    label: 'index write fails',
  }),
  'transactions-not-replayed': event => ({
    kind: 'note',
    weight: 2,
    text:
      `has no producers left in ${partitionNameOf(event)}, and skips its transactions from offset ` +
      `${event.offset} on`,
    label: 'skips transactions',
  }),
  'damaged-beyond-crc': event => ({
    kind: 'fault',
    weight: 2,
    text: `damage on the disk of ${event.host} hits ${partitionNameOf(event)} where no CRC covers it`,
    label: 'damage outside the CRC',
  }),
}

function appended(event: Of<'log-append'>, names: Names): string {
  const { batch, asLeader } = event
  const { baseOffset, lastOffset, leaderEpoch, producerId, baseSequence, isControl } = batch
  const place = partitionNameOf(event)
  const range = offsets(baseOffset, lastOffset)
  // Offset commits of transactions have a producer, but no sequence.
  const sequence = baseSequence < 0 ? '' : ` with sequence ${baseSequence}`
  const source = isControl || producerId < 0 ? '' : `, written by ${names.producer(producerId)}${sequence}`
  const what = isControl ? `a control record at ${range}` : range
  return asLeader
    ? `appends ${what} to ${place} in epoch ${leaderEpoch}${source}`
    : `copies ${what} of ${place} from its leader${source}`
}

/**
 * Names the tombstones that compaction has removed although no newer record of their keys exists. Replicas and readers
 * that had not read them yet do not learn that the keys were deleted.
 */
function expiredTombstones({ removed, deleteRetentionMs }: Of<'log-cleaned'>): string {
  const expired = removed.filter(({ what, newer }) => what === 'tombstone' && newer < 0).map(({ offset }) => offset)
  if (expired.length === 0) return ''
  const places = expired.length > MAX_OFFSETS ? `${expired.length} offsets` : expired.join(', ')
  const after = duration(deleteRetentionMs * US_PER_MS)
  const what = expired.length === 1 ? 'the tombstone' : 'tombstones'
  return `, among them ${what} at ${places} after delete.retention.ms (${after})`
}

const MAX_OFFSETS = 4

function moved(event: Of<'log-start'>): string {
  const { offset, previous } = event
  const place = partitionNameOf(event)
  if (offset <= previous) return `moves the log start of ${place} from ${previous} to ${offset}`
  return `deletes ${offsets(previous, offset - 1)} of ${place}`
}

function startReason({ reason, retentionMs, retentionBytes }: Of<'log-start'>): string {
  switch (reason) {
    case 'retention-time':
      return `older than retention.ms (${duration(retentionMs * US_PER_MS)})`
    case 'segments-gone':
      return 'as its oldest segments are gone'
    case 'retention-size':
      return `beyond retention.bytes (${retentionBytes} bytes)`
    case 'delete-records':
      return 'as a DeleteRecords request asked'
    case 'leader':
      return 'as its leader did before'
    case 'full':
      return 'to begin where the log of its leader begins'
  }
}
