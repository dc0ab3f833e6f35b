/** Triggers in words: `0.19 s after the second ISR change of accounts-1`. */
import { type DependencyOperation, OPERATIONS } from '../simulator/api/injected-errors.ts'
import { apiName } from '../kafka/protocol/api-keys.ts'
import type { Occurrence, Trigger, TriggerEvent } from './trigger.ts'
import { duration, ordinal } from '../base/text/words.ts'

interface EventWords {
  /** Follows an ordinal: `the second ...`. */
  readonly event: string
  /** What the reporting node did, after `which had just`. */
  readonly deed: string
}

interface Details extends TriggerEvent {
  /** ` of accounts-1`; empty where the trigger names no partition. */
  readonly of: string
}

const words = (event: string, deed: string): EventWords => ({ event, deed })
const at = (path: string | undefined): string => (path === undefined ? '' : ` at ${path}`)
const withArticle = (noun: string): string => `${/^[AEIOU]/i.test(noun) ? 'an' : 'a'} ${noun}`

const MARKS: Readonly<Record<string, EventWords>> = {
  'member-begins-work': words('start of the work on polled records', 'begun to work on polled records'),
  'group-session-expired': words('expiry of a session in a group', 'removed a silent member'),
  'consumer-group-session-expired': words('expiry of a session in a group', 'removed a silent member'),
  'poll-commits-and-returns-records': words('poll with records and a commit', 'committed in a poll with records'),
}

