/**
 * Holds the state of a run with real processes while it is in progress: the simulated cluster, the status of each
 * process, and the gates. A gate sits on each connection of a process. Every request and response passes it, is
 * attributed to input records, and may be held back there so that a fault can be injected.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServiceDriver } from '../../backend/served/service-backend.ts'
import { GeneratedIds } from '../../base/names/generated-ids.ts'
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import type { Json } from '../../history/operation.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import { killOf } from '../../plan/sweep/experiment-faults.ts'
import type { RunningTrial } from '../running-trial.ts'
import { POSTGRES_HOST } from '../../service/databases/postgres-host.ts'
import type { CallGate, Hold, LiveSession, Wire, WireGate } from '../../service/hosting/process/contract.ts'
import type { Masks } from '../../service/hosting/secrets/masks.ts'
import { withoutTokens } from '../../base/secrets/url-tokens.ts'
import { credentialsOfSession } from '../../service/hosting/secrets/run-credentials.ts'
import type { HttpRequest } from '../../service/hosting/runtime.ts'
import { isTelemetry } from '../../service/hosting/telemetry.ts'
import { noRequestedTopics } from '../../service/hosting/traffic/requested-topics.ts'
import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { type ExperimentEvent, RUNNER_HOST } from '../../service/hosting/workload/experiment-state.ts'
import { Attribution, type AttributionRules } from './traffic/attribution.ts'
import { KafkaMessages } from '../../service/hosting/injection/kafka-messages.ts'
import { messageOfCall, StatementMessages } from '../../service/hosting/injection/statement-messages.ts'
import { type InjectionPoint, inProgram, isOfStart } from '../../config/injection-point.ts'
import { DatabaseNames } from './database-names.ts'
import { ProcessActivity } from './traffic/process-activity.ts'
import { RecordTracker } from './traffic/record-tracker.ts'
import { type FollowIds, mergeMessages, type ServiceMessage } from '../../service/hosting/injection/service-message.ts'
import { KafkaFrames } from './traffic/kafka-frames.ts'
import { LiveSimulation } from './live-simulation.ts'
import { MAX_FAILED_STARTS, scaledTimeout, SURVEY_CRASHES, SURVEY_RESTART_MS } from './wait-limits.ts'
import type { RecordedEvent } from '../../service/hosting/process/events.ts'
import { StartOrder } from './start-order.ts'
import type { Conditions } from '../../config/conditions.ts'
import { idsOrEntities } from '../../service/hosting/injection/input-records.ts'
import type { Instance, Readiness } from './instance-state.ts'
import type { ServiceState } from '../../service/hosting/service-state.ts'

/** A request or response that a gate has intercepted, and that has not been delivered yet. */
export interface InterceptedMessage {
  /** The name of the injection point, such as `before OffsetCommit`. */
  readonly point: string
  readonly message: ServiceMessage
  readonly host: string
  /** The simulated machine at the other end, or undefined for an external host. */
  readonly peer: string | undefined
  /** Resets the connection, so that the message is never delivered. */
  cut(): void
}

const OBSERVED_KINDS: readonly ObservationKind[] = [
  'process-started',
  'process-stopped',
  'became-leader',
  'service-requested',
]
/** An HTTP request from the trial is tracked like the fetch of a record. */
const REQUEST = { name: 'Request', kind: 'fetch', protocol: 'http' } as const
const MAX_FAILED_STATEMENTS = 3
/**
 * Under the condition `latency`, this many slow calls in a row may pass without counting as progress, because they name
 * no record or repeat an earlier call.
 */
const MAX_UNTRACKED_CALLS = 4

