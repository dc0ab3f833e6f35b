/** Periods in which an application reads no input: it is busy, paused, unsubscribed or subscribed elsewhere. */
import type { Task } from '../../src/base/task.ts'
import type { Micros } from '../../src/base/time.ts'
import type { Period } from '../../src/config/workload.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { GroupMember } from '../clients/group-member.ts'
import type { BuiltInState } from '../built-in-state.ts'

/** No topic has this name, so the group assigns nothing to a member that subscribes to it. */
const OTHER_TOPIC = 'not-created-yet'

type Periods = { readonly [name in 'busy' | 'elsewhere' | 'paused' | 'unsubscribed']?: Period }

export class Interruptions {
  private readonly env: Env
  private readonly runState: BuiltInState
  private readonly begin: Micros
  private readonly periods: Periods

  /** The periods count from now. */
  constructor(env: Env, runState: BuiltInState, periods: Periods) {
    this.env = env
    this.runState = runState
    this.begin = env.now()
    this.periods = periods
  }

  /** Called when all polled records are processed, because a consumer that unsubscribes may commit its positions. */
  *beforePoll(member: GroupMember): Task<void> {
    const { consumer } = member
    const { paused, unsubscribed } = this.periods
    if (this.restOf(unsubscribed) > 0) {
      yield* consumer.unsubscribe()
      yield* this.env.sleep(this.restOf(unsubscribed)).wait()
      member.subscribe(member.topics)
    }
    if (paused === undefined) return
    const isPaused = this.restOf(paused) > 0
    for (const { topic, partition } of consumer.assignment) {
      if (isPaused) consumer.pause(topic, partition)
      else consumer.resume(topic, partition)
    }
  }

  /** Called between a poll and the work on its records. `topics`: the usual subscription. */
  *afterPoll(member: GroupMember, topics: readonly string[]): Task<void> {
    const busyUs = this.restOf(this.periods.busy)
    if (busyUs > 0) yield* this.stayBusy(busyUs)
    const wanted = this.restOf(this.periods.elsewhere) > 0 ? [OTHER_TOPIC] : topics
    if (member.topics.join() === wanted.join()) return
    this.runState.subscriptionChanges++
    member.subscribe(wanted)
  }

  private get changes(): number {
    return this.runState.subscriptionChanges
  }

  private *stayBusy(busyUs: Micros): Task<void> {
    const before = this.changes
    yield* this.env.sleep(busyUs).wait()
    if (this.changes > before) this.env.observe({ kind: 'mark', name: 'subscription-changed-while-member-busy' })
  }

  /** 0 outside the period. */
  private restOf(period: Period | undefined): Micros {
    const now = this.env.now() - this.begin
    return period === undefined || now < period.at ? 0 : Math.max(0, period.at + period.forUs - now)
  }
}
