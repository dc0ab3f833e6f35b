/**
 * Runs the `nemesis` function of a user's workload, and passes its faults to the trial's `Nemesis`. The function
 * belongs to no machine, so no fault hits it. It runs in turns: at the start of the fault phase, and when one of its
 * sleeps or timers ends. Whatever else resumes it, such as a socket, would differ in a replay, so it is an error.
 */
import { fits } from '../../base/schema.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type {
  ClientOperation,
  FaultTarget,
  NemesisContext,
  NemesisFault,
} from '../../../workloads/user/nemesis-context.ts'
import { noteRealResource } from '../../../workloads/user/globals/real-resources.ts'
import { keepContextsAfterTrials, VirtualGlobals } from '../../../workloads/user/globals/virtual-globals.ts'
import { checkTime } from '../../../workloads/user/scripts/check-arguments.ts'
import { thrownAt } from '../../../workloads/user/scripts/thrown-at.ts'
import type { DrivenTrial } from '../../backend/backend.ts'
import { draw32, unit } from '../../base/random.ts'
import { shownValue } from '../../base/text/shown-value.ts'
import type { Future } from '../../base/task.ts'
import { type Micros, msToUs, US_PER_MS } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { duration } from '../../base/text/words.ts'
import { definitionOf, type FaultAction, type FaultFamily, actionSchema, UNTIL_HEALED } from '../../nemesis/fault.ts'
import type { Nemesis } from '../../nemesis/nemesis.ts'
import { FIRST_NEMESIS_ID, type NemesisPlan } from '../../plan/nemesis-plan.ts'
import type { Timer } from '../../simulator/api/env.ts'
import { NemesisTargets } from './nemesis-targets.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import { hasUserState, type UserState } from '../../../workloads/user/user-state.ts'

/** The fault phase waits at most this long for the function to return, so that a short plan does not cut it off. */
const OVERTIME_MS = 20_000
/** More calls than this in one turn are a loop that never sleeps. */
const MAX_CALLS_AT_ONCE = 100_000
const ONLY_SLEEP = 'await only nemesis.sleep(ms) or timers: no sockets or files'

interface Trial extends DrivenTrial {
  readonly workload: Workload
  readonly runState: UserState
  /** Completes when the fault phase is over. */
  readonly stopClients: Future<void>
}

type Targets = FaultTarget | readonly FaultTarget[]
const skippedFault = (why: string): NemesisFault => ({ skipped: why, targets: [], heal() {} })

export class UserNemesis {
  readonly overtimeUs: Micros
  private readonly trial: Trial
  private readonly nemesis: Nemesis
  private readonly plan: NemesisPlan
  private readonly targets: NemesisTargets
  private readonly stopsAt: Micros
  private readonly history: ClientOperation[] = []
  /** The number of the trial's operations that were examined for `history`. */
  private examined = 0
  private nextId = FIRST_NEMESIS_ID
  private draws = 0
  private sleeps = 0
  private callsAtOnce = 0
  /** Turns that have begun and not ended. Several sleeps may end at one instant. */
  private turns = 0
  private isDone = false
  /** The number of faults that were skipped because the run does not have their family. */
  private excluded = 0
  /** The family of a fault that the backend could not inject. */
  private impossible: FaultFamily | undefined = undefined
  /** The first mistake of the function. It ends the run even if the function catches it. */
  private mistake: TrialError | undefined = undefined

  /** @throws TrialError('config') if the workload has no such function */
  constructor(trial: Omit<Trial, 'runState'>, nemesis: Nemesis, plan: NemesisPlan) {
    const { workload, world } = trial
    const script = workload.kind === 'script' ? workload.definition.nemesis : undefined
    if (script === undefined || !hasUserState(trial))
      throw new TrialError(
        'config',
        `workload '${workload.name}' has no nemesis`,
        'the plan was made with another version of the workload',
      )
    this.trial = trial
    this.nemesis = nemesis
    this.plan = plan
    this.targets = new NemesisTargets(trial.plan, trial.view, asUserWorkload(workload)?.userCode.hosts ?? {})
    this.overtimeUs = OVERTIME_MS * plan.millisecondUs
    this.stopsAt = world.now + trial.plan.timing.chaosUs
    const started = new Promise<void>(start => this.turnAfter(0, start))
    started
      .then(() => this.globals().run(() => script(this.context())))
      .then(
        () => (this.isDone = true),
        (error: unknown) => this.fail(error),
      )
  }

  readonly hasReturned = (): boolean => this.isDone

