/**
 * Watches the traffic between services and brokers, to decide when the services have finished and a trial can be
 * checked. They have finished when a consumer waits at the end of each partition (log) that they read, no group is
 * rebalancing, and for a while no service has fetched or changed anything.
 * Committed offsets alone do not show this, because clients do not repeat a failed commit. They only decide how long
 * the quiet period must be: a handler that still works on a record has not committed it yet.
 */
import { OwnOffsetCommits } from '../../../../checkers/groups/own-offset-commits.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Deployment } from '../../../config/workload.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import type { FetchOffsets } from '../../../kafka/wire/tap/fetch-sessions.ts'
import { LogNames } from '../../../kafka/wire/tap/log-names.ts'
import { ConnectionTap } from '../../../kafka/wire/tap/tap.ts'
import type { LogEnd } from '../../../../workloads/contract.ts'
import type { ClientSettings } from '../../../../workloads/user/scripts/client-settings.ts'
import { BrokerConnection, positionsOf } from './broker-connection.ts'
import { Blockages, type UnreadPartition } from './client-stalls.ts'
import { GroupOffsets } from './group-offsets.ts'
import { KeylessRetries } from './keyless-retries.ts'
import { LATE_WORK_MS, LateWork } from './late-work.ts'
import { LONG_QUIET_US, QUIET_US } from './quiet-periods.ts'
import { type TimerWait, timerWaitOf } from './timer-wait.ts'
import { Rereads } from './rereads.ts'
import { SeenRecords } from './seen-records.ts'
import { noteSettings } from './wire-settings.ts'
import type { OperationLog } from '../operation-log.ts'
import type { Expectations } from './expectations.ts'
import { topicLookup } from '../../../../workloads/injection/topic-lookup.ts'
import { LoadedTopics } from './loaded-topics.ts'
import { ConsumerAccount } from './consumer-account.ts'
import { LogShapes } from './log-shapes.ts'
import type { Livelock, Sight } from '../../record/traffic-record.ts'
import type { HostContext } from '../service-state.ts'

/** Replaces `QUIET_US` while a fetched record is uncommitted, because its handler may be waiting for a 30 s timeout. */
const UNCOMMITTED_QUIET_US = msToUs(32_000)
/** A connection is silent after this time, since brokers respond within the 30 s that clients allow by default. */
const SILENT_US = msToUs(35_000)
/** Writes that go on for this long after the last fetched record count as background work. */
const OWN_WORK_US = msToUs(45_000)
/** A slow handler makes progress within this time, even if a rebalance makes it begin its record again. */
const SLOW_WORK_US = msToUs(130_000)
const EXTENSION_US = msToUs(5_000)

type Context = Pick<HostContext, 'facts' | 'runState' | 'logEnds'>

/** Combines what is seen on all connections of the services of one trial. */
export class ServiceTraffic {
  /** Number of fetches that returned records. */
  reads = 0
  /** The producer ids of the services. -1 stands for a producer without idempotence. */
  readonly producerIds = new Set<number>()
  readonly names: LogNames
  /** When a service last got a record. */
  private latestRead: Micros = 0
  /** When a service last got a record, or changed something. */
  latestWork: Micros = 0
  readonly ends: () => Iterable<LogEnd>
  readonly now: () => Micros
  /** The symptoms of known client bugs, by program. */
  readonly sights = new Map<string, Set<Sight>>()
  /** By program, ids in aborted records of the fetches that held two aborted transactions of one producer. */
  readonly abortedIds = new Map<string, Set<number>>()
  readonly blockages = new Blockages()
  readonly operations: OperationLog
  readonly shapes: LogShapes
  readonly account: ConsumerAccount
  readonly records = new SeenRecords()
  readonly ownOffsets = new OwnOffsetCommits()
  readonly rereads = new Rereads()
  readonly settings: ClientSettings
  readonly deployment: Deployment | undefined
  readonly groups: GroupOffsets | undefined
  readonly lateWork: LateWork | undefined
  readonly timers: TimerWait | undefined
  readonly loadedTopics: LoadedTopics | undefined
  /** The services were still working when the time of the trial ran out. */
  wasCutShort = false
  readonly retries = new KeylessRetries(program => this.saw(program, 'retry to another partition'))
  private readonly connections = new Set<BrokerConnection>()
  /** By program and log, the largest offset from which it has fetched. */
  private readonly reached = new Map<string, Map<string, number>>()
  /** Without `lateWork`, the trial waits until this time, which is set when the services first seem done. */
  private lateWorkUntil: Micros | undefined = undefined
  private readonly waitsLong: boolean
  private readonly checksOnlyCalls: boolean
  /** Logs to which services have sent records. */
  private readonly written = new Set<string>()
  /** The services were told to stop, because they had nothing left to do. */
  private hasFinished = false
  /** Late work is no longer awaited. */
  private isOver = false
  /** The partitions that were left unread. Undefined while the services still run. */
  neverRead: readonly UnreadPartition[] | undefined = undefined
  /** A group was in a rebalance when the services had to stop. */
  wasRebalancing = false
  /** When the services must stop. Clients with unusually long timeouts get `settings.waitedUs` in addition. */
  private deadline: Micros | undefined = undefined
  /** The committed offsets, by group and log. */
  private readonly committed = new Map<string, Map<string, number>>()