const EVENTS: { readonly [K in TriggerEvent['kind']]?: (details: Details) => EventWords } = {
  'leader-elected': ({ of }) => words(`leader election${of}`, `elected a leader${of}`),
  'became-leader': ({ of }) => words(`new leader${of}`, `become the leader${of}`),
  'became-follower': ({ of }) => words(`new follower${of}`, `become a follower${of}`),
  'isr-proposed': ({ of, change = 'change' }) =>
    words(`proposal to ${change} the ISR${of}`, `proposed to ${change} the ISR${of}`),
  'isr-committed': ({ of }) => words(`ISR change${of}`, `changed the ISR${of}`),
  'log-append': ({ of, asLeader }) =>
    words(
      asLeader === false ? `write copied by a follower${of}` : `write to the leader${of}`,
      `appended to its log${of}`,
    ),
  'high-watermark': ({ of, asLeader }) =>
    words(
      `advance of the high watermark${of}${asLeader === false ? ' on a follower' : ''}`,
      `advanced the high watermark${of}`,
    ),
  'log-truncate': ({ of }) => words(`truncation of a log${of}`, `truncated its log${of}`),
  'log-cleaned': ({ of }) => words(`compaction of a log${of}`, `compacted its log${of}`),
  'transaction-opened': ({ of }) =>
    words(`transaction with records${of}`, `written the first record of a transaction${of}`),
  'marker-written': ({ of }) => words(`transaction marker${of}`, `written a transaction marker${of}`),
  'log-start': ({ of }) => words(`move of the log start${of}`, `moved the log start${of}`),
  'producer-expired': ({ of }) => words(`expiry of a producer${of}`, `let a producer${of} expire`),
  'offset-committed': () => words('offset commit at a coordinator', 'confirmed an offset commit'),
  'offsets-removed': () => words('removal of committed offsets', 'removed committed offsets'),
  'coordinator-loaded': ({ of }) => words(`loading of the coordinator state${of}`, `loaded the coordinator state${of}`),
  'broker-registered': () => words('registration of a broker', 'registered a broker'),
  'broker-fenced': () => words('fencing of a broker', 'fenced a broker'),
  'broker-unfenced': () => words('unfencing of a broker', 'unfenced a broker'),
  'log-dirs-offline': () => words('failure of a log directory', 'learnt that a log directory had failed'),
  'controller-active': () => words('new active controller', 'become the active controller'),
  'raft-role': ({ role = 'member' }) =>
    words(`new ${role} of the metadata quorum`, `become ${role} of the metadata quorum`),
  'raft-append': ({ asLeader }) =>
    words(`write to the metadata log${asLeader === false ? ' of a follower' : ''}`, 'appended to its metadata log'),
  'raft-high-watermark': () => words('commit in the metadata log', 'committed in the metadata log'),
  'raft-snapshot': () => words('snapshot of the metadata', 'taken a snapshot of the metadata'),
  'zk-role': ({ role = 'leading' }) =>
    role === 'looking'
      ? words('start of an election in the ensemble', 'begun to look for a leader')
      : words(`ZooKeeper server that begins ${role}`, `begun ${role}`),
  'zk-sync': ({ mode }) => {
    const by = mode === undefined ? '' : ` by ${mode}`
    return words(`synchronization of a ZooKeeper follower${by}`, `begun to synchronize a follower${by}`)
  },
  'zk-new-leader-acked': () => words('acknowledgement of NEWLEADER', 'acknowledged NEWLEADER'),
  'zk-proposed': ({ path, operation = 'write' }) =>
    words(`proposed ${operation} in ZooKeeper${at(path)}`, `proposed a ${operation}${at(path)}`),
  'zk-logged': () => words('flush of a ZooKeeper log', 'flushed its log'),
  'zk-committed': ({ path }) => words(`write to ZooKeeper${at(path)}`, `committed a write${at(path)}`),
  'zk-session-expired': () => words('expiry of a ZooKeeper session', 'let a session expire'),
  'zk-session-state': ({ state = 'changed' }) =>
    words(`ZooKeeper session that is ${state}`, `seen its session ${state}`),
  'zk-watch-fired': ({ path }) => words(`notification of a watch${at(path)}`, `been notified of a change${at(path)}`),
  'zk-write-repeated': ({ path }) => words(`repeated write to ZooKeeper${at(path)}`, `repeated a write${at(path)}`),
  'broker-bounced': () => words('bounce of a broker', 'seen that a broker has bounced'),
  'request-sent': ({ apiKey, orApiKey, host }) => {
    const other = orApiKey === undefined ? '' : ` or ${apiName(orApiKey)}`
    const request = apiKey === undefined ? 'request' : `${apiName(apiKey)}${other} request`
    return words(`${request}${host === undefined ? '' : ` of ${host}`}`, `sent ${withArticle(request)}`)
  },
  'message-held': () => words('message that is held up', 'sent a message that is held up'),
  'client-retry': () => words('retry by a client', 'sent a batch again'),
  'client-transaction': ({ phase }) => clientTransaction(phase),
  'client-rebalance': ({ change = 'changed' }) =>
    words(`rebalance with partitions ${change}`, `had partitions ${change}`),
  'client-committed': () => words('offset commit of a consumer', 'committed offsets'),
  'service-fetched': () => words('fetch that brings a service records', 'fetched records'),
  'service-got-records': () => words('fetch that brings a service records', 'fetched records'),
  'database-commit': ({ phase }) => databaseCommit(phase),
  'service-requested': () => words('HTTP request to a service', 'got an HTTP request'),
  'service-responded': ({ phase }) =>
    phase === 'accepted'
      ? words('HTTP request that a service accepts', 'accepted an HTTP request')
      : words('HTTP response of a service', 'responded to an HTTP request'),
  'dependency-used': ({ name }) =>
    words(
      `${OPERATIONS[name as DependencyOperation] ?? 'use of a dependency'} for a record`,
      'come to work on a record',
    ),
  'injection-point': ({ name = '' }) => injectionPoint(name),
  'transaction-state': ({ state }) => words(`transaction in state ${state}`, `moved a transaction to state ${state}`),
  'transaction-decided': () => words('decision of a transaction', 'decided a transaction'),
  'group-state': () => words('change of a consumer group', 'changed the state of a consumer group'),
  'thread-stalled': () => words('stall of a thread', 'had a thread stalled'),
  'point-reached': ({ point }) => words(`visit of the pause point ${point}`, `reached the pause point ${point}`),
  'new-mark': () => words('coverage mark that is new in the trial', 'reached a new coverage mark'),
  'broker-started': () => words('start of a broker', 'started'),
  'process-started': ({ host = 'a process' }) => words(`start of ${host}`, 'started'),
  'log-loaded': ({ of }) => words(`loading of a log${of}`, `loaded its log${of}`),
  'share-records': ({ of, change = 'changed' }) =>
    words(`change to records ${change} in a share-partition${of}`, `had records ${change}${of}`),
  mark: ({ name = 'mark' }) => MARKS[name] ?? words(`event ${name}`, `reached the mark ${name}`),
  fault: () => words('start or end of a fault', 'been hit by a fault'),
  exposed: () => words('electable replica without all committed records', 'lacked committed records'),
}