export class LiveCluster extends LiveSimulation<ServiceState> implements LiveSession, Observer {
  readonly tracker = new RecordTracker(
    () => this.now,
    id => this.trial.runState.experiments.requestOutcomes.get(id),
  )
  readonly attribution: Attribution
  readonly activity = new ProcessActivity(() => this.now)
  /** The injection points of startup requests, such as JoinGroup, in the order in which they first came. */
  readonly startPoints = new Map<string, InjectionPoint>()
  /** The programs that are known to read topics. It is only filled for a service with several programs. */
  readonly readingPrograms = new Set<string>()
  /** The programs that have written after fetching records. It is only filled for a service with several programs. */
  readonly writingPrograms = new Set<string>()
  readonly topics = noRequestedTopics()
  readonly databaseNames = new DatabaseNames()
  readonly instances = new Map<string, Instance>()
  /** The first few statements that have failed, each with its error. */
  readonly failedStatements = new Set<string>()
  /** This hook is called at each injection point, and may hold the message back. */
  intercept: (message: InterceptedMessage) => Hold = () => undefined
  /** When a process last sent something to a database. */
  lastQueryAt: Micros = -Infinity
  /** Whether a process has read its topics and then exited cleanly by itself, relying on being restarted. */
  exitsWhenIdle = false
  /** Whether this run is for `trial init` or `trial doctor`. A crashing process then gets little time to recover. */
  isSurvey = false
  onOutput: ((line: string) => void) | undefined = undefined
  /** When a process first ended with an error. */
  private firstCrashAt: Micros = Infinity
  /** When processes that had fetched records ended with an error. */
  private readonly crashesAfterFetch: Micros[] = []
  /** Whether a process has begun to work on a record or a request. */
  private hasInput = false
  private readonly topicNames = new Map<string, string>()
  /** Hides secrets in the names of injection points. */
  readonly masks: Masks
  private readonly hasApi: boolean
  private readonly readiness: ReadonlyMap<string, Readiness>
  /** Maps the machine of each program's first instance to the state that holds back its other instances. */
  private readonly startOrders = new Map<string, StartOrder>()
  /**
   * Finds the ids of the records that a message concerns. It also follows generated ids, because one program often
   * passes a record to the next under a UUID that it has made.
   */
  private readonly follow: FollowIds

  constructor(readiness: ReadonlyMap<string, Readiness>, masks: Masks, rules?: AttributionRules, hasApi = false) {
    super()
    this.hasApi = hasApi
    this.attribution = new Attribution(this.tracker, () => this.now, rules)
    this.masks = masks
    this.readiness = readiness
    for (const host of readiness.keys()) this.newInstance(host, false, 0)
    for (const { startsAfter } of readiness.values())
      if (startsAfter !== undefined) this.startOrders.set(startsAfter, new StartOrder())
    const generated = new GeneratedIds()
    this.follow = (text, ownIds) => {
      const ids = idsOrEntities(text, ownIds, this.tracker.hasEntity)
      return this.hasSeveralPrograms ? generated.follow(text, ids) : ids
    }
  }

  wants(kind: ObservationKind): boolean {
    return OBSERVED_KINDS.includes(kind)
  }

  observe(event: Observation, host: string): void {
    if (event.kind === 'became-leader') return void this.topicNames.set(event.topicId, event.topic)
    const { exitCount, program, hasRecords, isReading = false } = this.instances.get(host) ?? {}
    if (event.kind === 'service-requested' && this.tracker.has(event.id))
      this.attribution.attribute('after', { ...REQUEST, program, ids: [event.id] }, host)
    if (event.kind === 'service-requested') return
    if (exitCount === undefined) return
    const hasExited = event.kind === 'process-stopped' && event.how === 'halt'
    const wasIdle = hasExited && isReading && event.reason === CLEAN_EXIT
    this.exitsWhenIdle ||= wasIdle
    const hasCrashed = hasExited && !wasIdle
    if (hasCrashed) {
      this.activity.noteError(event.reason, true)
      this.firstCrashAt = Math.min(this.firstCrashAt, this.now)
      if (hasRecords === true) this.crashesAfterFetch.push(this.now)
    }
    this.newInstance(host, event.kind === 'process-started', hasCrashed ? exitCount + 1 : exitCount)
    // The group session of the dead process is expired at once, so that the run need not wait for its timeout.
    if (event.kind === 'process-stopped') setImmediate(() => this.applyInput(['expire', host]))
  }

  override attach(trial: RunningTrial<ServiceState>): void {
    super.attach(trial)
    credentialsOfSession(this, trial.runState.runIds)
    trial.runState.postgresRecorder = {
      enter: event => this.applyInput(['service', POSTGRES_HOST, event]),
      keep: event => this.recordOnly(POSTGRES_HOST, event),
    }
  }

  /** Describes a request that a process has sent in a version that the cluster does not serve. */
  get unsupported(): string | undefined {
    return this.trial.runState.activity.unsupported
  }

  get conditions(): Conditions {
    return this.trial.plan.conditions ?? {}
  }

  get takesRequests(): boolean {
    return [...this.readiness.values()].some(({ ports }) => ports.length > 0)
  }

  /** Whether the definition has several programs. */
  get hasSeveralPrograms(): boolean {
    return [...this.readiness.values()].some(({ program }) => program !== undefined)
  }

