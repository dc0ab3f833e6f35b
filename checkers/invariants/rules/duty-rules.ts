/**
 * What a setting asks for is done. A cleaner that never runs or a rack that is ignored harms no record within a trial,
 * so that only these rules miss the work. They look at the plain cases, in which it is certainly due.
 */
import type { Micros, Millis } from '../../../src/base/time.ts'
import { isCompacted, resolveTopicConfig, type TopicConfig } from '../../../src/config/topic.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'
import { controllerView } from './controller-view.ts'
import { faultsView, timeSince } from './faults.ts'
import type { Broke, Rule } from './rule-monitor.ts'
import { entry, type Watch } from './watch.ts'

/** Work on the first segment of a log, which is due once `bytesBehind` are committed in later segments. */
interface LogDuty {
  readonly appliesTo: (config: TopicConfig) => boolean
  readonly bytesBehind: (config: TopicConfig) => number
  /** The work ends at the last stable offset, which a transaction may hold in the first segment for any time. */
  readonly waitsForTransactions: boolean
  readonly withinMs: Millis
  readonly doneBy: 'log-cleaned' | 'log-start'
  readonly missing: string
}

/** A log that its process has written from offset 0. */
interface YoungLog {
  readonly replica: Replica
  readonly config: TopicConfig
  bytes: number
  appendedAt: Micros
  /** The bytes that are certainly not in the first segment; -1: that may still be active. */
  behind: number
  dueAtOffset: number
  dueSince: Micros
}

function watchLogs(watch: Watch, broke: Broke, duty: LogDuty): void {
  const { server, topics } = watch.setting
  const configs = new Map<string, TopicConfig>()
  for (const topic of topics) {
    const config = resolveTopicConfig(server, new Map(Object.entries(topic.configs)))
    if (duty.appliesTo(config)) configs.set(topic.name, config)
  }
  if (configs.size === 0) return
  const faults = watch.view(faultsView)
  const logs = watch.perProcess(() => new Map<string, YoungLog>())
  const keyOf = ({ topicId, partition }: Replica): string => `${topicId} ${partition}`
  for (const api of ['AlterConfigs', 'IncrementalAlterConfigs', 'AlterReplicaLogDirs', 'DeleteTopics'] as const)
    watch.sent(api, () => configs.clear())
  // The cleaner works on one log at a time, so any of them shows that it runs.
  watch.on(duty.doneBy, (event, node) =>
    duty.doneBy === 'log-cleaned' ? logs(node).clear() : logs(node).delete(keyOf(event)),
  )
  for (const kind of ['log-start', 'log-truncate', 'log-deleted', 'replica-offline'] as const)
    watch.on(kind, (event, node) => logs(node).delete(keyOf(event)))
  watch.on('log-append', (replica, node) => {
    const { batch } = replica
    const config = configs.get(replica.topic)
    if (config !== undefined && batch.baseOffset === 0) {
      const empty = { bytes: 0, appendedAt: -1, behind: -1, dueAtOffset: Infinity, dueSince: Infinity }
      logs(node).set(keyOf(replica), { replica, config, ...empty })
    }
    const log = config && logs(node).get(keyOf(replica))
    if (log === undefined) return
    // A follower appends all batches of a response to one segment.
    if (log.behind < 0 && log.bytes >= log.config.segmentBytes && log.appendedAt < watch.now) log.behind = 0
    if (log.behind >= 0) log.behind += batch.sizeInBytes
    else if (duty.waitsForTransactions && batch.isTransactional === true) logs(node).delete(keyOf(replica))
    if (log.behind > duty.bytesBehind(log.config)) log.dueAtOffset = Math.min(log.dueAtOffset, batch.lastOffset + 1)
    log.bytes += batch.sizeInBytes
    log.appendedAt = watch.now
  })
  watch.on('high-watermark', (event, node) => {
    const log = configs.has(event.topic) ? logs(node).get(keyOf(event)) : undefined
    if (log === undefined) return
    log.dueSince = event.offset < log.dueAtOffset ? Infinity : Math.min(log.dueSince, watch.now)
    if (faults.mayHaveHarmedFilesOf(node) || !faults.isOverdue(node, log.dueSince, duty.withinMs)) return
    const { topic, partition } = log.replica
    broke(
      node,
      `has not ${duty.missing} ${topic}-${partition} for ${timeSince(watch, log.dueSince)}, although that ` +
        `was due within ${duty.withinMs} ms`,
      {
        topic,
        partition,
      },
    )
  })
}

