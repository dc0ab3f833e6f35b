/**
 * A session while it runs: the simulation on a real clock, the real processes, and the gates at which their messages
 * pass or are held. Everything that enters the simulation is recorded.
 */
import { availableParallelism, loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { LiveClock } from '../../backend/served/live-clock.ts'
import type { ServiceDriver } from '../../backend/served/service-backend.ts'
import { rejectDatabaseCrash } from '../../base/database-failure.ts'
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../env/observation.ts'
import type { Json } from '../../history/operation.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import type { RunningTrial } from '../../trial/running-trial.ts'
import type { CallGate, Hold, LiveSession, Wire, WireGate } from '../runtime/process/contract.ts'
import type { Masks } from '../runtime/process/secrets/masks.ts'
import type { HttpRequest } from '../runtime/runtime.ts'
import { isTelemetry } from '../traces.ts'
import { noRequestedTopics } from '../traffic/requested-topics.ts'
import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { type RoundEvent, ROUNDS_HOST } from '../workload/round-state.ts'
import { Attribution, type AttributionRules } from './attribution.ts'
import { type KafkaProcess, KafkaSteps } from './kafka-steps.ts'
import { StatementSteps, stepOfCall } from './statement-steps.ts'
import { type Step, Ways } from './ways.ts'

type Rest<T> = T extends readonly [unknown, ...infer R] ? R : never

/** A message of a record that is about to pass. */
export interface Moment {
  /** Such as `before OffsetCommit`. */
  readonly name: string
  readonly step: Step
  readonly host: string
  /** Undefined: a host outside. */
  readonly peer: string | undefined
  readonly isKafka: boolean
  cut(): void
}

export interface Instance extends KafkaProcess {
  isRunning: boolean
  /** How often a process of this machine has ended by itself, other than in good order after reading. */
  readonly ends: number
}

const KINDS: readonly ObservationKind[] = ['process-started', 'process-stopped', 'became-leader']
const LOOK_EVERY_MS = 20
/** The wall clocks of the cluster are set when they are off by more. */
const CLOCK_ERROR_MS = 1_000
const MAX_FAILED_STATEMENTS = 3
const MAX_SLOWDOWN = 4
const LOAD_EVERY_MS = 2_000

export class Stage implements LiveSession, Observer {
  readonly inputs: SessionInput[] = []
  readonly ways = new Ways(() => this.now)
  readonly attribution: Attribution
  readonly topics = noRequestedTopics()
  readonly instances = new Map<string, Instance>()
  /** The first ones, each with its error. */
  readonly failedStatements = new Set<string>()
  /** Called for each moment. */
  aim: (moment: Moment) => Hold = () => undefined
  /** When a process last sent something to a database. */
  queriedAt: Micros = -Infinity
  /** A process has read its topics and then ended in good order by itself: it relies on being started again. */
  endsWhenIdle = false
  /** Set by `attach`. */
  trial!: RunningTrial
  private clock: LiveClock | undefined = undefined
  private start: Micros = 0
  private failure: { readonly error: unknown } | undefined = undefined
  private readonly topicNames = new Map<string, string>()
  private readonly masks: Masks

  constructor(hosts: readonly string[], masks: Masks, rules?: AttributionRules) {
    this.attribution = new Attribution(this.ways, () => this.now, rules)
    this.masks = masks
    for (const host of hosts) this.instances.set(host, instanceOf(false, 0))
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation, host: string): void {
    if (event.kind === 'became-leader') return void this.topicNames.set(event.topicId, event.topic)
    const { ends, isReading = false } = this.instances.get(host) ?? {}
    if (ends === undefined) return
    const hasEnded = event.kind === 'process-stopped' && event.how === 'halt'
    const wasIdle = hasEnded && isReading && event.reason === CLEAN_EXIT
    this.endsWhenIdle ||= wasIdle
    this.instances.set(host, instanceOf(event.kind === 'process-started', hasEnded && !wasIdle ? ends + 1 : ends))
    // Nobody waits for the session of a dead member.
    if (event.kind === 'process-stopped') setImmediate(() => this.enter(['expire', host]))
  }

  attach(trial: RunningTrial): void {
    this.trial = trial
    this.start = trial.world.now
  }

  /** Starts the clients, and lets virtual time follow real time. */
  begin(turned: () => void): void {
    const { trial } = this
    trial.clients.startAll(trial.world)
    this.clock = new LiveClock(trial.simulation, {
      turned: () => {
        this.setClocks()
        turned()
      },
      failed: error => this.fail(error),
    })
    this.clock.start()
    this.setClocks()
  }

  end(): void {
    this.enter(['end'])
    this.clock?.stop()
  }

  get now(): Micros {
    return this.trial?.world.now ?? 0
  }

  enter(input: Rest<SessionInput>): void {
    this.clock?.enter(() => {
      const dated = [this.now - this.start, ...input] as unknown as SessionInput
      this.inputs.push(dated)
      ;(this.trial.driver as ServiceDriver).apply(dated)
    })
  }

  input(host: string, event: Json): void {
    this.enter(['service', host, event])
  }

  tell(event: RoundEvent): void {
    this.enter(['service', ROUNDS_HOST, event])
  }

  /** Adds what is known only after the run to the end of its recording. */
  append(event: RoundEvent): void {
    const input: SessionInput = [this.inputs.at(-1)![0], 'service', ROUNDS_HOST, event]
    this.inputs.splice(-1, 0, input)
    ;(this.trial.driver as ServiceDriver).apply(input)
  }

  accepts(host: string, port: number): boolean {
    return this.trial.simulation.machine(host).process?.network.acceptor(port) !== undefined
  }

  fail(error: unknown): void {
    this.failure ??= { error }
  }

  gate(wire: Wire, cut: () => void): WireGate {
    const { ways, topics } = this
    const { host, peer } = wire
    const isKafka = wire.protocol === 'kafka'
    const reader = isKafka
      ? new KafkaSteps(this.instances.get(host)!, { ways, topics, topicOf: id => this.topicNames.get(id) })
      : new StatementSteps(wire, this.trial.outside, ways.has, text => {
          if (this.failedStatements.size < MAX_FAILED_STATEMENTS) this.failedStatements.add(text)
        })
    const place = { host, peer, isKafka, cut }
    // Statements are recorded as they are, but a secret in a key of Redis must not get into a token.
    const named = (steps: readonly Step[]): readonly Step[] =>
      isKafka ? steps : steps.map(step => ({ ...step, name: this.masks.hideInName(step.name) }))
    return {
      request: bytes => {
        if (!isKafka) this.queriedAt = this.now
        return this.pass('before', named(reader.request(bytes)), place)
      },
      response: bytes => this.pass('after', named(reader.response(bytes)), place),
    }
  }

  callGate(host: string, call: HttpRequest, cut: () => void): CallGate {
    const steps = isTelemetry(call) ? [] : [stepOfCall(call, this.ways.has)]
    const place = { host, peer: undefined, isKafka: false, cut }
    return { request: () => this.pass('before', steps, place), response: () => this.pass('after', steps, place) }
  }

  /**
   * Waits in virtual time, which is paused while this process does not get the processor.
   * @returns false if the time is over first
   * @throws what has ended the session
   */
  async until(condition: () => boolean, limitMs: Millis = Infinity): Promise<boolean> {
    const end = this.now + limitMs * 1_000
    for (;;) {
      if (this.failure !== undefined) throw this.failure.error
      rejectDatabaseCrash(this.trial.simulation.crashes, this.trial.workload.database)
      if (condition()) return true
      if (this.now >= end) return false
      await sleep(LOOK_EVERY_MS)
    }
  }

  /** Whether nothing new has happened to any record for this time, or for longer on a busy machine. */
  isQuietFor(ms: Millis): boolean {
    return this.now - this.ways.progressAt >= msToUs(patient(ms))
  }

  private pass(phase: 'before' | 'after', steps: readonly Step[], place: Omit<Moment, 'name' | 'step'>): Hold {
    const holds: Promise<void>[] = []
    for (const message of merged(steps)) {
      const step = this.attribution.pass(phase, message, place.host)
      const hold = step && this.aim({ ...place, name: `${phase} ${step.name}`, step })
      if (hold !== undefined) holds.push(hold.catch((error: unknown) => this.fail(error)))
    }
    return holds.length === 0 ? undefined : Promise.all(holds).then(() => undefined)
  }

  private setClocks(): void {
    const behindMs = Date.now() - this.trial.simulation.wallClock
    if (behindMs > CLOCK_ERROR_MS) this.enter(['clock', behindMs])
  }
}

/** Both numbers come from files of the system, and waits ask for them all the time. */
const slowdown = { factor: 1, readAt: -Infinity }

/** A time that is enough on a free machine, for the present load. */
export function patient(ms: Millis): Millis {
  if (performance.now() - slowdown.readAt > LOAD_EVERY_MS) {
    slowdown.readAt = performance.now()
    slowdown.factor = Math.min(MAX_SLOWDOWN, Math.max(1, loadavg()[0]! / availableParallelism() / 2))
  }
  return Math.round(ms * slowdown.factor)
}

const instanceOf = (isRunning: boolean, ends: number): Instance => ({
  isRunning,
  ends,
  hasConnected: false,
  isReading: false,
  inTransaction: new Map(),
})

/** One message may name a topic for each of its partitions. */
function merged(steps: readonly Step[]): readonly Step[] {
  const byName = new Map<string, Step>()
  for (const step of steps)
    byName.set(step.name, { ...step, ids: [...new Set([...(byName.get(step.name)?.ids ?? []), ...step.ids])] })
  return [...byName.values()]
}
