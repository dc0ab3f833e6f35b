/**
 * Watches the requests and responses of real processes during one experiment. When a message is the injection point of
 * the next fault, it holds the message back and starts the procedure of that fault.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import { hasStoredInput } from '../../../config/input.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import type { Hold } from '../../../service/runtime/process/contract.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import type { Batch } from './input-batches.ts'
import type { AimedFault, Experiment } from '../../../plan/sweep/experiment.ts'
import { FAULT_PROCEDURES, injectActions } from './fault-procedures.ts'
import { isOfStart, pointName } from '../../../config/injection-point.ts'
import type { LiveCluster, InterceptedMessage } from './live-cluster.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import { reactionsForRecord } from './fault-reactions.ts'
import { StepTargets } from '../../../service/injection/step-targets.ts'

/** Replication stalls for longer than a broker's session, so that a follower leads before it gets the records. */
const REPLICATION_STALL_US = msToUs(3_500)

const withoutPort = (origin: string): string => origin.replace(/:\d+$/, '')

export interface InjectionPlan {
  readonly experiment: Experiment
  readonly batch: Batch
  readonly baseline: ProcessBaseline
  readonly outageMs: Millis
}

export class FaultInjector {
  /** Number of faults that were injected. */
  count = 0
  /** This becomes false if an injected fault has had no effect. */
  hasHit = true
  /** The fault has hit a record for which a loss might not show. */
  isWeak = false
  /** The records for which a loss would show, unless that holds for all that reach the injection point. */
  private preferred: readonly number[] | undefined = undefined
  /** Number of faults whose procedure is running. */
  private running = 0
  /** Whether the next fault waits for its injection point. */
  private isArmed = true
  /** How often each injection point has occurred for each record since the last fault. */
  private readonly seen = new Map<string, number>()
  private readonly cluster: LiveCluster
  private readonly plan: InjectionPlan

  constructor(cluster: LiveCluster, plan: InjectionPlan) {
    this.cluster = cluster
    this.plan = plan
  }

  get isBusy(): boolean {
    return this.running > 0
  }

  /** @param ids the checked records of the experiment, once they are fed */
  chooseTargets(ids: readonly number[]): void {
    const [first, second] = this.plan.experiment
    const targets = new StepTargets(this.plan.baseline.steps)
    if (first === undefined || second !== undefined || !targets.isNeeded(first)) return
    const steps = ids.map(id => this.cluster.tracker.labelOf(id))
    // A record that is sent twice would make up for the write that a fault has lost.
    const repeated = this.plan.batch.records.flatMap(one => (one.repeatsAfterUs === undefined ? [] : FIRST_ID + one.id))
    this.preferred = targets
      .among(first, steps)
      .flatMap(({ step, isOverwritten }) => (isOverwritten || repeated.includes(step.id) ? [] : step.id))
  }

  readonly intercept = (message: InterceptedMessage): Hold => {
    const { cluster } = this
    const next = this.plan.experiment[this.count]
    if (next === undefined || !this.isArmed) return undefined
    if (next.fault === 'crash') this.delayReplication(next.point, message)
    const target = this.targetOf(next, message)
    if (target === undefined || this.isForOtherHost(next, message)) return undefined
    this.isWeak = this.preferred?.includes(target) === false
    this.isArmed = false
    this.running++
    return new Promise(release => {
      const inject = (...actions: readonly FaultAction[]): void => this.inject(actions)
      const missed = (): void => void (this.hasHit = false)
      const reactions = reactionsForRecord(cluster, message, target, this.plan.baseline)
      const aimed = { ...message, outageMs: this.plan.outageMs, cluster, reactions, inject, missed, release }
      // A procedure enters the simulation, so it must not run within the event that has sent this message.
      setImmediate(() => {
        FAULT_PROCEDURES[next.fault]!({ ...aimed, response: next.response })
          .catch((error: unknown) => cluster.fail(error))
          .finally(() => {
            this.running--
            cluster.tracker.lastProgressAt = cluster.now
            release()
          })
      })
    })
  }

  private inject(actions: readonly FaultAction[]): void {
    const { cluster } = this
    if (!injectActions(cluster, actions)) return
    this.count++
    this.isArmed = true
    this.seen.clear()
    cluster.tracker.lastProgressAt = cluster.now
  }

  /** @returns the record for which this message is the injection point of the fault */
  private targetOf({ point }: AimedFault, message: InterceptedMessage): number | undefined {
    const { records, targets } = this.plan.batch
    if (isOfStart(message.step)) return message.name === point ? (targets[0] ?? FIRST_ID + records[0]!.id) : undefined
    return this.targetsAt(point)
      .filter(id => message.step.ids.includes(id))
      .find(id => this.nameFor(id, message) === point)
  }

  /** Calls to several hosts may share the name of a point, but a response belongs to the host of the baseline. */
  private isForOtherHost({ point, response }: AimedFault, { step }: InterceptedMessage): boolean {
    const origin = response && this.plan.baseline.points.find(({ name }) => name === point)?.scope
    return origin !== undefined && withoutPort(origin) !== withoutPort(step.scope ?? '')
  }

  /** Stalls replication before a crash. Followers fetch within a millisecond, so otherwise acks=1 would never lose. */
  private delayReplication(wanted: string, { name, step, peer }: InterceptedMessage): void {
    const isAimed = name.startsWith('before') && wanted.split(/ #| for /)[0] === `after ${step.name}`
    if (!isAimed || step.acks !== 1 || !step.ids.some(id => this.targetsAt(wanted).includes(id))) return
    this.cluster.applyInput([
      'fault',
      { kind: 'stall-replication', target: { host: peer! }, durationUs: REPLICATION_STALL_US },
    ])
  }

  /**
   * Returns the records at which a fault may hit this point. If only some records reach the point, all are targets,
   * unless the input is generated: then the batch has already chosen targets that may take different paths.
   */
  private targetsAt(point: string): readonly number[] {
    const { batch, baseline, experiment } = this.plan
    const { tracker } = this.cluster
    // Other input keeps its targets, because the tokens of earlier releases must hit the same records.
    const preferred = this.preferred?.filter(id => tracker.labelOf(id).sample ?? tracker.mayBeFiltered(id)) ?? []
    if (preferred.length > 0 || experiment[0]!.sample !== undefined) return preferred
    const isBranch = baseline.points.find(({ name }) => name === point)?.isBranch === true
    const isGenerated = hasStoredInput(batch.records.filter(({ id }) => !tracker.entityOf(FIRST_ID + id)))
    return isBranch && !isGenerated ? batch.records.map(({ id }) => FIRST_ID + id) : batch.targets
  }

  private nameFor(id: number, { name }: InterceptedMessage): string {
    const occurrence = (this.seen.get(`${id} ${name}`) ?? 0) + 1
    this.seen.set(`${id} ${name}`, occurrence)
    return pointName(name, occurrence, this.plan.baseline.pointsNameFeed ? this.cluster.tracker.feedOf(id) : undefined)
  }
}
