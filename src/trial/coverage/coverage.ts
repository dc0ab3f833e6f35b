/**
 * Coverage marks: how often important branches were reached. A campaign sums them and prints the counts, because a
 * run that reaches none of them proves nothing.
 */
import { partitionName } from '../../base/names/partition-name.ts'
import { EPOCH_MS, type Micros, US_PER_SECOND, usToMs } from '../../base/time.ts'
import type { Observation, ObservationKind, ObservationOf, Observer } from '../../simulator/api/observation.ts'
import { LateMessages } from './late-messages.ts'
import { MemberPartitions } from './member-partitions.ts'
import { FencedProducers } from './fenced-producers.ts'
import type { SituationRecorder } from './situations.ts'
import { ZOOKEEPER_MARKS, ZooKeeperCoverage } from './zookeeper-coverage.ts'
import type { MetadataMode } from '../../config/cluster.ts'
import { count } from '../../base/text/words.ts'

/** Marks that every campaign prints, whether reached or not. */
export const CORE_MARKS = [
  'election-with-unreplicated-tail',
  'unclean-election',
  'elr-election',
  'follower-truncation',
  'isr-shrink',
  'isr-expand',
  'lossy-crash-bytes-dropped',
  'retry-after-append',
  'producer-epoch-bump',
  'raft-leader-change',
  'broker-fenced',
  'unclean-broker-restart',
  'retention-removed-segments',
  'client-retry',
  'timestamp-minutes-off',
  'retention-at-skewed-clock',
] as const
type CoreMark = (typeof CORE_MARKS)[number]

const KRAFT_MARKS: readonly string[] = ['elr-election', 'raft-leader-change'] satisfies CoreMark[]

export function coreMarksOf(mode: MetadataMode = 'kraft'): readonly string[] {
  return mode === 'kraft' ? CORE_MARKS : [...CORE_MARKS.filter(mark => !KRAFT_MARKS.includes(mark)), ...ZOOKEEPER_MARKS]
}

export type MarkCounts = { [mark: string]: number }

const MINUTE_MS = 60_000

/** The mark, by internal topic, for a state partition with records that had no leader for a second or more. */
const AWAY_MARKS: ReadonlyMap<string, string> = new Map([
  ['__consumer_offsets', 'group-coordinator-long-away'],
  ['__transaction_state', 'transaction-coordinator-long-away'],
  ['__share_group_state', 'share-coordinator-long-away'],
])

/** How the marks for the compaction of an internal topic begin. */
const CLEANED_STATES: ReadonlyMap<string, string> = new Map([
  ['__consumer_offsets', 'group-log'],
  ['__transaction_state', 'transaction-log'],
])

export class Coverage implements Observer {
  readonly counts: MarkCounts
  private readonly zookeeper: ZooKeeperCoverage | undefined
  /** Log end of the last leader, by partition. A new leader with a lower log end lacks records of the old leader. */
  private readonly highestEnd = new Map<string, number>()
  /** Ids of brokers that have registered before: only a later registration is a restart. */
  private readonly registered = new Set<number>()
  /** Since when a coordinator's state partition has had no leader. */
  private readonly awaySince = new Map<string, Micros>()
  private readonly lateMessages = new LateMessages(mark => this.hit(mark))
  private readonly members = new MemberPartitions(mark => this.hit(mark))
  private readonly fenced = new FencedProducers()
  /** Processes that have not been unfenced yet; true: a broker that has loaded a log. */
  private readonly starting = new Map<string, boolean>()

  private readonly situations: SituationRecorder | undefined
  /** Node and time of the event that is being observed. */
  private node = ''
  private time: Micros = 0

  /** `situations` learns where and when each mark is reached. */
  constructor(situations?: SituationRecorder, mode?: MetadataMode) {
    this.counts = Object.fromEntries(coreMarksOf(mode).map(mark => [mark, 0]))
    this.zookeeper = mode === 'zookeeper' ? new ZooKeeperCoverage() : undefined
    this.situations = situations
  }

  /** No mark counts these two kinds, and they are frequent. */
  wants(kind: ObservationKind): boolean {
    return kind !== 'request-sent' && kind !== 'high-watermark'
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    this.node = node
    this.time = time
    if (event.kind === 'fault' && event.phase === 'start') this.situations?.fault(event.id, event.fault, time)
    this.count(event, time)
    const mark = this.zookeeper?.follow(event)
    if (mark !== undefined) this.hit(mark)
    if (event.kind === 'transaction-timed-out' || event.kind === 'client-transaction') this.followFencing(event)
    this.lateMessages.follow(event, node, time)
    this.members.follow(event, node)
    if (event.kind === 'group-deleted') this.hit('group-deleted')
    else if (event.kind === 'log-cleaned') this.countInternalCleaning(event)
  }

