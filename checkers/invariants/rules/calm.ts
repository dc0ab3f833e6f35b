/**
 * Nothing is disturbed before the plan disturbs it. The other rules of causes accept a silence as the cause of a
 * timeout; this one says that nobody falls silent, and nothing fails, without a fault.
 *
 * A trial is calm from the start of its clients until the first fault, the first delayed or lost message, or the first
 * request that changes the cluster. Plans whose timeouts are close to their latencies are never calm.
 */
import { US_PER_MS } from '../../../src/base/time.ts'
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import { errorIn } from './exchange-rules.ts'
import { faultsView } from './faults.ts'
import { quorumView } from './quorum-view.ts'
import type { Rule } from './rule-monitor.ts'
import type { Setting, Watch } from './watch.ts'

const CHANGES = [
  'DeleteTopics',
  'CreatePartitions',
  'DeleteRecords',
  'AlterPartitionReassignments',
  'AlterReplicaLogDirs',
  'ElectLeaders',
  'AlterConfigs',
  'IncrementalAlterConfigs',
  'AlterClientQuotas',
  'UpdateFeatures',
  'UnregisterBroker',
  'AddRaftVoter',
  'RemoveRaftVoter',
] as const

/** A heartbeat or a fetch takes fewer messages, fsyncs and preemptions than this. */
const MAX_STEPS = 8
/** Buggify sites with which a follower may fall behind. */
const SLOW_REPLICATION = ['small-limits', 'slow-publisher', 'short-fetch']

/** The least time by which a periodic request of a server may be late without a timeout. */
function slackUs({ server }: Setting): number {
  const slacksMs = [
    server.brokerSessionTimeoutMs - server.brokerHeartbeatIntervalMs,
    Math.min(server.quorumFetchTimeoutMs, server.quorumRequestTimeoutMs) - server.quorumFetchMaxWaitMs,
    server.replicaSocketTimeoutMs - server.replicaFetchWaitMaxMs,
    server.socketConnectionSetupTimeoutMs,
  ]
  return Math.min(...slacksMs) * US_PER_MS
}

function calmness(watch: Watch): (needsUs?: number) => boolean {
  const { setting } = watch
  const faults = watch.view(faultsView)
  // A limit on new connections delays servers, too.
  let isOver = setting.server.maxConnectionCreationRate !== undefined
  let seen = 0
  let preemptionUs = 0
  for (const api of CHANGES) watch.sent(api, () => (isOver = true))
  return (slack = Infinity) => {
    if (isOver || faults.hasAny || !setting.isUnderWay()) return false
    const choices = setting.choices()
    for (; seen < choices.length; seen++) {
      const { key, value } = choices[seen]!
      if (key.startsWith('interleave:')) preemptionUs = Math.max(preemptionUs, value)
      else isOver = true
    }
    return !isOver && MAX_STEPS * (setting.maxStepUs + preemptionUs) < Math.min(slack, slackUs(setting))
  }
}

/** Errors that no race between healthy nodes explains. */
const NEEDS_CAUSE: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.STALE_BROKER_EPOCH,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.TRANSACTION_COORDINATOR_FENCED,
])
const needsCause = (errorCode: number): boolean => NEEDS_CAUSE.has(errorCode)

export const calm: Rule = {
  id: 'calm',
  says:
    'Before the first fault there is no election, fencing, smaller ISR, truncation, or error that needs ' +
    'one of them',
  watch(watch, broke) {
    const isCalm = calmness(watch)
    const quorum = watch.view(quorumView)
    const { server, buggify } = watch.setting
    // What follows a disturbance has a cause, also if that was at the start of the cluster.
    let isSettled = true
    const unsettle = (): void => void (isSettled = false)
    const disturbed = (node: string, what: string, slack?: number): void => {
      if (isSettled && isCalm(slack)) broke(node, `${what} without a fault`)
      unsettle()
    }
    watch.on('raft-role', ({ role, epoch }, node) => {
      const hasLeft = role === 'prospective' && quorum.of(node).previous?.role === 'follower'
      if (watch.setting.isUnderWay() && (hasLeft || role === 'resigned'))
        disturbed(node, `becomes ${role} in epoch ${epoch} of the quorum`)
    })
    watch.on('broker-fenced', ({ brokerId }, node) => disturbed(node, `fences broker ${brokerId}`))
    // A follower of a new partition begins when it has the metadata, and backs off while the leader has not.
    const lagUs =
      (server.replicaLagTimeMaxMs - 2 * server.replicaFetchWaitMaxMs - server.replicaFetchBackoffMs) * US_PER_MS
    const fetchesLittle =
      server.replicaFetchMinBytes > 1 ||
      server.replicaFetchMaxBytes < 10_000 ||
      SLOW_REPLICATION.some(site => buggify.includes(site))
    watch.on('isr-proposed', ({ topic, partition, change }, node) => {
      if (change === 'shrink' && fetchesLittle) unsettle()
      else if (change === 'shrink') disturbed(node, `shrinks the ISR of ${topic}-${partition}`, lagUs)
    })
    watch.on('leader-elected', ({ reason, topic, partition }, node) => {
      if (reason === 'preferred') unsettle()
      else if (reason !== 'kept') disturbed(node, `changes the leader of ${topic}-${partition}`)
    })
    watch.on('log-truncate', ({ topic, partition, endOffset, previousEnd }, node) => {
      if (endOffset < previousEnd) disturbed(node, `truncates ${topic}-${partition}`)
    })
    watch.on('client-truncation-detected', ({ topic, partition }, node) =>
      disturbed(node, `finds ${topic}-${partition} truncated`),
    )
    watch.on('process-stopped', ({ how, reason }, node) => {
      if (how === 'halt' && watch.cluster.idOf(node) !== undefined) disturbed(node, `halts (${reason})`)
    })
    const faults = watch.view(faultsView)
    for (const api of WATCHED)
      watch.responded(api, ({ server: node, response }) => {
        const errorCode = faults.hasAny ? undefined : errorIn(response, needsCause)
        if (errorCode !== undefined && watch.setting.isUnderWay())
          disturbed(node, `responds ${errorName(errorCode)} to ${api}`)
      })
  },
}

const WATCHED = [
  'Produce',
  'Fetch',
  'ListOffsets',
  'OffsetForLeaderEpoch',
  'BrokerHeartbeat',
  'AlterPartition',
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'OffsetCommit',
  'WriteTxnMarkers',
  'ShareFetch',
  'ShareAcknowledge',
  'WriteShareGroupState',
] as const
