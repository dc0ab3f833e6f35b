/** What producers and consumers do, and which errors they meet. */
import type { ClientObservation } from '../../../src/simulator/api/observations/client.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { Names } from './event-words.ts'
import {
  count,
  type Described,
  label,
  offsets,
  partitionNameOf,
  partitionList,
  shown,
  unlisted,
  type WordsFor,
} from './phrases.ts'

type Of<K extends ClientObservation['kind']> = Extract<ClientObservation, { readonly kind: K }>

export const CLIENT_WORDS: WordsFor<ClientObservation> = {
  'client-retry': event => ({
    kind: 'retry',
    weight: 1,
    text:
      `sends a batch for ${partitionNameOf(event)} again` +
      `${event.producerId < 0 ? '' : ` (sequence ${event.baseSequence})`}, retry ${event.attempt}, after ` +
      errorName(event.errorCode),
    label: label(`retries ${partitionNameOf(event)}`, `retry ${event.attempt}`),
  }),
  'client-send-called': ({ topics }) => unlisted(() => `calls send for ${shown(topics.join(', '))}`),
  'client-epoch-bump': ({ producerEpoch, reason }) => ({
    kind: 'retry',
    weight: 2,
    text: `raises its producer epoch to ${producerEpoch}, because of ${shown(reason)}`,
    label: label(`producer epoch ${producerEpoch}`, 'new producer epoch'),
  }),
  'client-renumbered': event => ({
    kind: 'retry',
    weight: 2,
    text:
      `gives a batch for ${partitionNameOf(event)} a new sequence, ${event.toSequence} in epoch ` +
      `${event.toEpoch} instead of ` +
      `${event.fromSequence} in ${event.fromEpoch}: if the broker already has it, it is stored twice`,
    label: label(`renumbers ${partitionNameOf(event)}`, 'renumbers a batch'),
  }),
  'client-transaction': transaction,
  'client-end-sent': ({ transactionalId, commit }) =>
    unlisted(() => `requests to ${commit ? 'commit' : 'abort'} the transaction of ${shown(transactionalId)}`),
  'client-epoch-kept': event => ({
    kind: 'transaction',
    weight: 2,
    text:
      `gives up a record for ${partitionNameOf(event)} while its transaction ends, and keeps its ` +
      `epoch: the record may ` +
      'become part of the next transaction',
    label: 'keeps its epoch',
  }),
  'client-rebalance': rebalance,
  'client-committed': ({ groupId, offsets }) => ({
    kind: 'committed-offset',
    weight: 1,
    text:
      `commits ` +
      `${offsets.map(one => `offset ${one.offset} of ${partitionNameOf(one)}`).join(', ') || 'nothing'} for group ` +
      shown(groupId),
    label: 'commit succeeds',
    about: [groupId, ...offsets.map(partitionNameOf)],
  }),
  // `call-ended` says the same, with the line of the user's code.
  'client-call-failed': ({ call, error }) => unlisted(() => `fails to ${call}: ${shown(error)}`),
  'client-polled': ({ partitions, isFetched = false }) => {
    const records = partitions
      .map(one => `${offsets(one.firstOffset, one.lastOffset)} of ${partitionNameOf(one)}`)
      .join(', ')
    const [only, other] = partitions
    const short = only === undefined || other !== undefined ? 'records' : offsets(only.firstOffset, only.lastOffset)
    return {
      kind: 'polled',
      weight: 1,
      text: isFetched ? `reads ${records}` : `gets ${records} from poll()`,
      label: isFetched ? label(`reads ${records}`, `reads ${short}`) : label(`polls ${records}`, `polls ${short}`),
      about: partitions.map(partitionNameOf),
    }
  },
  'database-written': ({ rows }) => {
    const texts = rows.map(({ key, previous, value }) => `${shown(key)}: ${rowValue(previous)} → ${rowValue(value)}`)
    return {
      kind: 'database',
      weight: 1,
      text: `writes to its database ${texts.slice(0, MAX_ROWS).join(', ')}${texts.length > MAX_ROWS ? ', ...' : ''}`,
      label: label(`writes ${rows.map(({ key }) => shown(key)).join(', ')}`, 'writes to its database'),
      about: rows.map(({ key }) => key),
    }
  },
  'database-read': ({ rows, statements }) => {
    const texts = [
      ...rows.map(({ key, value }) => `${shown(key)}: ${rowValue(value)}`),
      ...statements.map(({ sql, result }) => `${shown(sql)}: ${rowValue(result)}`),
    ]
    return {
      kind: 'database',
      weight: 0,
      text: `reads from its database ${texts.slice(0, MAX_ROWS).join(', ')}${texts.length > MAX_ROWS ? ', ...' : ''}`,
      label: label(`reads ${rows.map(({ key }) => shown(key)).join(', ')}`, 'reads its database'),
      about: rows.map(({ key }) => key),
    }
  },
  'client-position-reset': event => ({
    kind: 'polled',
    weight: event.reason === 'initial' ? 1 : 2,
    text:
      `${event.from < 0 ? 'begins' : `goes from offset ${event.from}`} to read ` +
      `${partitionNameOf(event)} at offset ${event.to}` +
      RESET_BECAUSE[event.reason],
    label: label(`reads from ${event.to}`, 'resets its position'),
  }),
  'client-truncation-detected': event => ({
    kind: 'polled',
    weight: 2,
    text:
      `finds that the log of ${partitionNameOf(event)} has changed below its position ${event.position}` +
      `${event.divergence < 0 ? '' : `, from offset ${event.divergence} on`}`,
    label: label(`log differs at ${Math.max(0, event.divergence)}`, 'detects truncation'),
  }),
  'client-validation-skipped': event => ({
    kind: 'polled',
    weight: 1,
    text:
      `reaches offset ${event.position} of ${partitionNameOf(event)} with records from before leader epoch ` +
      `${event.leaderEpoch}, and does not validate that position`,
    label: label(`skips validation at ${event.position}`, 'no validation'),
  }),
  'client-epoch-ignored': event => ({
    kind: 'polled',
    weight: 2,
    text:
      `continues to read ${partitionNameOf(event)} at ${event.position}, although the leader does not ` +
      `know epoch ${event.epoch} ` +
      'of that position: records in between may be missing',
    label: 'ignores an unknown epoch',
  }),
  'client-seek': event => unlisted(() => `seeks in ${partitionNameOf(event)}`),
  'client-delivered': event =>
    unlisted(() => `gets offset ${event.offset} of ${partitionNameOf(event)} from its library`),
  'client-offset-by-name': event =>
    unlisted(() => `uses offset ${event.offset} of ${partitionNameOf(event)} by the name of its topic`),
  'client-omitted-partitions': ({ groupId, partitions }) => ({
    kind: 'group',
    weight: 2,
    text:
      partitions.length === 0
        ? `sends group ${shown(groupId)} a complete list of its partitions`
        : `sends group ${shown(groupId)} a list without ${partitionList(partitions)}, which it is taking over`,
    label: 'lists its partitions',
  }),
  'client-took-withdrawn': ({ groupId, partitions }) => ({
    kind: 'group',
    weight: 2,
    text: `takes over ${partitionList(partitions)}, which group ${shown(groupId)} has withdrawn from it meanwhile`,
    label: 'takes what was withdrawn',
  }),
}