  private get hasAsked(): boolean {
    return this.nextId > FIRST_NEMESIS_ID
  }

  /** Why the trial has not tested what the user meant. */
  get whyUnchecked(): string | undefined {
    if (this.impossible !== undefined)
      return `this backend cannot inject the ${this.impossible} faults of the nemesis; leave that family out of --faults`
    if (this.hasAsked && this.excluded === this.nextId - FIRST_NEMESIS_ID)
      return 'the nemesis has injected nothing, because --faults leaves out the families of its faults'
    if (this.isDone || this.hasAsked) return undefined
    const waited = duration(this.trial.plan.timing.chaosUs + this.overtimeUs)
    return `the nemesis was stopped after ${waited}, before its first fault`
  }

  private context(): NemesisContext {
    const { trial, targets } = this
    const durationUs = UNTIL_HEALED
    const on = (target: FaultTarget, actionOn: (target: { readonly host: string }) => FaultAction): NemesisFault =>
      this.inject([[target]], ([hosts]) => actionOn({ host: hosts![0]! }))
    // A loop that still waits for the moment of its first fault must not end as if it had tested something.
    const isStopping = (): boolean => !this.mayAct() || (trial.world.now >= this.stopsAt && this.hasAsked)
    const history = (): readonly ClientOperation[] => (this.mayAct() ? this.clientOperations() : [])
    return {
      clients: targets.clients.map(targets.nameOf),
      brokers: [...trial.view.brokers],
      get history() {
        return history()
      },
      get isStopping() {
        return isStopping()
      },
      sleep: ms => this.sleep(ms),
      random: () => (this.mayAct() ? unit(draw32(trial.plan.rootKey, 'nemesis', this.draws++)) : 0),
      partition: (group, options) => this.partition(group, options?.from),
      crash: (which, options) =>
        on(which, target => ({ kind: 'crash', target, machine: options?.powerFailure === true, durationUs })),
      shutDown: which => on(which, target => ({ kind: 'restart', target: this.server(target), durationUs })),
      pause: which => on(which, target => ({ kind: 'pause', target, durationUs })),
      skewClock: (which, ms) =>
        on(which, target => timed('skewClock', ms, { kind: 'clock-step', target, stepMs: Math.round(ms), durationUs })),
      slow: (which, ms) =>
        on(which, target => timed('slow', ms, { kind: 'slow', target, extraUs: Math.round(msToUs(ms)), durationUs })),
      resetConnections: which => on(which, target => ({ kind: 'break', target })),
      healAll: () => {
        if (this.mayAct()) for (let id = FIRST_NEMESIS_ID; id < this.nextId; id++) this.nemesis.heal(id)
      },
    }
  }

  private sleep(ms: number): Promise<void> {
    this.checked(() => checkTime('sleep', ms))
    return new Promise(wake => void this.timer(ms, wake))
  }

  private timer(ms: number, callback: () => void): Timer {
    let isPending = this.mayAct()
    const cancel = (): void => {
      if (isPending) this.sleeps--
      isPending = false
    }
    if (!isPending) return { cancel }
    this.sleeps++
    this.turnAfter(Math.min(UNTIL_HEALED, Math.max(1, ms) * this.plan.millisecondUs), () => {
      if (!isPending) return
      cancel()
      callback()
    })
    return { cancel }
  }

  /** The function reads the true time of the simulation, and its timers are sleeps. */
  private globals(): VirtualGlobals {
    const { world, plan, runState } = this.trial
    return new VirtualGlobals({
      now: () => {
        // Ends a loop that reads the clock without waiting.
        this.mayAct()
        return world.now
      },
      wallClock: () => world.simulation.wallClock,
      timer: (delay, callback) => this.timer(delay / US_PER_MS, () => void (this.isDone || callback())),
      draw: index => draw32(plan.rootKey, 'nemesis-globals', index),
      fail: error => void this.fail(error),
      creates: type => {
        if (noteRealResource(runState, 'the nemesis', type)) keepContextsAfterTrials()
      },
    })
  }

  /** The promise jobs of the function run between the event that resumes it and the next one. */
  private turnAfter(delay: Micros, resume: () => void): void {
    const { world, stopClients } = this.trial
    world.schedule(delay, () => {
      if (stopClients.isSettled) return
      this.turns++
      this.callsAtOnce = 0
      resume()
      world.simulation.edge.touched()
      world.schedule(0, () => {
        this.turns--
        if (!this.isDone && this.sleeps === 0)
          this.fail(new TrialError('config', 'it waits for something outside the simulation', ONLY_SLEEP))
      })
    })
  }