  constructor({ facts, runState, logEnds: ends }: Context, now: () => Micros, expected: Expectations) {
    this.shapes = new LogShapes({ facts, runState })
    this.operations = runState.operationLog
    this.settings = runState.clientSettings
    this.ends = ends
    this.now = now
    this.account = new ConsumerAccount(now)
    const topics = topicLookup(ends)
    this.names = new LogNames({ ...topics, isRecreated: () => false })
    const deployment = (this.deployment = expected.deployment)
    this.waitsLong = expected.waitsLong
    this.checksOnlyCalls = expected.checksOnlyCalls === true
    this.groups = deployment && new GroupOffsets(deployment, topics.nameOf, this.shapes.startOf, expected)
    const { mustFollow = [], serialInput } = runState.given
    const isInput = (id: number): boolean => this.records.fetches.has(id) || runState.sentRequests.has(id)
    const limits = { ...expected, mustFollow, isInput, log: runState.activity, isSerial: serialInput !== undefined }
    this.loadedTopics = facts.isSimulatedService ? new LoadedTopics(now, this.shapes, ends, limits) : undefined
    // Only under conditions may a worker need minutes to move its rows.
    const rows = Object.keys(facts.conditions).length > 0 ? runState.rowWrites : undefined
    this.timers = timerWaitOf({ facts, runState }, expected)
    const options = { ...expected, rows, waitsForTimers: facts.isSimulatedService === true, timers: this.timers }
    this.lateWork = deployment && new LateWork(now, options, id => this.rereads.wrote(id))
  }

  /** Returns the instance that all services of a trial share. It outlives their processes. */
  static of(context: Context, now: () => Micros, expected: Expectations): ServiceTraffic {
    const { facts, runState } = context
    const known = runState.traffic
    if (known !== undefined) return known
    const waitsLong = expected.waitsLong || runState.given.waitsLong || facts.isOnlyRun === true
    return (runState.traffic = new ServiceTraffic(context, now, { ...expected, waitsLong }))
  }

  /** Follows a connection from this program to a broker. `env` belongs to the program's process. */
  follow(program: string, env: Env, broker: string): ConnectionTap {
    const connection = new BrokerConnection(this, program, env, broker)
    this.connections.add(connection)
    const offsets = this.groups?.follow(env) ?? {}
    const loading = this.loadedTopics?.follow(program, env, connection, this.names) ?? {}
    return new ConnectionTap().subscribe(undefined, noteSettings(this.settings, env), connection, offsets, loading)
  }

  closed(connection: BrokerConnection): void {
    this.connections.delete(connection)
  }

  saw(program: string, sight: Sight): void {
    this.sights.set(program, (this.sights.get(program) ?? new Set<Sight>()).add(sight))
  }

  gotAborted(program: string, id: number): void {
    this.abortedIds.set(program, (this.abortedIds.get(program) ?? new Set<number>()).add(id))
  }

  failsAtAbortMarker(program: string): void {
    this.saw(program, 'abort marker')
    this.blockages.failsAtAbortMarker(program, this.now())
  }

  /** Notes that a service has changed something, such as a row, a topic or an external system. */
  works(): void {
    this.latestWork = this.now()
  }

  gotRecords(): void {
    this.reads++
    this.latestRead = this.latestWork = this.now()
  }

  fetches(program: string, offsets: FetchOffsets): void {
    let reached = this.reached.get(program)
    if (reached === undefined) this.reached.set(program, (reached = new Map()))
    const now = this.now()
    for (const [log, offset] of offsets) {
      this.blockages.fetches(program, log, offset, now)
      if (offset > (reached.get(log) ?? -1)) reached.set(log, offset)
    }
  }

  /** @param log undefined if the topic does not exist */
  writes(log: string | undefined): void {
    if (log !== undefined) this.written.add(log)
  }

  commits(group: string, log: string, offset: number): void {
    let offsets = this.committed.get(group)
    if (offsets === undefined) this.committed.set(group, (offsets = new Map()))
    if (offsets.get(log) === offset) return
    offsets.set(log, offset)
    this.works()
  }

