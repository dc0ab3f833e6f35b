/** What users' services do that run unmodified. */
import { accessOf, type SqlAccess } from '../../../src/base/sql/classify.ts'
import { messageOf } from '../../../src/base/text/log-message.ts'
import type { ServiceObservation } from '../../../src/simulator/api/observations/service.ts'
import { commitLabel } from './groups.ts'
import {
  count,
  label,
  offsets as offsetsText,
  partitionNameOf,
  shown,
  shownWithin,
  unlisted,
  type WordsFor,
} from './phrases.ts'

/** Records of one request that its sentence shows. */
const MAX_RECORDS = 3
const LONGEST_LINE = 160

/** The message in a line of a service's log, without the stack that follows an error. */
export const loggedMessage = (line: string): string => shownWithin(messageOf(line.split('\n', 1)[0]!), LONGEST_LINE)

/** The trace shows that the stack of an error was read, and code may do that to log an error that it never throws. */
export const errorVerb = (hasLeftCode: boolean): string => (hasLeftCode ? 'throws' : 'has the error')

export const SERVICE_WORDS: WordsFor<ServiceObservation> = {
  'service-wrote': ({ line }) => {
    const text = loggedMessage(line)
    return { kind: 'note', weight: 1, text: `logs: ${text}`, label: label(text, 'log') }
  },
  'service-used-file': ({ use, path, detail }) => ({
    kind: 'call',
    weight: 0,
    text: `${use} the file ${shown(path)}${detail && (use === 'renames' ? ' to ' : ': ')}${shownWithin(detail.replace(/\s+/g, ' '), LONGEST_LINE)}`,
    label: `${use} a file`,
    about: [],
  }),
  'service-threw': ({ error, caughtBy }) => ({
    kind: 'note',
    weight: 1,
    text: `${errorVerb(caughtBy !== undefined)} ${shownWithin(error, LONGEST_LINE)}`,
    label: label(error, 'error'),
  }),
  'service-got-records': ({ partition, lastOffset }) => unlisted(() => `has ${partition} up to offset ${lastOffset}`),
  'service-names-client': ({ name, version }) => ({
    kind: 'note',
    weight: 1,
    text: `uses the client ${shown(name)} ${shown(version)}`,
    label: 'client',
    about: [],
  }),
  'service-begins-at-end': ({ partition, offset }) => ({
    kind: 'note',
    weight: 1,
    text: `begins at the end of ${partition}, offset ${offset}, without asking for the committed offset`,
    label: 'begins at the end',
    about: [],
  }),
  'service-controls-fetch': event => {
    const { call, topic, partitions } = event
    const target = shown(partitions?.map(partition => partitionNameOf({ topic, partition })).join(', ') ?? topic)
    const text = event.call === 'seek' ? `seeks to offset ${event.offset} of ${target}` : `${call}s ${target}`
    return { kind: 'call', weight: 1, text, label: `${call}s`, about: [] }
  },
  'service-stores-offset': ({ by, offset, source, ...place }) => {
    const stored = `offset ${offset} of ${partitionNameOf(place)} for the next commit`
    const text =
      by === 'poll'
        ? `polls the record at offset ${offset - 1}, whereupon librdkafka stores ${stored}`
        : `stores ${stored}${source === null ? ' automatically' : ''}`
    return { kind: 'call', weight: 0, text, label: label(`stores ${offset}`), about: [] }
  },
  'service-commits-stored': ({ groupId }) => ({
    kind: 'call',
    weight: 0,
    text: `asks its client to commit the stored offsets of group ${shown(groupId)}`,
    label: 'commits stored',
    about: [],
  }),
  'service-delivery-failed': ({ record, error, isReported, ...place }) => {
    const target = place.partition < 0 ? place.topic : partitionNameOf(place)
    const failure = `the delivery of \`${shownWithin(record, LONGEST_LINE)}\` to ${shown(target)} has failed (${error})`
    return {
      kind: 'failed',
      weight: 2,
      text: isReported ? `is told that ${failure}` : `has asked for no reports, and is not told that ${failure}`,
      label: 'delivery fails',
      about: [target],
    }
  },
  'service-disconnects': ({ groupId }) => ({
    kind: 'call',
    weight: 1,
    text: `disconnects its consumer of group ${shown(groupId)}`,
    label: 'disconnects',
    about: [],
  }),
  'service-joins': ({ groupId, sessionTimeoutMs }) => ({
    kind: 'call',
    weight: 1,
    text: `asks to join group ${shown(groupId)}, with a session of ${sessionTimeoutMs} ms`,
    label: 'joins',
    about: [],
  }),
  'record-decoded': ({ text }) => unlisted(() => `has a record with ${shown(text)}`),
  'service-sent': ({ batches }) => {
    const places = batches.map(partitionNameOf)
    const records = batches.flatMap(batch => batch.records)
    const texts = records.slice(0, MAX_RECORDS).map(shown)
    const named = records.length <= MAX_RECORDS ? texts.join(', ') : `${texts.join(', ')}, ...`
    return {
      kind: 'call',
      weight: 1,
      text: `sends ${count(records.length, 'record')} to ${places.join(', ')}: ${named}`,
      label: label(`sends to ${places.join(', ')}`, 'sends records'),
      about: places,
    }
  },
  'service-stored': event => ({
    kind: 'call',
    weight: 0,
    text:
      `learns that its records are stored at ${offsetsText(event.firstOffset, event.lastOffset)} of ` +
      `${partitionNameOf(event)}`,
    label: 'send is confirmed',
  }),
  'service-called': ({ method, url, body, status = 200, isRefused }) => ({
    kind: 'call',
    weight: 1,
    text:
      `calls ${method} ${shownWithin(url, LONGEST_LINE)}${body === '' ? '' : ` with ${shown(body)}`}` +
      refusalOf(status, isRefused),
    label: label(`${method} ${url}`, `${method} ${url.replace(/^\w+:\/\/[^/]*|\?.*/gs, '') || '/'}`),
    about: [],
  }),
  'service-awaits-call': ({ method, url }) => ({
    kind: 'call',
    weight: 0,
    text: `waits for the response to ${method} ${shownWithin(url, LONGEST_LINE)}`,
    label: 'waits for a response',
    about: [],
  }),
  'service-requested': ({ id, method, path, body }) => ({
    kind: 'call',
    weight: 1,
    text:
      `gets request ${id}: ${method} ` +
      `${shownWithin(path, LONGEST_LINE)}${body === '' ? '' : ` with ${shown(body)}`}`,
    label: label(`gets ${method} ${path}`, 'gets a request'),
    about: [],
  }),
  'service-responded': ({ id, status }) => ({
    kind: 'call',
    weight: 1,
    text: `responds to request ${id} with ${status}`,
    label: `responds ${status}`,
    about: [],
  }),
  'service-queried': ({ sql, place, access }) => ({
    kind: 'database',
    weight: (place === undefined ? (access ?? accessOf(sql)).writes.length > 0 : place !== null) ? 1 : 0,
    text: `asks its database: ${shownWithin(sql, LONGEST_LINE)}`,
    label: place === undefined ? sqlLabel(access ?? accessOf(sql)) : commandLabel(sql),
    about: [],
  }),
  'service-query-ended': ({ result, error }) => ({
    kind: error === null ? 'database' : 'failed',
    weight: error === null ? 0 : 1,
    text: `gets ${error === null ? '' : 'the error '}${shownWithin(error ?? result, LONGEST_LINE)} from its database`,
    label: error === null ? 'database responds' : 'database error',
    about: [],
  }),
  'service-commits': ({ groupId, offsets, transactionalId }) => ({
    kind: 'call',
    weight: 0,
    text:
      `asks to commit ` +
      `${offsets.map(one => `offset ${one.offset} of ${partitionNameOf(one)}`).join(', ') || 'nothing'} for ` +
      `group ${shown(groupId)}${transactionalId === null ? '' : ' in its transaction'}`,
    label: offsets.length === 1 ? label(`asks to commit ${offsets[0]!.offset}`) : commitLabel(offsets),
    about: [groupId, ...offsets.map(partitionNameOf)],
  }),
  'service-records-dropped': ({ software, topic, records }) => ({
    kind: 'failed',
    weight: 2,
    text:
      `is told that its send to ${shown(topic)} succeeded, ` +
      `but ${shown(software)} left out ${count(records, 'record')}`,
    label: 'records dropped',
    about: [topic],
  }),
  'service-retries-send': ({ software }) => ({
    kind: 'retry',
    weight: 1,
    text: `waits while ${shown(software)} retries its send`,
    label: 'send is retried',
    about: [],
  }),
  'service-send-threw': ({ error }) => ({
    kind: 'retry',
    weight: 0,
    text: `gets an exception from its send: ${shownWithin(error, LONGEST_LINE)}`,
    label: 'send throws',
    about: [],
  }),
  'service-records-resent': ({ software, topic }) => ({
    kind: 'retry',
    weight: 2,
    text: `gets a second acknowledgement for records that ${shown(software)} sent twice to ${shown(topic)} in one send`,
    label: 'records sent twice',
    about: [topic],
  }),
  'service-refused': ({ request, error }) => ({
    kind: 'retry',
    weight: 1,
    text: `gets ${error} for its request to ${shown(request)}`,
    label: label(error, 'an error'),
    about: [],
  }),
}

/** `INSERT invoices` */
export const sqlLabel = ({ verb, writes, reads }: SqlAccess): string =>
  label(shown(`${verb} ${writes[0] ?? reads[0] ?? ''}`.trim()) || 'SQL')

/** A command of Redis or MongoDB begins with its name and its key or collection. */
const commandLabel = (command: string): string => label(shown(command.split(' ', 2).join(' ')))

/** The end of the sentence about a call; empty: the host has accepted it. */
function refusalOf(status: number | null, isRefused = false): string {
  if (status === null) return ', but it does not arrive'
  if (isRefused) return `, but gets a failure response with the status ${status}`
  return status < 300 ? '' : `, but gets the status ${status}`
}
