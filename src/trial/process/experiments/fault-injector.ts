/**
 * Watches the requests and responses of real processes during one experiment, which has up to two faults. When a
 * message is the injection point of the next fault, it holds the message back and starts the procedure of that fault
 * (see `fault-procedures.ts`).
 */
import { type Micros, type Millis, msToUs } from '../../../base/time.ts'
import { hasStoredInput } from '../../../config/input.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import type { Hold } from '../../../service/hosting/process/contract.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import type { InputBatch } from '../../../plan/sweep/candidate.ts'
import type { AimedFault, Experiment } from '../../../plan/sweep/experiment.ts'
import { STALL_FOR_MOVE_US } from '../../../plan/sweep/experiment-faults.ts'
import { FAULT_PROCEDURES, injectActions } from './fault-procedures.ts'
import { isOfStart, pointName } from '../../../config/injection-point.ts'
import type { InterceptedMessage, LiveCluster } from '../live-cluster.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import { reactionsForRecord } from './fault-reactions.ts'
import { StepTargets } from '../../../service/hosting/injection/step-targets.ts'

/** Replication stalls beyond the broker's session timeout, so that a follower without the records becomes leader. */
const STALL_FOR_CRASH_US = msToUs(3_500)

const withoutPort = (origin: string): string => origin.replace(/:\d+$/, '')

export interface InjectionPlan {
  readonly experiment: Experiment
  readonly batch: InputBatch
  readonly baseline: ProcessBaseline
  readonly outageMs: Millis
}

export class FaultInjector {
  /** The number of faults that were injected. */
  injectedCount = 0
  /** This becomes false if an injected fault has had no effect. */
  hasHadEffect = true
  /** Whether the fault has hit a record for which a loss might not show, because a later write hides it. */
  isWeak = false
  /** The records for which a loss would show. This is undefined if all records that reach the point are as good. */
  private preferredTargets: readonly number[] | undefined = undefined
  /** The number of faults whose procedure is running. */
  private runningProcedures = 0
  /** Whether the next fault waits for its injection point. */
  private isArmed = true
  /** How often each injection point has occurred for each record since the last fault. */
  private readonly occurrences = new Map<string, number>()
  private readonly cluster: LiveCluster
  private readonly plan: InjectionPlan

  constructor(cluster: LiveCluster, plan: InjectionPlan) {
    this.cluster = cluster
    this.plan = plan
  }

  get isBusy(): boolean {
    return this.runningProcedures > 0
  }

  /**
   * Finds the records for which a loss at the fault's injection point would show.
   * @param ids the records of the experiment that must have side effects
   */
  chooseTargets(ids: readonly number[]): void {
    const [first, second] = this.plan.experiment
    const targets = new StepTargets(this.plan.baseline.steps)
    if (first === undefined || second !== undefined || !targets.isNeeded(first)) return
    const steps = ids.map(id => this.cluster.tracker.labelOf(id))
    // A record that is sent twice would make up for the write that a fault has lost.
    const repeated = this.plan.batch.records.flatMap(one => (one.repeatsAfterUs === undefined ? [] : FIRST_ID + one.id))
    this.preferredTargets = targets
      .among(first, steps)
      .flatMap(({ step: { id }, isOverwritten }) => (isOverwritten || repeated.includes(id) ? [] : id))
  }

  /** Starts the next fault if this message is its injection point. The message is held until the promise resolves. */
  readonly intercept = (intercepted: InterceptedMessage): Hold => {
    const { cluster } = this
    const next = this.plan.experiment[this.injectedCount]
    if (next === undefined || !this.isArmed) return undefined
    if (next.fault === 'crash') this.delayReplication(next.point, intercepted, STALL_FOR_CRASH_US)
    if (next.fault === 'move-leader') this.delayReplication(next.point, intercepted, STALL_FOR_MOVE_US)
    const target = this.targetOf(next, intercepted)
    if (target === undefined || this.isForOtherHost(next, intercepted)) return undefined
    this.isWeak = this.preferredTargets?.includes(target) === false
    this.isArmed = false
    this.runningProcedures++
    return new Promise(release => {
      const inject = (...actions: readonly FaultAction[]): void => this.inject(actions)
      const missed = (): void => void (this.hasHadEffect = false)
      const reactions = reactionsForRecord(cluster, intercepted, target, this.plan.baseline)
      const context = { ...intercepted, outageMs: this.plan.outageMs, cluster, reactions, inject, missed, release }
      // A procedure applies inputs to the simulation, which it must not do from within the simulation's own event.
      setImmediate(() => {
        FAULT_PROCEDURES[next.fault]!({ ...context, response: next.response })
          .catch((error: unknown) => cluster.fail(error))
          .finally(() => {
            this.runningProcedures--
            cluster.tracker.lastProgressAt = cluster.now
            release()
          })
      })
    })
  }

