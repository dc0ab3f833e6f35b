/** Takes the processes of a run through their start, the experiments and an orderly stop. */
import { type Millis, msToUs } from '../../base/time.ts'
import { count, timeSpan } from '../../base/words.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { resultTopicsOf, Sinks } from '../definition/sinks.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { ROUND_STATE } from '../workload/round-state.ts'
import { commitMsOf, Expectations, type Habits, habitsOf } from './habits.ts'
import { awaitStart, type InstanceProblem, isReady, sharingProblem } from './instances.ts'
import { Injection } from './inject.ts'
import { type Round, roundText } from './round.ts'
import { type Batch, isChecked } from './batches.ts'
import { FIRST_ID } from '../traces.ts'
import type { Passed } from './ways.ts'
import { patient, type Stage } from './stage.ts'
import {
  DETACHED_MS,
  FIRST_COMMIT_MS,
  FIRST_WRITE_MS,
  IDLE_MS,
  LATE_MS,
  LONG_WAIT_MS,
  MAX_FAILED_STARTS,
  MAX_GRACE_MS,
  MAX_WAIT_MS,
  POLLED_MS,
  RARE_COMMITS_MS,
  RELAY_MS,
  SETTLE_MS,
  STALL_MS,
  SUBSCRIBE_MS,
} from './wait-limits.ts'

export interface PlayedRound {
  readonly round: Round
  readonly ids: readonly number[]
  readonly isInjected: boolean
  /** What the wire suggests. Only the check at the end of the session decides. */
  readonly suspicion: 'lacking' | 'repeated' | undefined
  readonly seconds: number
}

export class Conductor {
  /** Why the work of the service cannot be waited for. */
  doubt: string | undefined = undefined
  /** Why the service must run as a single instance. */
  whyAlone: string | undefined = undefined
  private readonly stage: Stage
  private readonly definition: ServiceDefinition
  private readonly unchecked = new Set<number>()
  private readonly calm: number[] = []
  private readonly expected: Expectations
  private readonly note: ((sentence: string) => void) | undefined
  private knownLateMs: Millis = 0

  constructor(stage: Stage, definition: ServiceDefinition, note?: (sentence: string) => void) {
    this.note = note
    this.stage = stage
    this.definition = definition
    this.expected = new Expectations(stage.ways, this.calm)
  }

  get checkedIds(): readonly number[] {
    return this.stage.ways.ids.filter(id => !this.unchecked.has(id))
  }

  get canGoOn(): boolean {
    return this.doubt === undefined && !this.isInLoop
  }

  /** Whether any record without faults has led to a write. */
  private get hasWrites(): boolean {
    return this.calm.some(id => this.expected.hasWrites(id))
  }

  /** Whether each checked feed has a record that has led to more than a dead letter. A user's check may expect none. */
  private get isAtWork(): boolean {
    const { ways } = this.stage
    const sinks = new Sinks(this.definition)
    const isResult = ({ kind, sink }: Passed): boolean =>
      kind === 'write' && (sink === undefined || sinks.of(sink).role === 'result')
    const busy = new Set(this.calm.filter(id => ways.passed(id).some(isResult)).map(id => ways.feedOf(id)))
    return busy.size > 0 && (this.definition.check !== undefined || this.calm.every(id => busy.has(ways.feedOf(id))))
  }

  async start(feeds: readonly string[], onSilence: () => void): Promise<void> {
    this.report(await awaitStart(this.stage, this.definition, feeds, { onSilence, wait: this.wait.bind(this) }))
  }

  /**
   * Feeds the batches without faults.
   * @param known from an earlier run
   * @returns undefined if the service does no work at which a fault could be aimed
   */
  async playBaseline(batches: readonly Batch[], known: Habits | undefined): Promise<Habits | undefined> {
    const { stage, expected } = this
    const { ways, attribution } = stage
    const observeIdle = (ms: Millis) => attribution.observeIdle(() => stage.until(() => false, ms))
    let batch = batches[0]!
    this.knownLateMs = known?.lateMs ?? 0
    if (known === undefined) await observeIdle(IDLE_MS)
    await this.playCalm(batch, known)
    if (!this.canGoOn || !this.isAtWork) return undefined
    if (known !== undefined) return known
    attribution.learnEndpoints()
    // With rare commits, a second batch would only wait for the next one.
    if (commitMsOf(ways, batch.targets) < RARE_COMMITS_MS) await this.playCalm((batch = batches[1]!), undefined)
    const periodMs = attribution.longestPeriodMs
    if (periodMs !== undefined) {
      await this.awaitQuiet(LATE_MS / 3)
      await observeIdle(Math.min(periodMs, FIRST_WRITE_MS))
      // Periodic work may have been taken for the writes of these records.
      await stage.until(() => this.isAtWork || stage.isQuietFor(FIRST_WRITE_MS), MAX_WAIT_MS)
    }
    const rules = attribution.endBaseline()
    const checked = this.definition.feeds.filter(feed => feed.checked !== false)
    return this.isAtWork ? habitsOf(ways, batch.targets, expected.lateMs, checked.length > 1, rules) : undefined
  }

