/**
 * Runs the simulated cluster on a real clock, so that real processes can talk to it. Every input to the simulation is
 * recorded, so that the run can be replayed without the processes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LiveClock } from '../../backend/served/live-clock.ts'
import type { ServiceDriver } from '../../backend/served/service-backend.ts'
import { databaseFailure } from '../../base/database-failure.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import type { RunningTrial } from '../running-trial.ts'
import { credentialsOfSession } from '../../service/hosting/secrets/run-credentials.ts'
import { type ExperimentEvent, RUNNER_HOST } from '../../service/hosting/workload/experiment-state.ts'
import { noteHeldCredentials } from './held-credentials.ts'
import { asService } from '../../../workloads/kinds.ts'
import type { RunState } from '../../../workloads/run-state.ts'

/** An input without its first element, which is its time. */
type WithoutTime<T> = T extends readonly [unknown, ...infer R] ? R : never

const POLL_INTERVAL_MS = 20
/** The wall clocks of the cluster are corrected when they lag behind real time by more than this. */
const MAX_CLOCK_LAG_MS = 1_000

export abstract class LiveSimulation<State extends RunState> {
  /** The recording of the run. */
  readonly inputs: SessionInput[] = []
  /** Maps each host to its current process. A restart replaces the entry with a new object. */
  abstract readonly instances: ReadonlyMap<string, { readonly program: string | undefined }>
  /** Set by `attach`. */
  trial!: RunningTrial<State>
  private clock: LiveClock | undefined = undefined
  private startedAt: Micros = 0
  private failure: { readonly error: unknown } | undefined = undefined

  attach(trial: RunningTrial<State>): void {
    this.trial = trial
    this.startedAt = trial.world.now
  }

  /** Starts the simulated clients, and lets virtual time follow real time. `onAdvance` is called after each advance. */
  begin(onAdvance: () => void): void {
    const { trial } = this
    trial.clients.startAll(trial.world)
    this.clock = new LiveClock(trial.simulation, {
      turned: () => {
        this.correctClocks()
        onAdvance()
      },
      failed: error => this.fail(error),
    })
    this.clock.start()
    this.correctClocks()
  }

  end(): void {
    this.applyInput(['end'])
    this.clock?.stop()
    noteHeldCredentials(this.inputs, host => this.instances.has(host), credentialsOfSession(this))
  }

  get now(): Micros {
    return this.trial?.world.now ?? 0
  }

  get elapsedMs(): Millis {
    return Math.round((this.now - this.startedAt) / 1_000)
  }

  hostsOf(program: string | undefined): readonly string[] {
    return [...this.instances].flatMap(([host, one]) => (one.program === program ? host : []))
  }

  /** Records an input with the current time, and applies it to the simulation. */
  applyInput(input: WithoutTime<SessionInput>): void {
    this.clock?.enter(() => {
      const timedInput = [this.now - this.startedAt, ...input] as unknown as SessionInput
      this.inputs.push(timedInput)
      ;(this.trial.driver as ServiceDriver).apply(timedInput)
    })
  }

  /** Sends an event to the simulated client that feeds the input, and adds it to the recording. */
  recordEvent(event: ExperimentEvent): void {
    this.applyInput(['service', RUNNER_HOST, event])
  }

  /** Whether a simulated machine listens at this port. */
  accepts(host: string, port: number): boolean {
    return this.trial.simulation.machine(host).process?.network.acceptor(port) !== undefined
  }

  /** Ends the run with this error, which the current or next wait throws. */
  fail(error: unknown): void {
    this.failure ??= { error }
  }

  /**
   * Waits for a condition in virtual time, which is paused while the harness does not get the processor.
   * @returns false if the time is over first
   * @throws the error that has ended the run
   */
  async until(condition: () => boolean, limitMs: Millis = Infinity): Promise<boolean> {
    const end = this.now + limitMs * 1_000
    for (;;) {
      if (this.failure !== undefined) throw this.failure.error
      const service = asService(this.trial.workload)
      const failure = service?.storeFailure()
      if (failure !== undefined) throw failure
      const crash = this.trial.simulation.crashes.find(({ node }) => node === service?.database)
      if (crash !== undefined) throw databaseFailure(crash.error)
      if (condition()) return true
      if (this.now >= end) return false
      await sleep(POLL_INTERVAL_MS)
    }
  }

  async sleep(ms: Millis): Promise<void> {
    await this.until(() => false, ms)
  }

  private correctClocks(): void {
    const behindMs = Date.now() - this.trial.simulation.wallClock
    if (behindMs > MAX_CLOCK_LAG_MS) this.applyInput(['clock', behindMs])
  }
}