  /** Whether the instance on this machine seems to exit each time that it starts. */
  failsToStart(host: string): boolean {
    if (this.instances.get(host)!.exitCount >= MAX_FAILED_STARTS) return true
    const isOver =
      this.isSurvey && !this.hasSeveralPrograms && this.now - this.firstCrashAt >= msToUs(SURVEY_RESTART_MS)
    return (
      isOver &&
      [...this.instances].every(([other, one]) => !one.isReading && (one.exitCount > 0 || this.startsLate(other)))
    )
  }

  /** Whether a survey has seen enough of processes that fetch records, crash, and get no further the next time. */
  get keepsCrashing(): boolean {
    return this.isSurvey && (this.crashesAfterFetch.at(-SURVEY_CRASHES) ?? -Infinity) > this.tracker.lastProgressAt
  }

  /** Whether this instance, in a service with several programs, counts as ready only once it reads a topic. */
  mustRead({ program, isJoining }: Instance): boolean {
    return program !== undefined && (isJoining === true || this.readingPrograms.has(program))
  }

  /** Whether the process of this machine starts only after the first instance of its program. */
  startsLate(host: string): boolean {
    return this.readiness.get(host)!.startsAfter !== undefined
  }

  get isStartReadOnly(): boolean {
    return this.startOrders.size > 0 && [...this.startOrders.values()].every(order => order.isReadOnly)
  }

  /** Whether the process of this machine may start now. `start-order.ts` says why it may have to wait. */
  mayStart(host: string): boolean {
    const { startsAfter, ready, ports } = this.readiness.get(host)!
    if (startsAfter === undefined) return true
    const first = this.instances.get(startsAfter)!
    const hasSignal = first.isReading || this.exitsWhenIdle || ready !== undefined || ports.length > 0
    const isReady = hasSignal && !first.awaitsReadyLine && first.closedPorts.size === 0
    // A process that is held back must not count as one that has fallen silent.
    this.instances.get(host)!.lastActivityAt = this.now
    return this.startOrders.get(startsAfter)!.update({ ...first, isReady }, this.now)
  }

  /** Receives an event of a real process, such as a line of output, and passes it to the simulation. */
  input(host: string, event: Json): void {
    const recorded = event as RecordedEvent
    const instance = this.instances.get(host)
    if (instance !== undefined && (recorded.kind === 'line' || recorded.kind === 'open'))
      instance.lastActivityAt = this.now
    if (recorded.kind === 'line') this.readLine(host, recorded.text)
    if (recorded.kind === 'listens') this.instances.get(host)!.closedPorts.delete(recorded.port)
    this.applyInput(['service', host, event])
  }

  /** Adds what is known only after the run to the end of its recording. */
  append(event: ExperimentEvent): void {
    const input: SessionInput = [this.inputs.at(-1)![0], 'service', RUNNER_HOST, event]
    this.inputs.splice(-1, 0, input)
    ;(this.trial.driver as ServiceDriver).apply(input)
  }

  /** Creates the gate for a connection to a broker or a database. */
  gate(wire: Wire, cut: () => void): WireGate {
    const { tracker, topics, activity, follow } = this
    const { host, peer } = wire
    const isKafka = wire.protocol === 'kafka'
    const instance = this.instances.get(host)!
    const topicOf = (id: string): string | undefined => this.topicNames.get(id)
    const reader = isKafka
      ? new KafkaFrames(
          new KafkaMessages(instance, { tracker, topics, activity, follow, topicOf, hasApi: this.hasApi }),
        )
      : new StatementMessages(
          { ...wire, follow, isEntity: tracker.hasEntity },
          this.trial.runState,
          tracker.has,
          text => {
            activity.noteError(text)
            if (this.failedStatements.size < MAX_FAILED_STATEMENTS) this.failedStatements.add(text)
          },
        )
    const connection = { host, peer, cut }
    // Statements are recorded as they are, but a secret in a key of Redis must not get into a token.
    const hide = (name: string): string => credentialsOfSession(this).ofLogins.hideAlike(this.masks.hideInName(name))
    const withMaskedNames = (messages: readonly ServiceMessage[]): readonly ServiceMessage[] =>
      isKafka ? messages : messages.map(one => ({ ...one, name: hide(one.name) }))
    return {
      request: bytes => {
        const { program } = this.instances.get(host)!
        if (isKafka) instance.hasConnected = true
        else this.lastQueryAt = this.now
        const messages = withMaskedNames(reader.request(bytes))
        const isWrite = messages.some(({ kind }) => kind === 'write')
        if (!isKafka) this.startOrders.get(host)?.noteStatement(bytes, this.now, isWrite)
        if (wire.protocol === 'postgres' && program !== undefined) this.databaseNames.read(program, bytes)
        return this.passGate('before', messages, connection)
      },
      response: bytes => this.passGate('after', withMaskedNames(reader.response(bytes)), connection),
    }
  }

