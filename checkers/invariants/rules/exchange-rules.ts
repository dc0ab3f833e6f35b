/**
 * What holds for the requests of every API, also of one that is added later. Exceptions are listed with their reason.
 */
import { type Millis, US_PER_MS } from '../../../src/base/time.ts'
import { CONTROLLER_PORT } from '../../../src/config/cluster.ts'
import { shareSettings } from '../../../src/config/share.ts'
import type { Exchange } from '../../../src/simulator/api/exchange.ts'
import { ErrorCode, errorName, isRetriable } from '../../../src/kafka/protocol/errors.ts'
import { faultsView, timeSince } from './faults.ts'
import type { Rule } from './rule-monitor.ts'
import { type Api, type Asked, entry, type Setting } from './watch.ts'

/** Most requests are these. If one is refused or late, replication stops or a peer times out, which others notice. */
const FETCHES: readonly Api[] = ['Fetch', 'QuorumFetch']

/** The first error at any depth of a response that `isWanted` accepts. */
export function errorIn(part: object, isWanted: (errorCode: number) => boolean): number | undefined {
  const fields = part as { readonly errorCode?: number; readonly [name: string]: unknown }
  if (fields.errorCode !== undefined && isWanted(fields.errorCode)) return fields.errorCode
  for (const name in fields) {
    const list = fields[name]
    if (!Array.isArray(list) || typeof list[0] !== 'object') continue
    for (const inner of list as object[]) {
      const found = errorIn(inner, isWanted)
      if (found !== undefined) return found
    }
  }
  return undefined
}

/** How long a server may let a request wait. Infinity: it waits for clients or other servers, longer than a trial. */
function maxWaitMs({ server }: Setting, api: Api, exchange: Exchange): Millis {
  switch (api) {
    case 'Produce': {
      const { transactionalId, acks, timeoutMs } = (exchange as Asked<'Produce'>).request
      return transactionalId !== null ? Infinity : acks === -1 ? timeoutMs : 0
    }
    case 'DeleteRecords':
    case 'AddRaftVoter':
      return (exchange as Asked<'DeleteRecords' | 'AddRaftVoter'>).request.timeoutMs
    case 'Heartbeat':
    case 'LeaveGroup':
    case 'ConsumerGroupHeartbeat':
    case 'ShareGroupHeartbeat':
    case 'OffsetCommit':
    case 'OffsetFetch':
    case 'OffsetDelete':
      return server.offsetCommitTimeoutMs
    case 'InitializeShareGroupState':
    case 'ReadShareGroupState':
    case 'WriteShareGroupState':
      return shareSettings(server).shareCoordinatorWriteTimeoutMs
    case 'ApiVersions':
    case 'Metadata':
    case 'FindCoordinator':
    case 'ListOffsets':
    case 'OffsetForLeaderEpoch':
    case 'DescribeConfigs':
    case 'DescribeProducers':
    case 'DescribeLogDirs':
    case 'Vote':
    case 'BeginQuorumEpoch':
    case 'EndQuorumEpoch':
    case 'FetchSnapshot':
      return 0
    default:
      // A controller waits for its quorum, and resigns when that has been silent for one and a half fetch timeouts.
      return exchange.port === CONTROLLER_PORT ? 1.5 * server.quorumFetchTimeoutMs : Infinity
  }
}

const respondsInTime: Rule = {
  id: 'responds-in-time',
  says: 'A server lets a request wait only for what it needs, and no longer than the timeout for that',
  watch(watch, broke) {
    const faults = watch.view(faultsView)
    const open = new Map<Exchange, Api>()
    const check = (exchange: Exchange, api: Api): void => {
      const { server, readAt } = exchange
      const limitMs = Math.max(0, maxWaitMs(watch.setting, api, exchange))
      if (faults.isOverdue(server, readAt, limitMs))
        broke(server, `lets ${api} wait for ${timeSince(watch, readAt)}, although a response is due in ${limitMs} ms`)
    }
    watch.each('read', (exchange, api) => open.set(exchange, api), FETCHES)
    watch.each('completed', (exchange, api) => open.delete(exchange) && check(exchange, api), FETCHES)
    watch.on('process-stopped', (_event, node) => {
      for (const exchange of open.keys()) if (exchange.server === node) open.delete(exchange)
    })
    watch.settled(() => open.forEach((api, exchange) => check(exchange, api)))
  },
}

/** Kafka also says INVALID_REQUEST when these meet another state than their sender knew. */
const MAY_BE_OUTDATED: readonly Api[] = [
  // A follower that has voted for itself restarts as a candidate of an epoch of which it has records.
  'Vote',
  'AlterPartition',
  'AddRaftVoter',
  'UpdateRaftVoter',
  'ShareFetch',
  'ShareAcknowledge',
  'ReadShareGroupState',
  'WriteShareGroupState',
  'ReadShareGroupStateSummary',
]

const isInvalid = (errorCode: number): boolean => errorCode === ErrorCode.INVALID_REQUEST

const acceptsWellFormed: Rule = {
  id: 'accepts-well-formed',
  says: 'No server takes a request of another server or of a reference client for malformed',
  watch(watch, broke) {
    watch.each(
      'responded',
      ({ server, response }, api) => {
        if (errorIn(response!, isInvalid) !== undefined)
          broke(server, `responds INVALID_REQUEST to ${api}, although a server or reference client sent it`)
      },
      // The producer opens connections with an empty ApiVersions request.
      [...FETCHES, ...MAY_BE_OUTDATED, 'ApiVersions'],
    )
  },
}

/** The jitter of a backoff takes up to a fifth off. */
const LEAST_JITTER = 0.8
/** A call that begins anew, as after a seek, does not wait for the backoff of the one before. */
const MAX_HASTY = 4

/** Kafka's consumers repeat these with the next poll, which cuts a backoff short, or when the application asks. */
const OF_POLLS: readonly Api[] = ['ShareFetch', 'OffsetCommit']

const backsOff: Rule = {
  id: 'backs-off',
  says: 'A client waits for retry.backoff.ms before it repeats a request that a broker has refused',
  watch(watch, broke) {
    const clients = watch.perProcess(() => new Map<string, { last: Exchange; hasty: number }>())
    watch.each(
      'delivered',
      (exchange, api) => {
        const { client, server, sentAt, request } = exchange
        // The producer and the consumer of one process may send equal requests, each with its own backoff.
        const known = entry(clients(client), `${exchange.clientId} ${api}`, () => ({ last: exchange, hasty: 0 }))
        const { last } = known
        known.last = exchange
        const isSoon =
          last.server === server &&
          sentAt >= last.deliveredAt &&
          sentAt - last.sentAt < LEAST_JITTER * watch.setting.retryBackoffMs(client) * US_PER_MS
        const errorCode = isSoon ? errorIn(last.response!, isRetriable) : undefined
        const isHasty = errorCode !== undefined && JSON.stringify(request) === JSON.stringify(last.request)
        known.hasty = isHasty ? known.hasty + 1 : 0
        if (isHasty && known.hasty > MAX_HASTY && watch.setting.hasSteadyClock(client))
          broke(
            client,
            `repeats ${api} ${known.hasty} times at once after ${errorName(errorCode)}, although ` +
              `retry.backoff.ms is ${watch.setting.retryBackoffMs(client)}`,
          )
      },
      [...FETCHES, ...OF_POLLS, 'BrokerHeartbeat'],
    )
  },
}

export const EXCHANGE_RULES: readonly Rule[] = [respondsInTime, acceptsWellFormed, backsOff]