  private async playCalm(batch: Batch, known: Habits | undefined): Promise<void> {
    const { stage, expected } = this
    const { ways } = stage
    const isFirst = this.calm.length === 0
    // Without a group, a consumer that fetches one partition may still look for the end of the others.
    if (isFirst && ways.readers.size === 0) await stage.until(() => false, patient(LATE_MS))
    const usual = known?.usualWrites ?? expected.usualWrites
    stage.attribution.beginBatch()
    const ids = this.feed(batch.records, true)
    this.calm.push(...ids)
    await this.awaitFetches(ids)
    const ends = (): number => Math.max(...[...stage.instances.values()].map(one => one.ends))
    const endsBefore = ends()
    const isOver = (ms: Millis): boolean =>
      !this.canGoOn || stage.isQuietFor(ms) || (!this.hasWrites && ends() >= endsBefore + MAX_FAILED_STARTS)
    const mayBeRelayed = (): boolean =>
      isFirst &&
      ids.some(id => expected.isOnlyStored(id)) &&
      (stage.attribution.pollsResults || stage.now - ways.progressAt < msToUs(RELAY_MS))
    const haveWrites = (): boolean =>
      ids.every(id => !expected.isLacking(id) && expected.hasAll(id, usual)) &&
      (known !== undefined || (this.hasDeclaredWrites && !mayBeRelayed()))
    const writeMs = Math.max(FIRST_WRITE_MS, 2 * (known?.lateMs ?? expected.lateMs))
    await this.wait('the writes for the baseline records', () => haveWrites() || isOver(writeMs))
    const firstCommitMs =
      !this.hasWrites || !(isFirst || ways.hasCommits) ? 0 : ways.readers.size > 0 ? FIRST_COMMIT_MS : RARE_COMMITS_MS
    const commitMs = known === undefined ? firstCommitMs : this.commitWaitMs(known)
    await this.wait('a commit of offsets', () => ids.every(id => ways.isCommitted(id)) || isOver(commitMs))
    await this.awaitQuiet(known === undefined && isFirst ? LATE_MS / 3 : SETTLE_MS)
    if (isFirst && stage.instances.size > 1 && this.definition.services === undefined)
      this.report(sharingProblem(stage, this.definition, ids))
  }

  /** @param waitsLate false: missing writes are waited for at the end of the session only */
  async play(round: Round, batch: Batch, habits: Habits, waitsLate: boolean): Promise<PlayedRound> {
    const { stage, expected } = this
    const began = performance.now()
    await this.wait('all instances to read', () => this.isReady || this.isInLoop, patient(STALL_MS))
    const injection = new Injection(stage, round, batch, habits)
    stage.aim = injection.aim
    stage.attribution.beginBatch()
    const ids = this.feed(batch.records, false)
    const isSettled = async (): Promise<boolean> => {
      await this.wait(
        'the records of the experiment to be written and committed',
        () => !injection.isBusy && (this.isDone(ids, habits) || this.isInLoop || stage.isQuietFor(STALL_MS)),
      )
      return ids.every(id => stage.ways.isCommitted(id))
    }
    if (!(await isSettled()) && this.commitWaitMs(habits) > 0 && !stage.isQuietFor(STALL_MS)) {
      ids.push(...this.feed(batch.trailers, false))
      await isSettled()
    }
    if (injection.count === 0 && this.isDone(ids, habits)) {
      await this.awaitLateMoment(round, injection, ids, habits)
      await isSettled()
    }
    stage.aim = () => undefined
    if (!this.isDone(ids, habits) && !this.isInLoop)
      this.giveUp(`after '${roundText(round)}' the service made no progress for ${timeSpan(patient(STALL_MS))}`)
    // The process that was paused may still write.
    const isPause = round.some(({ fault }) => fault === 'pause')
    await this.awaitQuiet(isPause ? 5 * SETTLE_MS : SETTLE_MS)
    if (waitsLate) await this.awaitWrites(ids)
    const isRepeated = !this.definition.allowed?.includes('handled-twice') && ids.some(id => expected.isRepeated(id))
    return {
      round,
      ids,
      isInjected: injection.count === round.length,
      suspicion: ids.some(id => expected.isLacking(id)) ? 'lacking' : isRepeated ? 'repeated' : undefined,
      seconds: Math.round(performance.now() - began) / 1_000,
    }
  }