/** The cleaner reads fewer segments than this before it replaces the first. */
const MAX_READS = 50

const cleansLogs: Rule = {
  id: 'cleans-logs',
  says: 'The log cleaner begins within log.cleaner.backoff.ms when a compacted log has its first committed segment',
  watch(watch, broke) {
    const { logCleanerBackoffMs, logCleanerReadMs } = watch.setting.server
    watchLogs(watch, broke, {
      appliesTo: config => isCompacted(config) && config.minCompactionLagMs === 0 && config.minCleanableDirtyRatio < 1,
      bytesBehind: () => 0,
      waitsForTransactions: true,
      withinMs: logCleanerBackoffMs + MAX_READS * logCleanerReadMs,
      doneBy: 'log-cleaned',
      missing: 'cleaned',
    })
  },
}

const appliesRetention: Rule = {
  id: 'applies-retention',
  says: 'A broker deletes the first segment beyond retention.bytes within log.retention.check.interval.ms',
  watch: (watch, broke) =>
    watchLogs(watch, broke, {
      appliesTo: ({ cleanupPolicy, retentionBytes }) => cleanupPolicy === 'delete' && retentionBytes >= 0,
      bytesBehind: ({ retentionBytes }) => retentionBytes,
      waitsForTransactions: false,
      withinMs: watch.setting.server.logRetentionCheckIntervalMs,
      doneBy: 'log-start',
      missing: 'applied retention to',
    }),
}

const spreadsRacks: Rule = {
  id: 'spreads-racks',
  says: 'The controller places the replicas of a new partition in as many racks as it can',
  watch(watch, broke) {
    const { rackOf } = watch.setting
    const controllers = watch.view(controllerView)
    const faults = watch.view(faultsView)
    const racksOf = (brokers: readonly number[]): number => new Set(brokers.map(rackOf)).size
    watch.on('partition-registered', ({ topic, partition, partitionEpoch, replicas }, node) => {
      // The controller passes over brokers that are stopping or have no log directory.
      if (partitionEpoch > 0 || faults.hasAny) return
      const registered = [...controllers.of(node).brokers].flatMap(([id, { epoch }]) => (epoch < 0 ? [] : [id]))
      if (racksOf(replicas) < Math.min(replicas.length, racksOf(registered)))
        broke(
          node,
          `places ${topic}-${partition} on [${replicas.join(' ')}], in ${racksOf(replicas)} racks, although ` +
            `${racksOf(registered)} racks have brokers`,
        )
    })
  },
}

/** A consumer may have to refresh its metadata before it knows the replica. */
const MAX_REDIRECTIONS = 50

const readsPreferredReplica: Rule = {
  id: 'reads-preferred-replica',
  says: 'A consumer fetches from the replica that the leader has named for it',
  watch(watch, broke) {
    if (!watch.setting.server.rackAwareReplicaSelector) return
    const faults = watch.view(faultsView)
    const clients = watch.perProcess(() => new Map<number, { count: number; since: Micros }>())
    watch.sent('Fetch', ({ client, server }) => clients(client).delete(watch.cluster.idOf(server) ?? -1))
    watch.delivered('Fetch', ({ client, response }) => {
      if (faults.hasAny) return
      for (const { partitions } of response.responses)
        for (const { preferredReadReplica: broker } of partitions) {
          if (broker < 0) continue
          const sent = entry(clients(client), broker, () => ({ count: 0, since: watch.now }))
          if (++sent.count > MAX_REDIRECTIONS && faults.isOverdue(client, sent.since, 0))
            broke(
              client,
              `does not fetch from broker ${broker}, although the leader has named it as the preferred read ` +
                `replica ${sent.count} times`,
            )
        }
    })
  },
}

export const DUTY_RULES: readonly Rule[] = [cleansLogs, appliesRetention, spreadsRacks, readsPreferredReplica]
