/**
 * Sends the input of a reference run (a run without faults) one record or request at a time. It waits until the service
 * has finished each such step, and notes which rows changed during it.
 */
import type { Task } from '../../../base/task.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { type InputOperation, isInputOperation } from '../../../config/input.ts'
import type { ReferenceStep, SerialInput } from '../../verdict/baseline/reference-runs.ts'
import { databaseRows, skipGeneratedKeys } from '../../databases/database-state.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { OperationLog } from '../operation-log.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { withAcknowledgements } from './acknowledgements.ts'
import { StepSender } from './step-sender.ts'
import { deliveryTimes } from '../../record/offsets.ts'
import type { HostContext } from '../service-state.ts'
import { RowHistory } from '../row-history.ts'

/** How long to wait for the service to be ready. It may migrate its database and join its group first. */
const START_US = msToUs(40_000)
/** How long to wait for a delivery: longer than clients wait for a fetch from another broker. */
const DELIVERY_US = msToUs(6_000)
/** Limits the wait for a quiet period, because a service that polls its database is never quiet. */
const MAX_QUIET_WAITS = 10
/** After so many timeouts in a row, a topic's deliveries or commits are not waited for. */
const MAX_TIMEOUTS = 2
/** Rows are only tracked for this many steps, because reading all rows after each step takes quadratic time. */
const MAX_FOLLOWED_STEPS = 300
const LOOK_US = { first: msToUs(2), last: msToUs(50) }

export function sendSerially(context: HostContext, definition: ResolvedService, feeds: TrialFeeds, input: SerialInput) {
  return new SerialSender(context, definition, feeds, input).run()
}

class SerialSender {
  private readonly context: HostContext
  private readonly input: SerialInput
  private readonly sender: StepSender
  private readonly log: OperationLog
  private readonly stored = new Map<number, { readonly partition: string; readonly offset: number }>()
  private readonly timeouts = new Map<string, number>()
  private followedWrites = 0
  private finishedSends = 0

  constructor(context: HostContext, definition: ResolvedService, feeds: TrialFeeds, input: SerialInput) {
    this.context = context
    this.input = input
    this.log = context.runState.operationLog
    this.sender = new StepSender(withAcknowledgements(context, this.stored), definition, feeds)
  }

  *run(): Task<void> {
    const { context, input, sender } = this
    const { env, runState } = context
    const steps = this.steps()
    runState.fillers = new Map(input.steps?.map(({ id, gap = 0 }) => [id - FIRST_ID, gap]))
    // With real processes, the runtime says when they are ready, and times count from then.
    if (context.isAsked !== undefined) yield* context.isAsked(0)
    const begin = context.isAsked === undefined ? 0 : env.now()
    yield* this.until(() => steps.every(({ operation }) => this.isReadyFor(operation)), START_US)
    if (input.skipsGeneratedKeys) skipGeneratedKeys(runState)
    if (input.followsRows) runState.rowHistory = new RowHistory(databaseRows(runState))
    for (const [index, { operation: planned, at, timestamp }] of steps.entries()) {
      yield* this.sleepUntil(begin + at)
      const operation = timestamp === undefined ? planned : { ...planned, ageMs: env.wallClock() - timestamp }
      if (index < MAX_FOLLOWED_STEPS) this.followRows(undefined)
      const from = env.now()
      if (input.stepUs === undefined && operation.f === 'send') env.spawn('step', this.send(operation))
      else yield* this.send(operation)
      if (input.stepUs !== undefined) yield* this.settle(operation, from, input.stepUs)
      runState.stepIntervals.push({ id: FIRST_ID + operation.id, from, until: env.now() })
      if (index < MAX_FOLLOWED_STEPS) this.followRows(FIRST_ID + operation.id)
    }
    // Closing the producer would drop the records that are still on their way.
    yield* this.until(() => this.finishedSends === steps.length, START_US)
    yield* this.sleepUntil(Math.max(begin + input.endsAt, env.now() + input.quietUs))
    yield* sender.readOlderItems()
    yield* sender.close()
    const isDone = input.stopsAtOnce || (yield* this.becomesIdle())
    if (isDone && runState.traffic?.timers?.hasWanted !== true) runState.traffic?.finishes()
    runState.isInputSent = true
  }

