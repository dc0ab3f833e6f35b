/** Injects the faults of one round, each when its moment comes, while the message of that moment is held. */
import { UNTIL_HEALED } from '../../nemesis/faults/define-fault.ts'
import type { FaultAction } from '../../nemesis/fault.ts'
import { type Millis, msToUs } from '../../base/time.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { Hold } from '../runtime/process/contract.ts'
import { hasStoredInput } from '../../config/input.ts'
import { FIRST_ID } from '../traces.ts'
import type { Batch } from './batches.ts'
import { type Habits, momentName, PERIODIC_MS } from './habits.ts'
import type { Round, RoundFault } from './round.ts'
import { type Moment, patient, type Stage } from './stage.ts'

/** Other threads of the process go on for this time while a write is held. */
const HOLD_MS = 1_000
/** A longer time between two commits is not waited for. */
const MAX_COMMIT_HOLD_MS = 7_000
/** Until a successor starts. */
const RESTART_US = msToUs(50)
const BROKER_DOWN_US = msToUs(1_000)
/** Longer than the session of a broker, so that a follower leads before the delayed records arrive. */
const CLOG_US = msToUs(3_500)
/** A process has noticed SIGTERM by then. */
const SIGNAL_MS = 1_000
/** Another instance learns of a rebalance by its next heartbeat, and may have to restore a state. */
const TAKE_OVER_MS = 15_000
/** It may then wait for a lock that the paused one holds. */
const LOCKED_MS = 1_500

interface Aimed extends Moment {
  readonly stage: Stage
  readonly target: number
  readonly habits: Habits
  /** The next fault of the round may come. */
  injected(action?: FaultAction): void
}

/** A commit by a timer, or by a thread that does not wait, passes a record whose write is still on its way. */
function holdMsOf({ commitMs = 0, commitsEarly }: Habits): Millis {
  const waitMs = commitsEarly ? Infinity : commitMs > PERIODIC_MS ? commitMs : 0
  return Math.min(waitMs + patient(HOLD_MS), MAX_COMMIT_HOLD_MS)
}

const INJECT: Readonly<Record<RoundFault, (aimed: Aimed) => Promise<void>>> = {
  async kill({ stage, step, host, target, habits, injected, name }) {
    if (step.kind === 'write' && name.startsWith('before'))
      await stage.until(() => stage.ways.committedAt(target) !== undefined, holdMsOf(habits))
    injected({ kind: 'crash', machine: false, target: { host }, durationUs: RESTART_US })
    await stage.until(() => false, RESTART_US / 1_000)
  },

  async pause({ stage, host, target, injected }) {
    const { ways, instances } = stage
    injected({ kind: 'pause', target: { host }, durationUs: UNTIL_HEALED })
    stage.enter(['expire', host])
    const pausedAt = stage.now
    const ofOthers = () => ways.passed(target).filter(one => one.host !== host && one.time >= pausedAt)
    const isPassed = (): boolean => ways.isCommitted(target)
    if (instances.size > 1) await stage.until(() => isPassed() || ofOthers().length > 0, patient(TAKE_OVER_MS))
    await stage.until(() => isPassed() && ofOthers().length > 0, patient(LOCKED_MS))
    stage.enter(['heal', host])
  },

  async deploy({ stage, host, injected, step }) {
    const process = stage.instances.get(host)
    injected({ kind: 'deploy', target: { host }, gapUs: RESTART_US })
    if (step.kind !== 'fetch') await stage.until(() => stage.instances.get(host) !== process, patient(SIGNAL_MS))
  },

  async cut({ stage, host, peer = 'a host outside', name, cut, injected }) {
    const message = name.startsWith('before') ? 'its request does not arrive' : 'the response does not arrive'
    stage.tell({ cut: host, text: `the connection of ${host} to ${peer} is reset ${name}, so ${message}` })
    cut()
    injected()
  },

  async crash({ peer, cut, injected, step, name }) {
    injected({ kind: 'crash', machine: false, target: { host: peer! }, durationUs: BROKER_DOWN_US })
    // An acknowledgement of the leader alone is believed, although the records are gone.
    if (step.acks !== 1 || name.startsWith('before')) cut()
  },
}