  /** Creates the gate for an HTTP call. `callee` is set if the call goes to another program of the service. */
  callGate(host: string, call: HttpRequest, cut: () => void, callee?: string): CallGate {
    const isInternal = callee === undefined ? undefined : true
    const messages = (isTelemetry(call) ? [] : [messageOfCall(call, this.tracker.has, this.follow)]).map(
      message => ({ ...message, name: withoutTokens(message.name), isInternal }) as const,
    )
    const connection = { host, peer: callee, cut }
    return {
      request: () => this.passGate('before', messages, connection),
      response: () => this.passGate('after', messages, connection),
    }
  }

  /** Kills the processes of these machines, which are then restarted. */
  restartInstances(hosts: Iterable<string> = this.instances.keys()): void {
    for (const host of hosts) this.applyInput(['fault', killOf({ host })])
    this.tracker.lastProgressAt = this.now
  }

  /** Whether nothing new has happened to any record for this time, or for longer on a busy machine. */
  isQuietFor(ms: Millis): boolean {
    return (
      this.now - this.tracker.lastProgressAt >=
      msToUs(scaledTimeout(ms) + MAX_UNTRACKED_CALLS * (this.conditions.latency ?? 0))
    )
  }

  /** Records an event that a replay only looks up. It gets the time of the previous input, so timing is unchanged. */
  private recordOnly(host: string, event: unknown): void {
    const last = this.inputs.at(-1)
    this.inputs.splice(last?.[1] === 'end' ? -1 : this.inputs.length, 0, [last?.[0] ?? 0, 'service', host, event])
  }

  /**
   * Tracks the messages of a request (`before`) or response (`after`).
   * @returns what they must wait for, if anything
   */
  private passGate(
    phase: 'before' | 'after',
    messages: readonly ServiceMessage[],
    connection: Omit<InterceptedMessage, 'point' | 'message'>,
  ): Hold {
    const holds: Promise<void>[] = []
    const { program, hasRecords } = this.instances.get(connection.host)!
    if (program !== undefined && hasRecords && messages.some(({ kind }) => kind === 'write'))
      this.writingPrograms.add(program)
    for (const merged of mergeMessages(messages)) {
      const original = { ...merged, program }
      const message = isOfStart(original)
        ? this.noteStartPoint(phase, original)
        : this.attribution.attribute(phase, original, connection.host)
      if (message === undefined) continue
      const hold = this.intercept({ ...connection, point: `${phase} ${message.name}`, message })
      if (hold !== undefined) holds.push(hold)
      this.hasInput ||= !isOfStart(message)
    }
    const delayMs = this.delayOf(phase, messages)
    if (delayMs > 0) holds.push(sleep(delayMs, undefined, { ref: false }))
    return holds.length === 0 ? undefined : Promise.all(holds).then(() => undefined)
  }

  /**
   * Applies the conditions `jitter` and `latency`. The start is exempt, because migrations may have many statements.
   */
  private delayOf(phase: 'before' | 'after', messages: readonly ServiceMessage[]): Millis {
    if (!this.hasInput || !messages.some(({ protocol, isInternal }) => protocol !== 'kafka' && !isInternal)) return 0
    const { jitter = 0, latency = 0 } = this.conditions
    return phase === 'before' ? Math.random() * jitter : latency
  }

  private noteStartPoint(phase: 'before' | 'after', message: ServiceMessage): ServiceMessage {
    const { program } = message
    const renamed = { ...message, name: inProgram(message.name, program) }
    const name = `${phase} ${renamed.name}`
    this.startPoints.set(name, { name, kind: 'start', protocol: 'kafka', ...(program !== undefined && { program }) })
    return renamed
  }

  private newInstance(host: string, isRunning: boolean, exitCount: number): void {
    const { ready, ports, program } = this.readiness.get(host)!
    const kafka = { hasConnected: false, isReading: false, inTransaction: new Map() }
    this.instances.set(host, {
      ...kafka,
      program,
      lastActivityAt: this.now,
      isRunning,
      exitCount,
      awaitsReadyLine: ready !== undefined,
      closedPorts: new Set(ports),
    })
  }

  private readLine(host: string, line: string): void {
    const { ready } = this.readiness.get(host)!
    this.activity.noteLogLine(line)
    this.onOutput?.(line)
    if (ready !== undefined && (typeof ready === 'string' ? line.includes(ready) : line.search(ready) >= 0))
      this.instances.get(host)!.awaitsReadyLine = false
  }
}