/** Rows of one transaction that its sentence names. */
const MAX_ROWS = 4

const rowValue = (value: string | null): string => (value === null ? 'no row' : shown(value))

const RESET_BECAUSE: Readonly<Record<Of<'client-position-reset'>['reason'], string>> = {
  initial: '',
  'out-of-range': ', because the leader has no such offset',
  truncation: ', because the log was truncated',
}

const PHASES: Readonly<Record<Of<'client-transaction'>['phase'], readonly [text: string, label: string]>> = {
  initialized: ['gets a producer id for the transactional id', 'gets a producer id'],
  takeover: ['waits for a producer id, until the coordinator has ended another transaction of', 'waits for its id'],
  begin: ['begins a transaction of', 'begins a transaction'],
  commit: ['has committed the transaction of', 'transaction committed'],
  abort: ['has aborted the transaction of', 'transaction aborted'],
  fenced: ['is fenced, because there is a newer producer of', 'is fenced'],
  'abortable-error': ['must abort the transaction of', 'must abort'],
  'fatal-error': ['cannot continue as', 'producer has failed'],
}

function transaction({ transactionalId, phase, error }: Of<'client-transaction'>): Described {
  const [text, short] = PHASES[phase]
  const isFailure = phase === 'fenced' || phase === 'abortable-error' || phase === 'fatal-error'
  return {
    kind: isFailure ? 'failed' : 'transaction',
    weight: isFailure || phase === 'takeover' ? 2 : phase === 'initialized' || phase === 'begin' ? 0 : 1,
    text: `${text} ${shown(transactionalId)}${error === undefined ? '' : `: ${shown(error)}`}`,
    label: short,
  }
}

const CHANGES: Readonly<Record<Of<'client-rebalance'>['change'], readonly [text: string, label: string]>> = {
  assigned: ['takes over', 'gets'],
  revoked: ['gives up', 'gives up'],
  lost: ['has lost', 'loses'],
}

function rebalance(event: Of<'client-rebalance'>, _names: Names): Described {
  const { groupId, generationId, change, partitions } = event
  const [text, short] = CHANGES[change]
  const list = partitionList(partitions) || 'no partition'
  const group = `group ${shown(groupId)}`
  // A consumer that is no member any more has no generation.
  const where =
    generationId < 0 ? `: it is no longer a member of ${group}` : ` in generation ${generationId} of ${group}`
  return {
    kind: 'group',
    weight: change === 'lost' ? 2 : 1,
    text: `${text} ${list}${where}`,
    label: label(`${short} ${list}`, `${short} ${count(partitions.length, 'partition')}`),
    about: [groupId, ...partitions.map(partitionNameOf)],
  }
}