  private inject(actions: readonly FaultAction[]): void {
    const { cluster } = this
    if (!injectActions(cluster, actions)) return
    this.injectedCount++
    this.isArmed = true
    this.occurrences.clear()
    cluster.tracker.lastProgressAt = cluster.now
  }

  /** @returns the record for which this message is the injection point of the fault */
  private targetOf({ point }: AimedFault, intercepted: InterceptedMessage): number | undefined {
    const { records, targets } = this.plan.batch
    if (isOfStart(intercepted.message))
      return intercepted.point === point ? (targets[0] ?? FIRST_ID + records[0]!.id) : undefined
    return this.targetsAt(point)
      .filter(id => intercepted.message.ids.includes(id))
      .find(id => this.countOccurrence(id, intercepted) === point)
  }

  /** Calls to several hosts may share the name of a point, but a response belongs to the host of the baseline. */
  private isForOtherHost({ point, response }: AimedFault, { message }: InterceptedMessage): boolean {
    const origin = response && this.plan.baseline.points.find(({ name }) => name === point)?.scope
    return origin !== undefined && withoutPort(origin) !== withoutPort(message.scope ?? '')
  }

  /**
   * Stalls replication just before the send after which the leader is to change. Followers fetch within a millisecond,
   * so otherwise a send with acks=1 would never be lost.
   */
  private delayReplication(faultPoint: string, { point, message, peer }: InterceptedMessage, durationUs: Micros): void {
    const precedesFault = point.startsWith('before') && faultPoint.split(/ #| for /)[0] === `after ${message.name}`
    if (!precedesFault || message.acks !== 1 || !message.ids.some(id => this.targetsAt(faultPoint).includes(id))) return
    this.cluster.applyInput(['fault', { kind: 'stall-replication', target: { host: peer! }, durationUs }])
  }

  /**
   * Returns the records at which a fault may hit this point:
   * 1. the preferred records, if they are made from samples or the service may filter them;
   * 2. all records, if only some of them reach the point and their values are not generated;
   * 3. otherwise the targets that the batch has chosen.
   */
  private targetsAt(point: string): readonly number[] {
    const { batch, baseline, experiment } = this.plan
    const { tracker } = this.cluster
    // Other input keeps its targets, because the tokens of earlier releases must hit the same records.
    const preferredTargets =
      this.preferredTargets?.filter(id => tracker.labelOf(id).sample ?? tracker.mayBeFiltered(id)) ?? []
    if (preferredTargets.length > 0 || experiment[0]!.sample !== undefined) return preferredTargets
    const isBranch = baseline.points.find(({ name }) => name === point)?.isBranch === true
    const isGenerated = hasStoredInput(batch.records.filter(({ id }) => !tracker.entityOf(FIRST_ID + id)))
    return isBranch && !isGenerated ? batch.records.map(({ id }) => FIRST_ID + id) : batch.targets
  }

  /** Counts the message for this record, and returns the full name of its point, such as `before Produce a #2`. */
  private countOccurrence(id: number, { point }: InterceptedMessage): string {
    const occurrence = (this.occurrences.get(`${id} ${point}`) ?? 0) + 1
    this.occurrences.set(`${id} ${point}`, occurrence)
    return pointName(point, occurrence, this.plan.baseline.pointsNameFeed ? this.cluster.tracker.feedOf(id) : undefined)
  }
}