  /** Returns false for services that keep working. These get the usual wait for late work. */
  private *becomesIdle(): Task<boolean> {
    const { env, runState } = this.context
    const { idleUs } = this.input
    const { traffic } = runState
    const sentAt = env.now()
    if (idleUs === undefined || traffic === undefined) return false
    const isIdle = (): boolean => env.now() - Math.max(sentAt, traffic.latestWork) >= idleUs
    yield* this.until(isIdle, 2 * idleUs)
    return isIdle() && !traffic.lateWork?.isQueued()
  }

  private *send(operation: InputOperation): Task<void> {
    yield* this.sender.send(operation)
    this.finishedSends++
  }

  private steps(): readonly (Pick<ReferenceStep, 'at' | 'timestamp'> & { readonly operation: InputOperation })[] {
    const all = new Map(this.context.allOperations.filter(isInputOperation).map(one => [FIRST_ID + one.id, one]))
    if (this.input.steps === undefined) return [...all.values()].map(operation => ({ operation, at: 0 }))
    return this.input.steps.flatMap(({ id, partition, at, timestamp }) => {
      const operation = all.get(id)
      // The record of a feed that the service loads has been sent before its start.
      if (operation === undefined) return []
      const topic = this.context.topics.find(({ name }) => operation.f === 'send' && name === operation.topic)
      // The service may have added partitions in the trial.
      const exists = partition !== undefined && partition < (topic?.partitions ?? 0)
      return { operation: exists ? { ...operation, partition } : operation, at, timestamp }
    })
  }

  private isReadyFor(operation: InputOperation): boolean {
    if (operation.f === 'request') return this.context.runState.loadBalancer.ports.size > 0
    return this.log.isRead(partitionName(operation.topic, operation.partition ?? 0))
  }

  private *settle(operation: InputOperation, sentAt: Micros, stepUs: Micros): Task<void> {
    const { log, input, context } = this
    const record = this.stored.get(FIRST_ID + operation.id)
    const deliveredAt = (): Micros | undefined => record && deliveryTimes(log, record.partition, record.offset)[0]
    if (record !== undefined && operation.f === 'send') {
      const isCommitted = (): boolean => log.isCommitted(record.partition, record.offset)
      yield* this.waitFor(`delivery ${operation.topic}`, () => deliveredAt() !== undefined, DELIVERY_US)
      yield* this.waitFor(`commit ${operation.topic}`, isCommitted, input.commitUs)
    }
    yield* this.sleepUntil((deliveredAt() ?? sentAt) + stepUs)
    const activeAt = (): Micros => Math.max(context.runState.rowWrites.lastStatementAt, log.writes.at(-1)?.time ?? 0)
    yield* this.until(() => context.env.now() - activeAt() >= input.quietUs, MAX_QUIET_WAITS * input.quietUs)
  }

  private *waitFor(name: string, condition: () => boolean, limitUs: Micros): Task<void> {
    const timeouts = this.timeouts.get(name) ?? 0
    if (timeouts >= MAX_TIMEOUTS) return
    yield* this.until(condition, limitUs)
    this.timeouts.set(name, condition() ? 0 : timeouts + 1)
  }

  private *until(condition: () => boolean, limitUs: Micros): Task<void> {
    const { env } = this.context
    const end = env.now() + limitUs
    for (let us = LOOK_US.first; env.now() < end && !condition(); us = Math.min(2 * us, LOOK_US.last))
      yield* env.sleep(us).wait()
  }

  private *sleepUntil(time: Micros): Task<void> {
    const { env } = this.context
    if (time > env.now()) yield* env.sleep(Math.ceil(time - env.now())).wait()
  }

  private followRows(step: number | undefined): void {
    const { runState } = this.context
    const { length } = runState.rowWrites.committed
    if (step !== undefined || length > this.followedWrites) runState.rowHistory?.update(databaseRows(runState), step)
    this.followedWrites = length
  }
}