  /** Lets the sender of a reference run begin, and waits for it and for late work. */
  async playSerial(records: Batch['records'], isSent: () => boolean, habits: Habits | undefined): Promise<void> {
    const { stage, expected } = this
    const { lateMs = 0, commitMs = 0, usualWrites = new Map() } = habits ?? {}
    this.knownLateMs = lateMs
    if (stage.ways.readers.size === 0) await stage.until(() => false, patient(LATE_MS))
    const ids = this.feed(records, true)
    this.calm.push(...ids)
    // Each wait of the sender has a limit.
    await stage.until(() => isSent() || !this.canGoOn)
    const isDone = (id: number): boolean => stage.ways.isCommitted(id) && expected.hasAll(id, usualWrites)
    const isOver = (): boolean => !this.canGoOn || stage.isQuietFor(commitMs + this.lateMs)
    await this.wait('the records of a reference run', () => ids.every(isDone) || isOver())
    await this.awaitQuiet(SETTLE_MS)
  }

  /** Only what is still missing after an orderly stop is lost. */
  async stop(): Promise<void> {
    const { stage } = this
    const { ways, instances, trial } = stage
    const ids = this.checkedIds
    if (this.canGoOn && this.hasWrites) await this.awaitWrites(ids)
    // The wire shows neither what a user's check looks at, nor how many writes without an id are still to come.
    const mayGoOn = this.definition.check !== undefined || ids.some(id => this.expected.mayWriteWithoutId(id))
    if (this.canGoOn && mayGoOn) await this.awaitQuiet(this.lateMs)
    stage.enter(['heal'])
    stage.tell({ stop: true })
    const haveEnded = (): boolean => [...instances.values()].every(one => !one.isRunning)
    await this.wait('the processes to end after SIGTERM', haveEnded, MAX_GRACE_MS)
    const { stored } = ROUND_STATE.in(trial.outside)
    for (const [id, { partition, offset }] of stored) ways.liesAt(id, partition, offset)
    const uncommitted = ids.filter(id => !ways.isCommitted(id))
    const waiting = uncommitted.filter(id => this.expected.isLacking(id))
    if (this.definition.check !== undefined && this.hasWrites && waiting.length > 0)
      this.giveUp(`${count(waiting.length, 'record')} had neither all writes nor a committed offset at the end`)
    stage.tell({ uncommitted, ...(this.doubt === undefined ? {} : { doubt: this.doubt }) })
  }

  private get isReady(): boolean {
    return isReady(this.stage, this.definition)
  }

  private get isInLoop(): boolean {
    return TRAFFIC.in(this.stage.trial.outside)?.livelock !== undefined
  }

  private get hasDeclaredWrites(): boolean {
    const writes = resultTopicsOf(this.definition)
    return writes.length === 0 || writes.some(name => this.stage.topics.writes.has(name))
  }

  private get lateMs(): Millis {
    return LATE_MS + 2 * Math.max(this.expected.lateMs, this.knownLateMs)
  }

  private commitWaitMs({ commitMs }: Habits): Millis {
    return commitMs === undefined || commitMs > RARE_COMMITS_MS ? 0 : commitMs + LATE_MS
  }

  /** A record without a commit is done if it has all its writes, and the commit is overdue. */
  private isDone(ids: readonly number[], habits: Habits): boolean {
    const { stage, expected } = this
    const open = ids.filter(id => !stage.ways.isCommitted(id))
    if (open.length === 0) return true
    if (!this.isReady) return false
    if (!open.some(id => expected.isLacking(id))) return stage.isQuietFor(this.commitWaitMs(habits))
    // The service may have skipped it, and only the commit of a later record would show that.
    const isFetched = (id: number): boolean => stage.ways.passed(id).length > 0
    return open.every(isFetched) && stage.isQuietFor(Math.max(FIRST_WRITE_MS, (habits.commitMs ?? 0) + this.lateMs))
  }