export class Injection {
  /** Number of faults that were injected. */
  count = 0
  /** Number of faults that are being injected. */
  private busy = 0
  /** Whether the next fault waits for its moment. */
  private isArmed = true
  /** By record and moment, how often it has come since the last fault. */
  private readonly seen = new Map<string, number>()
  private readonly stage: Stage
  private readonly round: Round
  private readonly batch: Batch
  private readonly habits: Habits

  constructor(stage: Stage, round: Round, batch: Batch, habits: Habits) {
    this.stage = stage
    this.round = round
    this.batch = batch
    this.habits = habits
  }

  get isBusy(): boolean {
    return this.busy > 0
  }

  readonly aim = (moment: Moment): Hold => {
    const { stage, habits } = this
    const next = this.round[this.count]
    if (next === undefined || !this.isArmed) return undefined
    if (next.fault === 'crash') this.delayReplication(next.moment, moment)
    const target = this.targetsAt(next.moment)
      .filter(id => moment.step.ids.includes(id))
      .find(id => this.nameFor(id, moment) === next.moment)
    if (target === undefined || (next.fault === 'crash' && !moment.isKafka)) return undefined
    this.isArmed = false
    this.busy++
    const injected = (action?: FaultAction): void => {
      const asked = stage.trial.nemesis!.nextId
      if (action !== undefined) stage.enter(['fault', action])
      // The nemesis refuses a fault for a process that has ended meanwhile.
      if (action !== undefined && !stage.trial.nemesis!.fired.some(({ id }) => id === asked)) return
      this.count++
      this.isArmed = true
      this.seen.clear()
      stage.ways.progressAt = stage.now
    }
    const aimed = { ...moment, stage, target, habits, injected }
    // A process that is killed or told to stop at this moment has its records.
    const isDelivered = moment.step.kind === 'fetch' && (next.fault === 'kill' || next.fault === 'deploy')
    // Later, so that a response that is not held has been written.
    const done = new Promise(resolve => setImmediate(resolve))
      .then(() => INJECT[next.fault](aimed))
      .finally(() => {
        this.busy--
        stage.ways.progressAt = stage.now
      })
    if (!isDelivered) return done
    done.catch((error: unknown) => stage.fail(error))
    return undefined
  }

  /** Followers fetch within a millisecond, so otherwise no crash would show what acks=1 risks. */
  private delayReplication(wanted: string, { name, step, peer }: Moment): void {
    const isAimed = name.startsWith('before') && wanted.split(/ #| for /)[0] === `after ${step.name}`
    if (!isAimed || step.acks !== 1 || !step.ids.some(id => this.targetsAt(wanted).includes(id))) return
    const { stage } = this
    for (const { host } of brokersOf(stage.trial.plan.cluster))
      if (host !== peer)
        stage.enter(['fault', { kind: 'clog', from: { host: peer! }, to: { host }, durationUs: CLOG_US }])
  }

  /** With generated input, the batch has already chosen targets that may take different paths. */
  private targetsAt(moment: string): readonly number[] {
    const { records, targets } = this.batch
    const isBranch = this.habits.moments.find(({ name }) => name === moment)?.isBranch === true
    return isBranch && !hasStoredInput(records) ? records.map(({ id }) => FIRST_ID + id) : targets
  }

  private nameFor(id: number, { name }: Moment): string {
    const occurrence = (this.seen.get(`${id} ${name}`) ?? 0) + 1
    this.seen.set(`${id} ${name}`, occurrence)
    return momentName(name, occurrence, this.habits.namesFeeds ? this.stage.ways.feedOf(id) : undefined)
  }
}
