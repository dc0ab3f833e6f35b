/** What brokers do as leaders and followers of partitions: roles, ISR, high watermark, reads and share-partitions. */
import type { BrokerObservation } from '../../../src/simulator/api/observations/broker.ts'
import type { Names } from './event-words.ts'
import {
  count,
  type Described,
  hosts,
  isInternal,
  label,
  offsets,
  partitionNameOf,
  shown,
  type WordsFor,
} from './phrases.ts'

type Of<K extends BrokerObservation['kind']> = Extract<BrokerObservation, { readonly kind: K }>

const ROLES: WordsFor<
  Extract<
    BrokerObservation,
    {
      kind:
        | 'broker-started'
        | 'broker-metadata-applied'
        | 'controlled-shutdown'
        | 'broker-epoch-refused'
        | 'replica-offline'
        | 'became-leader'
        | 'became-follower'
    }
  >
> = {
  'broker-started': ({ cleanShutdown }, _names, incarnation) => ({
    kind: 'started',
    weight: incarnation === 0 ? 0 : 1,
    text: incarnation === 0 ? 'is ready' : `is ready again, after ${cleanShutdown ? 'a clean' : 'an unclean'} shutdown`,
    label: incarnation === 0 ? 'is ready' : 'is ready again',
  }),
  'broker-metadata-applied': ({ offset }) => ({
    kind: 'note',
    weight: 0,
    text: `applies the metadata log up to offset ${offset}`,
    label: label(`knows metadata to ${offset}`, 'applies metadata'),
  }),
  'controlled-shutdown': () => ({
    kind: 'stopped',
    weight: 2,
    text: 'begins a controlled shutdown, and asks the controller to move its leaderships',
    label: 'begins to shut down',
  }),
  'broker-epoch-refused': ({ brokerEpoch }) => ({
    kind: 'fenced',
    weight: 2,
    text: `gets STALE_BROKER_EPOCH for its heartbeats, because its registration in broker epoch ${brokerEpoch} is gone`,
    label: 'has a stale broker epoch',
  }),
  'replica-offline': event => ({
    kind: 'stopped',
    weight: 2,
    text: `takes its replica of ${partitionNameOf(event)} offline, because the log directory has failed`,
    label: label(`${partitionNameOf(event)} is offline`, 'a replica is offline'),
  }),
  'became-leader': (event, names) => {
    const { leaderEpoch, logEndOffset, highWatermark, isr } = event
    const place = partitionNameOf(event)
    return {
      kind: 'elected',
      weight: leaderEpoch === 0 || isInternal(event.topic) ? 0 : 1,
      text:
        `leads ${place} in epoch ${leaderEpoch}: its log ends at ${logEndOffset}, its high watermark is ` +
        `${highWatermark}; ISR ${hosts(isr, names)}`,
      label: label(`leads ${place} from ${logEndOffset}`, `leads ${place}`, `leads from ${logEndOffset}`),
    }
  },
  'became-follower': (event, names) => ({
    kind: 'elected',
    weight: 0,
    text:
      `follows ${event.leader < 0 ? 'no leader' : names.host(event.leader)} for ${partitionNameOf(event)} in epoch ` +
      `${event.leaderEpoch}; its log ends at ${event.logEndOffset}`,
    label: label(
      event.leader < 0 ? `${partitionNameOf(event)}: no leader` : `follows ${names.host(event.leader)}`,
      'follows a leader',
    ),
  }),
}

