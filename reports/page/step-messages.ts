/**
 * Finds the client requests and responses that belong to the steps of a story. `weighMessages` finds only messages that
 * caused an event, and so misses those of a step such as "sends record 3".
 */
import type { Operation } from '../../src/history/operation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { produceRequestsOf } from '../trace/timeline/produce-requests.ts'
import type { StoryStep } from '../story/story.ts'
import { firstAtLeast } from './search-sorted.ts'

interface Run {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
}

const COMMIT = ['OffsetCommit', 'TxnOffsetCommit']
/** Maps an operation's `f` or an event's code to the Kafka APIs that implement it. */
const APIS: Readonly<Record<string, readonly string[]>> = {
  send: ['Produce'],
  poll: ['Fetch', 'ShareFetch'],
  commit: [...COMMIT, 'EndTxn'],
  txn: ['EndTxn'],
  output: ['Produce', 'EndTxn'],
  'service-sent': ['Produce'],
  'service-commits': COMMIT,
}
/** A producer may retry hundreds of times. */
const MAX_REQUESTS = 4

/** @returns indices of messages */
export function stepMessages(story: readonly StoryStep[], run: Run): number[] {
  const { cause, api, length } = run.timeline.messages
  // `api` is odd for a response, whose cause is its request.
  const isResponse = (message: number): boolean => api[message]! % 2 === 1
  const found = story.flatMap(step => messagesOf(step, run))
  const requests = new Set(found.map(message => (isResponse(message) ? cause[message]! : message)))
  requests.delete(-1)
  const all = [...requests]
  for (let message = 0; message < length; message++)
    if (isResponse(message) && requests.has(cause[message]!)) all.push(message)
  return all
}

function messagesOf({ operation, event, time, isOnChain }: StoryStep, { timeline, trace, history }: Run): number[] {
  if (time === null) return []
  const { host = '', code = '', message = -1 } = timeline.events[event ?? -1] ?? {}
  if (isOnChain && code === 'service-queried') return nextRequest(host, timeline.messages.apis, time, timeline)
  if (isOnChain && code === 'client-polled') return message < 0 ? [] : [message]
  // The operations of a suite have the user's names, which say nothing about Kafka's APIs.
  const done = isOnChain ? undefined : history[operation ?? -1]
  if (done?.node === undefined) return nextRequest(host, APIS[code], time, timeline)
  const { node, f, type, value } = done
  if (f !== 'send') return (type === 'invoke' ? nextRequest : lastResponse)(node, APIS[f], time, timeline)
  // A send is `[['send', partition, record]]`, and an acknowledged record is `[offset, id]`.
  const id: unknown = [Object(value)[0]?.[2]].flat().at(-1)
  const exact = typeof id === 'number' ? produceRequestsOf(id, node, timeline, trace) : []
  if (exact.length > 0) return [...exact.slice(0, MAX_REQUESTS - 1), exact.at(-1)!]
  return (type === 'invoke' ? nextRequest : lastResponse)(node, APIS[f], time, timeline)
}

function nextRequest(host: string, wanted: readonly string[] = [], time: number, timeline: Timeline): number[] {
  const { from, sentAt, api, apis, length } = timeline.messages
  if (wanted.length === 0) return []
  for (let message = firstAtLeast(sentAt, time); message < length; message++)
    if (timeline.hosts[from[message]!]?.name === host && wanted.includes(apis[api[message]! >> 1]!)) return [message]
  return []
}

function lastResponse(host: string, wanted: readonly string[] = [], time: number, timeline: Timeline): number[] {
  const { to, sentAt, arrivedAt, api, apis } = timeline.messages
  if (wanted.length === 0) return []
  for (let message = firstAtLeast(sentAt, time + 1) - 1; message >= 0; message--) {
    if (timeline.hosts[to[message]!]?.name !== host || arrivedAt[message]! < 0 || arrivedAt[message]! > time) continue
    if (wanted.includes(apis[api[message]! >> 1]!)) return [message]
  }
  return []
}