function clientTransaction(phase: string | undefined): EventWords {
  switch (phase) {
    case 'begin':
      return words('start of a transaction', 'begun a transaction')
    case 'commit':
      return words('commit of a transaction', 'committed a transaction')
    case 'abort':
      return words('abort of a transaction', 'aborted a transaction')
    case 'takeover':
      return words('takeover of a transactional id', 'taken over a transactional id')
    default:
      return words(`transaction event (${phase})`, `reported a transaction event (${phase})`)
  }
}

function injectionPoint(name: string): EventWords {
  const request = `\`${name.slice(name.indexOf(' ') + 1)}\``
  return name.startsWith('before')
    ? words(`${request} request`, `sent ${request}`)
    : words(`response to ${request}`, `been sent the response to ${request}`)
}

function wordsOf(on: TriggerEvent): EventWords {
  const of = on.topic === undefined ? '' : ` of ${on.topic}${on.partition === undefined ? '' : `-${on.partition}`}`
  return EVENTS[on.kind]?.({ ...on, of }) ?? words(`event ${on.kind}${of}`, `reported ${on.kind}${of}`)
}

/** The request or response at an injection point. */
export const describeMessage = (point: string): string => `the ${injectionPoint(point).event}`

/** `become the leader of accounts-1`: follows `which had just`. */
export function deedOf({ on }: Occurrence): string {
  return wordsOf(on).deed
}

/** `0.19 s after the second ISR change of accounts-1`. */
export function describeOccurrence({ on, nth, after, since, onOthers }: Omit<Occurrence, 'within'>): string {
  // With `since`, the first `fault` event that counts is the start of the earlier fault itself.
  const isNext = on.kind === 'fault' && nth === 1 && since !== undefined
  const ofInput = on.input === undefined ? '' : ` for ${on.input}`
  const event = isNext ? 'start of the earlier fault' : `${ordinal(nth)} ${wordsOf(on).event}${ofInput}`
  return `${after === 0 ? '' : `${duration(after)} after `}the ${event}${onOthers ? ' of another client' : ''}`
}

/** The event that ends a fault. */
export function describeEnd({ since, ...until }: Occurrence): string {
  return `${describeOccurrence(until)}${since === undefined ? '' : ' from a later fault on'}`
}

/** The trigger as planned, before it has happened. */
export function describeTrigger(when: Trigger): string {
  if ('at' in when) return `${duration(when.at)} into the fault phase`
  const event = describeOccurrence(when)
  const following = ` ${when.onOthers === true ? 'during' : 'after'} the earlier fault`
  const earlier = when.onStruck === true ? ' on the host hit by the earlier fault' : following
  const since = when.since === undefined || event.endsWith('earlier fault') ? '' : earlier
  const within = when.within === undefined ? '' : ` (or after ${duration(when.within)} without it)`
  return `${when.after === 0 ? 'at ' : ''}${event}${since}${within}`
}

/** `after waiting 1.46 s in vain for an ISR change of accounts-1`. */
export function describeTimeout({ on, within = 0 }: Occurrence): string {
  return `after waiting ${duration(within)} in vain for ${withArticle(wordsOf(on).event)}`
}

function databaseCommit(phase: string | undefined) {
  if (phase === 'written') return words('open transaction of SQLite', 'written to SQLite, and not yet committed')
  if (phase === 'leased') return words('write of a key that expires soon', 'written a key that expires soon')
  if (phase === 'committed') return words('commit to SQLite', 'committed to SQLite')
  return phase === 'begun'
    ? words('commit that the database begins', 'begun to commit a transaction')
    : words('commit of the database', 'committed a transaction, and not yet responded')
}