  private async awaitFetches(ids: readonly number[]): Promise<void> {
    const { stage } = this
    const { ways } = stage
    const isFetched = (id: number): boolean => ways.passed(id).length > 0
    const limitMs = (): Millis =>
      ids.some(isFetched)
        ? FIRST_WRITE_MS
        : ids.some(id => stage.topics.reads.has(ways.feedOf(id)))
          ? STALL_MS
          : SUBSCRIBE_MS / 4
    await this.wait(
      'the service to fetch its records',
      () => ids.every(isFetched) || this.isInLoop || stage.isQuietFor(limitMs()),
    )
    const read = new Set(ids.filter(isFetched).map(id => ways.feedOf(id)))
    const unread = [...new Set(ids.map(id => ways.feedOf(id)))].filter(feed => !read.has(feed))
    const others = [...stage.topics.reads].join(', ') || 'no topic'
    if (unread.length > 0) this.giveUp(`the service fetched no record of ${unread.join(' or ')}; it asks for ${others}`)
  }

  /** A round is done before a rare commit, or before the relay of an outbox has its turn, unless it aims at them. */
  private async awaitLateMoment(round: Round, injection: Injection, ids: readonly number[], habits: Habits) {
    const { stage } = this
    const kind = habits.moments.find(({ name }) => name === round[0]?.moment)?.kind
    const hasCome = (): boolean => injection.isBusy || injection.count > 0
    if (kind === 'write' || kind === 'read') await this.awaitWrites(ids, hasCome)
    if (kind !== 'commit' || (habits.commitMs ?? 0) <= RARE_COMMITS_MS) return
    const isOver = (): boolean => ids.every(id => stage.ways.isCommitted(id)) || stage.isQuietFor(FIRST_COMMIT_MS)
    await this.wait('a commit of offsets', () => hasCome() || this.isInLoop || isOver())
  }

  private async awaitWrites(ids: readonly number[], isNeedless = (): boolean => false): Promise<void> {
    const { stage, expected } = this
    const lacking = (): readonly number[] => (isNeedless() ? [] : ids.filter(id => expected.isLacking(id)))
    // The relay of an outbox may wait for its next turn, or for the lease of a dead process.
    const isPolled = (): boolean =>
      lacking().some(id => expected.isHandedOver(id)) &&
      (stage.queriedAt > stage.ways.progressAt + msToUs(LATE_MS / 3) || this.lateMs > LATE_MS + 2 * DETACHED_MS)
    // A successor may find work that its predecessor has left.
    await this.wait(
      'all instances to read',
      () => lacking().length === 0 || this.isReady || !this.canGoOn,
      patient(STALL_MS),
    )
    const readyAt = stage.now
    const isOverdue = (ms: Millis): boolean => stage.isQuietFor(ms) && stage.now - readyAt >= msToUs(LATE_MS / 3)
    await this.wait(
      'writes that are missing',
      () => lacking().length === 0 || !this.canGoOn || isOverdue(isPolled() ? POLLED_MS : this.lateMs),
    )
  }

  private awaitQuiet(ms: Millis): Promise<void> {
    return this.wait('the service to come to rest', () => this.doubt !== undefined || this.stage.isQuietFor(ms))
  }

  /** @param limitMs absent: the condition has a limit of its own, and the session has no verdict if that fails */
  private async wait(what: string, condition: () => boolean, limitMs?: Millis): Promise<void> {
    const { stage } = this
    const allMs = limitMs ?? patient(MAX_WAIT_MS)
    if (await stage.until(condition, Math.min(allMs, LONG_WAIT_MS))) return
    this.note?.(`waiting for ${what}${limitMs === undefined ? '' : `, for at most ${timeSpan(limitMs)}`}`)
    if (!(await stage.until(condition, allMs - LONG_WAIT_MS)) && limitMs === undefined)
      this.giveUp(`the trial waited ${timeSpan(allMs)} for ${what}`)
  }

  /** @returns the ids of those that must have side effects */
  private feed(records: Batch['records'], isCalm: boolean): number[] {
    for (const send of records) {
      this.stage.ways.add(FIRST_ID + send.id, send.topic)
      if (!isChecked(this.definition.feeds, send)) this.unchecked.add(FIRST_ID + send.id)
    }
    const ids = records.map(({ id }) => FIRST_ID + id)
    this.stage.tell({ feed: ids, isCalm })
    return ids.filter(id => !this.unchecked.has(id))
  }

  private report(problem: InstanceProblem | undefined): void {
    if (problem?.isOfSecond === true) this.whyAlone ??= problem.reason
    if (problem !== undefined) this.giveUp(problem.reason)
  }

  private giveUp(reason: string): void {
    this.doubt ??= `${reason} (${SERVICE_ACTIVITY.in(this.stage.trial.outside).lastWords})`
  }
}