  /**
   * Returns true once the services have nothing left to do or are out of time. It then stays true: all instances must
   * stop together, because an instance that went on would take over the partitions of the others.
   * @param topics the input topics of the trial
   * @param settleUs the services have most of this time to finish, from the first call on
   * @param isRecovering a program that has failed may still come back
   */
  isDone(topics: ReadonlySet<string>, settleUs: Micros, isRecovering: boolean): boolean {
    // The deadline comes before the end of `settleUs`, so that a service that never gets ready is stopped cleanly.
    const lateUs = this.lateWork === undefined ? 0 : msToUs(LATE_WORK_MS)
    this.deadline ??= this.now() + 0.8 * (settleUs > lateUs ? settleUs - lateUs : settleUs)
    this.rereads.areFaultsOver = true
    if (this.isOver) return true
    if (!this.hasFinished && this.now() >= this.deadline + this.settings.waitedUs && this.isAtSlowWork) {
      this.settings.waitsFor(EXTENSION_US)
      this.wasCutShort = this.now() >= this.deadline + this.settings.waitedUs
    }
    if (!this.hasFinished && this.now() >= this.deadline + this.settings.waitedUs) {
      this.wasRebalancing ||= this.isRebalancing
      this.concludes(topics)
      return true
    }
    this.hasFinished ||= !isRecovering && this.hasCaughtUp(topics)
    if (this.hasFinished && this.checksOnlyCalls) return (this.isOver = true)
    if (this.hasFinished && this.lateWork !== undefined) {
      const hasStopped = this.lateWork.isOver(this.latestWork)
      this.wasCutShort = !hasStopped && this.now() >= this.deadline + this.settings.waitedUs + lateUs
      return (this.isOver = hasStopped || this.wasCutShort)
    }
    if (!this.hasFinished || !this.waitsLong) return this.hasFinished
    this.lateWorkUntil ??= Math.min(this.now() + LONG_QUIET_US, this.deadline + this.settings.waitedUs)
    return this.now() >= this.lateWorkUntil
  }

  hasCaughtUp(topics: ReadonlySet<string>): boolean {
    return (
      (this.checksOnlyCalls || this.isQuiet) &&
      !this.isRebalancing &&
      this.unread(topics, positionsOf(this.open)).length === 0
    )
  }

  /** An operator has reset the group to these offsets, by `topic-partition`, so their records are unread again. */
  rewinds(group: string, offsets: ReadonlyMap<string, number>): void {
    for (const { log, name } of this.logs().filter(one => offsets.has(one.name))) {
      this.commits(group, log, offsets.get(name)!)
      this.operations.rewoundAt.set(name, this.now())
      for (const reached of this.reached.values()) if (reached.has(log)) reached.set(log, offsets.get(name)!)
    }
  }

  /** The programs that have fetched. */
  get readers(): readonly string[] {
    return [...this.reached.keys()]
  }

  /** Makes `isDone` return true, for a caller that knows by other means that the services are done. */
  finishes(): void {
    this.hasFinished = this.isOver = true
  }

  /** Starts the wait again, because the services have got new input after they were done. */
  resumes(): void {
    this.noteSilentConnections()
    this.hasFinished = this.isOver = false
    this.deadline = undefined
    this.latestRead = this.latestWork = this.now()
  }

  /** True if records have made progress recently, and no record has been fetched repeatedly since then. */
  private get isAtSlowWork(): boolean {
    if (this.lateWork?.firstFetchAt === undefined || this.neverRead !== undefined) return false
    const { progressAt } = this.lateWork
    return this.now() - progressAt < SLOW_WORK_US && this.rereads.retriedAt <= progressAt
  }

  /** A livelock ends the wait for the services at once. The clients of a generator may reread as they like. */
  get livelock(): Livelock | undefined {
    return this.deployment === undefined ? undefined : this.rereads.livelock
  }

  private get isRebalancing(): boolean {
    return this.open.some(({ rebalances }) => rebalances > 0)
  }

  /** Notes what the services have left unread. Later the logs get longer, because the drain ends open transactions. */
  concludes(topics: ReadonlySet<string>): void {
    if (this.neverRead !== undefined) return
    if (this.livelock !== undefined) {
      // Only the looping partition is reported, because the service had no time to finish the others.
      const { partition, offset, rounds } = this.livelock
      const text = `${partition} (${rounds} times from offset ${offset})`
      this.neverRead = [{ log: partition, programs: [], at: { partition, offset }, text }]
      return
    }
    this.neverRead = this.hasFinished ? [] : this.unread(topics, this.reached)
    this.noteSilentConnections()
  }