  private count(event: Observation, time: Micros): void {
    switch (event.kind) {
      case 'mark':
        return this.hit(event.name)
      case 'log-append': {
        if (!event.asLeader) return
        const key = partitionName(event.topicId, event.partition)
        this.highestEnd.set(key, Math.max(this.highestEnd.get(key) ?? 0, event.batch.lastOffset + 1))
        if (isMinutesOff(event.batch.maxTimestamp, time)) this.hit('timestamp-minutes-off')
        return
      }
      case 'became-leader':
        if ((this.highestEnd.get(partitionName(event.topicId, event.partition)) ?? 0) > event.logEndOffset)
          this.hit('election-with-unreplicated-tail')
        this.highestEnd.set(partitionName(event.topicId, event.partition), event.logEndOffset)
        return
      case 'leader-elected':
        if (event.reason === 'unclean' || event.reason === 'last-known-leader') this.hit('unclean-election')
        else if (event.reason === 'elr') this.hit('elr-election')
        return this.followAbsence(event, time)
      case 'coordinator-loaded':
        return this.followAbsence(event, time)
      case 'log-truncate':
        if (event.endOffset < event.previousEnd) this.hit('follower-truncation')
        return
      case 'isr-committed':
        return
      case 'isr-proposed':
        return this.hit(event.change === 'expand' ? 'isr-expand' : 'isr-shrink')
      case 'machine-crash-loss':
        if (event.bytesDropped > 0) this.hit('lossy-crash-bytes-dropped')
        return
      case 'thread-stalled':
        return this.hit(`stalled-at-${event.point}`)
      case 'duplicate-batch':
        return this.hit('retry-after-append')
      case 'isr-proposal-forgotten':
        return this.hit('isr-proposal-forgotten')
      case 'client-epoch-bump':
        return this.hit('producer-epoch-bump')
      case 'controller-active':
        return this.zookeeper === undefined ? this.hit('raft-leader-change') : undefined
      case 'broker-fenced':
        return this.hit('broker-fenced')
      case 'broker-registered':
        if (event.unclean && this.registered.has(event.brokerId)) this.hit('unclean-broker-restart')
        this.registered.add(event.brokerId)
        return
      case 'log-start':
        if (event.removed.length === 0) return
        this.hit('retention-removed-segments')
        if (event.reason === 'retention-time' && isMinutesOff(event.wallClock, time))
          this.hit('retention-at-skewed-clock')
        return
      case 'replica-offline':
        return this.hit('replica-offline')
      case 'log-dirs-offline':
        return this.hit('log-dirs-offline')
      case 'client-retry':
        return this.hit('client-retry')
      case 'client-rebalance':
        return this.hit(`partitions-${event.change}`)
      case 'client-committed':
        return this.hit('offsets-committed')
      case 'client-transaction':
        return this.hit(`transaction-${event.phase}`)
      default:
        return this.followStart(event)
    }
  }

  private followStart(event: Observation): void {
    const { node, starting } = this
    if (event.kind === 'process-started') starting.set(node, false)
    else if (event.kind === 'log-loaded' && starting.has(node)) starting.set(node, true)
    else if (event.kind === 'broker-started') starting.delete(node)
    else if (event.kind === 'process-stopped' && starting.get(node) === true && event.how.endsWith('crash')) {
      starting.delete(node)
      this.hit(event.how === 'crash' ? 'crash-during-start' : 'power-failure-during-start')
    }
  }

  private followFencing(event: ObservationOf<'transaction-timed-out' | 'client-transaction'>): void {
    const mark = this.fenced.follow(event)
    if (mark !== undefined) this.hit(mark)
  }

  private countInternalCleaning({ topic, removed }: ObservationOf<'log-cleaned'>): void {
    const state = CLEANED_STATES.get(topic)
    if (state === undefined || removed.length === 0) return
    this.hit(`${state}-compacted`)
    if (removed.some(({ what, newer }) => what === 'tombstone' && newer < 0)) this.hit(`${state}-tombstone-expired`)
    if (removed.some(({ what }) => what === 'marker')) this.hit(`${state}-marker-removed`)
  }

  private followAbsence(event: ObservationOf<'leader-elected' | 'coordinator-loaded'>, time: Micros): void {
    const mark = AWAY_MARKS.get(event.topic)
    if (mark === undefined) return
    const key = partitionName(event.topic, event.partition)
    const since = this.awaySince.get(key) ?? time
    if (event.kind === 'coordinator-loaded') {
      this.awaySince.delete(key)
      if (event.lastOffset > 0 && time - since >= US_PER_SECOND) this.hit(mark)
    } else if (event.leader === -1) this.awaySince.set(key, since)
  }

  hit(mark: string): void {
    this.counts[mark] = (this.counts[mark] ?? 0) + 1
    this.situations?.mark(mark, this.node, this.time)
  }
}

/** True when a wall clock time (ms) differs from the true time (us of virtual time) by a minute or more. */
function isMinutesOff(wallClockMs: number, time: number): boolean {
  return Math.abs(wallClockMs - EPOCH_MS - usToMs(time)) >= MINUTE_MS
}

export function addCounts(into: MarkCounts, from: MarkCounts): void {
  // The starter of a fleet adds thousands of these a second, and `in` is the fastest loop.
  for (const mark in from) into[mark] = (into[mark] ?? 0) + from[mark]!
}

/** One sentence for every mark below its required count. */
export function missedThresholds(marks: MarkCounts, thresholds: MarkCounts): string[] {
  return Object.entries(thresholds).flatMap(([mark, threshold]) =>
    (marks[mark] ?? 0) < threshold
      ? [
          `coverage threshold missed: ${mark} was reached ${count(marks[mark] ?? 0, 'time')}, at least ` +
            `${threshold} ${threshold === 1 ? 'is' : 'are'} required`,
        ]
      : [],
  )
}