  /** False after the fault phase, and outside of a turn. */
  private mayAct(): boolean {
    if (++this.callsAtOnce > MAX_CALLS_AT_ONCE)
      throw this.fail(new TrialError('config', 'it loops without waiting', 'await nemesis.sleep(ms) in each round'))
    if (this.trial.stopClients.isSettled) return false
    if (this.turns === 0)
      this.fail(new TrialError('config', 'it was resumed by something outside the simulation', ONLY_SLEEP))
    return this.mistake === undefined
  }

  private checked<T>(check: () => T): T {
    try {
      return check()
    } catch (error) {
      throw this.fail(error)
    }
  }

  /** Ends the run at its next event. */
  private fail(error: unknown): TrialError {
    if (this.mistake !== undefined) return this.mistake
    const place = thrownAt(error)
    const [what, hint] =
      error instanceof TrialError
        ? [`cannot run: ${error.message}`, error.hint]
        : [`threw ${String(error)}`, 'a nemesis only injects faults; assertions belong in `check`']
    const subject = `the nemesis of workload '${this.trial.workload.name}'`
    const mistake = new TrialError('config', `${subject} ${what}${place === undefined ? '' : ` (${place})`}`, hint)
    this.trial.world.schedule(0, () => {
      throw mistake
    })
    return (this.mistake = mistake)
  }

  private partition(group: Targets, from: Targets | undefined): NemesisFault {
    const named = (from === undefined ? [group] : [group, from]).map(side => [side].flat())
    return this.inject(named, ([hosts = [], others]) => ({
      kind: 'partition',
      shape: 'one',
      direction: 'both',
      target: { host: hosts[0]! },
      sides: { group: hosts, from: others },
      durationUs: UNTIL_HEALED,
    }))
  }

  /** @param actionOn gets the hosts of each list of targets */
  private inject(
    named: readonly (readonly FaultTarget[])[],
    actionOn: (hosts: readonly (readonly string[])[]) => FaultAction,
  ): NemesisFault {
    if (!this.mayAct()) return skippedFault('the fault phase is over')
    const { trial, targets, nemesis, plan } = this
    const id = this.nextId++
    const hosts = this.checked(() =>
      named.map((side, index) =>
        side.map((one, place) => targets.hostOf(one, draw32(trial.plan.rootKey, 'nemesis-target', id, index, place))),
      ),
    )
    if (!hosts.every(isFound)) return skippedFault(nemesis.skip(id, 'no such target now'))
    const action = this.checked(() => actionOn(hosts))
    const { family, needs } = definitionOf(action.kind)
    if (plan.only?.includes(id) === false) return skippedFault(nemesis.skip(id, 'shrinking has removed it'))
    if (!plan.families.includes(family)) {
      this.excluded++
      return skippedFault(nemesis.skip(id, `the run has no faults of the family '${family}'`))
    }
    if (needs.some(need => !trial.world.capabilities.includes(need))) this.impossible = family
    const why = nemesis.injectWithinBudget(id, action)
    if (why !== undefined) return skippedFault(why)
    return {
      skipped: undefined,
      targets: [...new Set(hosts[0])].map(targets.nameOf),
      heal: () => (this.mayAct() ? nemesis.heal(id) : undefined),
    }
  }

  private server(target: { readonly host: string }): { readonly host: string } {
    if (this.trial.world.hosts.includes(target.host)) return target
    const name = this.targets.nameOf(target.host)
    throw new TrialError(
      'config',
      `shutDown was given the client '${name}'`,
      'it stops servers; use crash for a client',
    )
  }

  /** Copies, so that the function cannot change what the checkers see. */
  private clientOperations(): readonly ClientOperation[] {
    const { operations } = this.trial.recorder.history
    for (const operation of operations.slice(this.examined)) {
      const { node = '' } = operation
      if (this.targets.clients.includes(node))
        this.history.push({ ...structuredClone(operation), client: this.targets.nameOf(node) })
    }
    this.examined = operations.length
    return [...this.history]
  }
}

const isFound = (hosts: readonly (string | undefined)[]): hosts is string[] =>
  hosts.length > 0 && !hosts.includes(undefined)

/** @throws TrialError('config') if the time that the user has given makes no valid action */
function timed(call: string, ms: unknown, action: FaultAction): FaultAction {
  if (typeof ms === 'number' && fits(actionSchema, action)) return action
  throw new TrialError(
    'config',
    `${call} was given ${shownValue(ms)}`,
    `it takes milliseconds: ${call}('broker-1', 500)`,
  )
}