  private noteSilentConnections(): void {
    for (const { program, silentSince, waitingLogs, asSilent } of this.open) {
      if (silentSince === undefined || this.now() - silentSince < SILENT_US) continue
      this.saw(program, 'silent connection')
      this.blockages.isSilent(program, waitingLogs, asSilent)
    }
  }

  /** The topics that services have read. */
  get readTopics(): ReadonlySet<string> {
    const programs = [...this.reached.values()]
    return new Set(this.logs().flatMap(({ log, topic }) => (programs.some(logs => logs.has(log)) ? [topic] : [])))
  }

  /** The topics that services have written. */
  get writtenTopics(): ReadonlySet<string> {
    return new Set(this.logs().flatMap(({ log, topic }) => (this.written.has(log) ? [topic] : [])))
  }

  /**
   * For each `topic-partition` the first offset that a service has asked for. By default many clients begin at the end
   * of a log when their group is new: a service need not handle the records before that offset.
   * @param choose with `Math.max`, the program that began furthest into each partition counts
   */
  beginnings(choose = Math.min): ReadonlyMap<string, number> {
    return this.account.beginnings(this.logs(), choose)
  }

  /** The groups that have committed an offset. */
  get groupIds(): readonly string[] {
    return [...this.committed.keys()]
  }

  /** For each `topic-partition` the smallest offset that a group of the services has committed. */
  get committedOffsets(): ReadonlyMap<string, number> {
    const groups = [...this.committed.values()]
    return new Map(
      this.logs().flatMap(({ log, name }) => {
        const offsets = groups.flatMap(committed => committed.get(log) ?? [])
        return offsets.length === 0 ? [] : [[name, Math.min(...offsets)] as const]
      }),
    )
  }

  /** Whether this process waits for the end of a rebalance. */
  isJoining(process: Env): boolean {
    return this.open.some(({ env, rebalances }) => env === process && rebalances > 0)
  }

  /** The connections of live processes. A process that has died does not report that its connections are closed. */
  private get open(): readonly BrokerConnection[] {
    return [...this.connections].filter(({ env }) => env.isAlive)
  }

  private get isQuiet(): boolean {
    if (this.open.some(({ waitsSince }) => waitsSince !== undefined)) return false
    const quiet = this.now() - this.latestWork
    const unread = this.now() - this.latestRead
    return quiet >= UNCOMMITTED_QUIET_US || unread >= OWN_WORK_US || (quiet >= QUIET_US && this.isCommitted)
  }

  /** Lists the partitions with unread records. If several programs read a topic, each must have reached its end. */
  private unread(
    topics: ReadonlySet<string>,
    positions: ReadonlyMap<string, ReadonlyMap<string, number>>,
  ): readonly UnreadPartition[] {
    return this.logs().flatMap(({ log, topic, name, offset }) => {
      const left = this.loadedTopics?.leftBy(topic) ?? []
      const readers = [...this.reached].filter(([program, logs]) => logs.has(log) && !left.includes(program))
      if (readers.length === 0 && (!topics.has(topic) || left.length > 0)) return []
      const passed = readers.map(([program]) => this.shapes.nextRecord(name, positions.get(program)?.get(log) ?? 0))
      const least = Math.min(...passed, offset)
      if (least >= offset && readers.length > 0) return []
      const programs = readers.flatMap(([program], index) => (passed[index]! < offset ? [program] : []))
      const start = this.shapes.startOf(name)
      const at = { partition: name, offset: readers.length === 0 ? start : least }
      return [{ log, programs, at, text: `${name} (at offset ${at.offset} of ${offset})` }]
    })
  }

  /** True when groups have committed all that was read. */
  private get isCommitted(): boolean {
    const programs = [...this.reached.values()]
    const groups = [...this.committed.values()]
    return this.logs().every(({ log, name, offset }) => {
      if (!programs.some(logs => logs.has(log))) return true
      // Without new records a group that began at the end has nothing to commit.
      const beginnings = this.account.beginningsOf(name)
      if (beginnings.length > 0 && Math.min(...beginnings) >= offset) return true
      const committed = groups.flatMap(offsets => offsets.get(log) ?? [])
      return committed.length > 0 && committed.every(one => this.shapes.nextRecord(name, one) >= offset)
    })
  }

  /** All logs that have records. */
  private logs(): (LogEnd & { readonly log: string; readonly name: string })[] {
    return [...this.ends()].flatMap(end => {
      const log = this.names.partition({ name: end.topic, topicId: end.topicId, partition: end.partition })
      const name = partitionName(end.topic, end.partition)
      return end.offset === this.shapes.startOf(name) || log === undefined ? [] : [{ ...end, log, name }]
    })
  }
}