export const REPLICATION_WORDS: WordsFor<BrokerObservation> = {
  ...ROLES,
  'isr-proposed': (event, names) => {
    const changed =
      event.change === 'shrink'
        ? event.committed.filter(id => !event.isr.includes(id))
        : event.isr.filter(id => !event.committed.includes(id))
    const who = hosts(changed, names)
    const [verb, sign] = event.change === 'shrink' ? ['remove', '−'] : ['add', '+']
    const direction = event.change === 'shrink' ? 'from' : 'to'
    return {
      kind: 'isr',
      weight: isInternal(event.topic) ? 0 : 1,
      text: `asks the controller to ${verb} ${who} ${direction} the ISR of ${partitionNameOf(event)}`,
      label: label(`ISR ${sign} ${who}`, `ISR ${event.change}s`),
    }
  },
  'isr-committed': (event, names) => ({
    kind: 'isr',
    weight: 0,
    text: `learns that the ISR of ${partitionNameOf(event)} is ${hosts(event.isr, names)}`,
    label: label(`ISR ${hosts(event.isr, names)}`, `ISR of ${count(event.isr.length, 'broker')}`),
  }),
  'isr-proposal-forgotten': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `drops its pending ISR ${hosts(event.proposed, names)} of ${partitionNameOf(event)}, because it ` +
      `applies metadata that ` +
      'it already knows',
    label: 'drops its pending ISR',
  }),
  'follower-offsets-kept': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `has missed an epoch of ${partitionNameOf(event)}, and assumes in epoch ${event.leaderEpoch} that ` +
      `${hosts(event.followers, names)} still have the records that they had fetched before`,
    label: 'keeps old offsets',
  }),
  'joins-without-broker-epoch': (event, names) => ({
    kind: 'isr',
    weight: 1,
    text:
      `proposes ${names.host(event.brokerId)} for the ISR of ${partitionNameOf(event)} without a ` +
      `broker epoch, because its ` +
      `fetch at offset ${event.offset} had none`,
    label: 'no broker epoch',
  }),
  'joins-with-deleted-records': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `lets ${names.host(event.brokerId)} join the ISR of ${partitionNameOf(event)}, although that ` +
      `replica still has records ` +
      `from ${event.logStartOffset} on, deleted here up to ${event.leaderStart}`,
    label: 'ISR + deleted records',
  }),
  'high-watermark': highWatermark,
  'last-stable-offset': event => ({
    kind: 'watermark',
    weight: 0,
    text: `lets read_committed consumers read ${partitionNameOf(event)} up to ${event.offset}`,
    label: label(`last stable offset ${event.offset}`, `stable ${event.offset}`),
  }),
  'watermark-left-behind': event => ({
    kind: 'watermark',
    weight: 2,
    text:
      `leaves the high watermark of ${partitionNameOf(event)} at ${event.offset}, although the ISR ` +
      `has later records: Kafka ` +
      'checks again only with the next write, fetch or ISR change',
    label: label(`watermark stays at ${event.offset}`, 'watermark stays'),
  }),
  'truncated-append-acknowledged': event => ({
    kind: 'watermark',
    weight: 2,
    text: `acknowledges offset ${event.offset} of ${partitionNameOf(event)} for a record that it has truncated since`,
    label: label(`acknowledges truncated ${event.offset}`, 'wrong acknowledgement'),
  }),
  'read-beyond-end': event => ({
    kind: 'failed',
    weight: 2,
    text:
      `refuses a read of ${partitionNameOf(event)} at offset ${event.offset}` +
      `${event.epoch < 0 ? '' : ` of epoch ${event.epoch}`}: its own log, in epoch ` +
      `${event.leaderEpoch}, does not reach that`,
    label: label(`no offset ${event.offset} here`, 'read beyond its log'),
  }),
  'offset-for-timestamp': event => ({
    kind: 'note',
    weight: 0,
    text:
      event.offset < 0
        ? `finds no record of ${partitionNameOf(event)} as late as the requested timestamp`
        : `finds offset ${event.offset} of ${partitionNameOf(event)} for the requested timestamp`,
    label: label(event.offset < 0 ? 'no offset for timestamp' : `finds offset ${event.offset}`, 'finds an offset'),
  }),
  'timestamp-hidden': event => ({
    kind: 'note',
    weight: 2,
    text:
      `finds no offset of ${partitionNameOf(event)} for a timestamp, because it does not search after ` +
      `a segment whose match ` +
      'is deleted',
    label: 'misses a timestamp',
  }),
  'share-records': shareRecords,
  'share-record-given-up': event => ({
    kind: 'group',
    weight: 2,
    text:
      `gives up offset ${event.offset} of ${partitionNameOf(event)} for share group ` +
      `${shown(event.groupId)}: its deliveries ` +
      'count as failed, although no client has responded to them',
    label: label(`gives up offset ${event.offset}`, 'gives up a record'),
  }),
  'share-state-requested': event => ({
    kind: 'group',
    weight: 0,
    text: `asks for a state of ${partitionNameOf(event)} for share group ${shown(event.groupId)}`,
    label: 'asks for a share state',
  }),
  'share-state-emptied': event => ({
    kind: 'group',
    weight: 2,
    text:
      `forgets what share group ${shown(event.groupId)} has acknowledged in ` +
      `${partitionNameOf(event)}, because a late copy ` +
      'of a request initializes the state again',
    label: 'empties a share state',
  }),
  'share-partition-added': event => ({
    kind: 'group',
    weight: 2,
    text:
      `lets share group ${shown(event.groupId)} begin the new partition ${partitionNameOf(event)} ` +
      `by share.auto.offset.reset`,
    label: 'adds a share-partition',
  }),
}

function highWatermark(event: Of<'high-watermark'>): Described {
  const { offset, previous } = event
  const goesBack = offset < previous
  return {
    kind: 'watermark',
    weight: goesBack ? 2 : 0,
    text: `${goesBack ? 'moves the high watermark of' : 'raises the high watermark of'} ${partitionNameOf(event)} ${
      goesBack ? `back from ${previous} to ${offset}` : `from ${previous} to ${offset}`
    }`,
    label: label(`watermark ${previous} → ${offset}`, `watermark ${offset}`),
  }
}

/**
 * What a leader of a share-partition does with records: the verb, and what stands between the partition and the member,
 * as in "offers offset 4 of orders-0 again, last delivered to client-3".
 */
const SHARE_CHANGES: Readonly<
  Record<Exclude<Of<'share-records'>['change'], 'initialized' | 'start'>, readonly [verb: string, end: string]>
> = {
  acquired: ['delivers', 'to'],
  released: ['offers', 'again, last delivered to'],
  acknowledged: ['marks', 'as processed by'],
  archived: ['archives', 'permanently, last delivered to'],
}

function shareRecords(event: Of<'share-records'>, names: Names): Described {
  const { change, firstOffset, lastOffset, startOffset, deliveryCount, memberId } = event
  const group = `share group ${shown(event.groupId)}`
  const place = partitionNameOf(event)
  if (change === 'initialized' || change === 'start')
    return {
      kind: 'group',
      weight: change === 'start' ? 2 : 0,
      text:
        change === 'start'
          ? `moves the start of ${place} for ${group} back to ${startOffset}`
          : `loads the state of ${place} for ${group}, from offset ${startOffset} on`,
      label: label(`shares from ${startOffset}`, 'loads share state'),
    }
  const range = offsets(firstOffset, lastOffset)
  const [verb, end] = SHARE_CHANGES[change]
  const member = memberId === '' ? '' : ` ${end} ${names.member(memberId)}`
  const times = change === 'acquired' && deliveryCount > 1 ? `, delivery ${deliveryCount}` : ''
  return {
    kind: 'group',
    weight: change === 'archived' ? 2 : 1,
    text: `${verb} ${range} of ${place}${member}${times} (${group})`,
    label: label(`${change} ${range}`, `${change} records`),
  }
}
