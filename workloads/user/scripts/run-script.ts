/**
 * Runs a user's script as the process of its machine, and decides how it ends:
 *
 *   the script returns                              the process is done
 *   it goes on polling after the stop signal        the process is done when no poll returns a record for `QUIET_MS`
 *   it has read everything and does something else  the process is stopped, and the trial is unknown
 *   records are unread, or a call has no result     the process stays unfinished: a client without progress
 */
import { Future, type Task } from '../../../src/base/task.ts'
import { type Micros, msToUs } from '../../../src/base/time.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../../src/config/client.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Edge } from '../../contract.ts'
import { ClientPoints } from '../../injection/client-points.ts'
import { ClientGlobals } from '../globals/client-globals.ts'
import type { ConsumerWatch } from './async-consumer.ts'
import type { ClientSettings } from './client-settings.ts'
import type { ReaderActivity, ScriptActivity } from './script-activity.ts'
import { type ScriptContext, scriptContext, type ScriptSupervisor } from './script-context.ts'
import type { UserContext } from '../user-state.ts'
import { noteUncaught } from '../operations/note-crash.ts'

/** Longer than scripts wait for more records before they finish by themselves. */
const QUIET_MS = 5_000
/**
 * After this many request timeouts without a record, a share group has none left. The lock on a record lasts at most
 * two of them, and a record may lose its lock more than once while brokers recover.
 */
const QUIET_SHARES = 8
/** A call without a result for this long is stuck, not part of a loop. */
const STUCK_MS = 5_000

export type Script = (context: ScriptContext) => Promise<void>

export interface ScriptSurroundings {
  /** Machines with producers that must finish before the script gets the stop signal. */
  readonly feeders: readonly string[]
  /** Folder of the workload's definition. */
  readonly folder: string
  /** The workload has checkers of the operations that `context.record` adds. */
  readonly checksOperations: boolean
}

export function* runScript(
  name: string,
  script: Script,
  context: UserContext,
  surroundings: ScriptSurroundings,
): Task<void> {
  const { env, stop, settleUs } = context
  const globals = new ClientGlobals(context)
  const supervisor = new Supervisor(context, surroundings, globals)
  const ended = supervisor.edge.wrap(() =>
    script(globals.inTransactions(scriptContext(name, context, supervisor, surroundings.folder))),
  )
  context.edge.watch(() => !ended.isSettled && supervisor.isIdle && globals.mayWaitForFile)
  // Completes at the first of three events: the script ends, it only polls without result, or the time is nearly over.
  const first = new Future<void>()
  ended.onSettled(() => first.complete())
  supervisor.rested.onSettled(() => first.complete())
  // Decide before the settling time is over: then the trial reports an unfinished client as one without progress.
  const decideAfter = (us: Micros, waitedUs: Micros): void => {
    env.timer(us, () => {
      // Clients may set their timeouts at any time. A script that has nothing left to do waits for none of them.
      const { waitedUs: neededUs } = supervisor.settings
      if (neededUs > waitedUs && !supervisor.goesOnForNothing) decideAfter(neededUs - waitedUs, neededUs)
      else first.complete()
    })
  }
  stop.onSettled(() => decideAfter(Math.round(0.8 * settleUs), 0))
  yield* first.wait()
  if (!ended.isSettled && !supervisor.rested.isSettled) {
    // Goes on waiting if records are unread or a call has no result, so that the trial reports an unfinished client.
    if (!supervisor.goesOnForNothing) yield* ended.wait()
    else {
      // `isIdle`: the script awaits nothing of its context. The reason of the unknown trial depends on it.
      supervisor.activity.endless.set(name, supervisor.isIdle && !globals.hasTimers)
      env.halt('shutdown')
    }
  }
  globals.stopTimers()
  // Throws the error of the script, if it ended with one.
  try {
    if (ended.isSettled) ended.result()
  } catch (error) {
    noteUncaught(context, error)
    throw error
  }
}

/** Tracks the unfinished calls of a script, and runs its callbacks with the globals of its machine. */
class WatchedEdge implements Edge {
  private readonly edge: Edge
  private readonly globals: ClientGlobals
  private readonly open = new Map<Future<unknown>, Micros>()
  private sleeping = 0

  constructor(edge: Edge, globals: ClientGlobals) {
    this.globals = globals
    this.edge = edge
  }

  toPromise<T>(future: Future<T>, env: Env): Promise<T> {
    if (!future.isSettled) {
      this.open.set(future, env.now())
      future.onSettled(() => this.open.delete(future))
    }
    return this.edge.toPromise(future, env)
  }

  wrap<T>(code: () => Promise<T>): Future<T> {
    return this.edge.wrap(() => this.globals.run(code))
  }

  watch(isIdle: () => boolean): void {
    this.edge.watch(isIdle)
  }

  touched(): void {
    this.edge.touched()
  }

  hold<T>(work: Promise<T>): Promise<T> {
    return this.edge.hold(work)
  }

  sleep(future: Future<void>, env: Env): Promise<void> {
    this.sleeping++
    future.onSettled(() => this.sleeping--)
    return this.edge.toPromise(future, env)
  }

  get isIdle(): boolean {
    return this.open.size === 0 && this.sleeping === 0
  }

  /** True when a call has been unfinished since that time. */
  hasWaitedSince(time: Micros): boolean {
    return [...this.open.values()].some(since => since <= time)
  }
}

class Supervisor implements ScriptSupervisor {
  readonly edge: WatchedEdge
  readonly activity: ScriptActivity
  readonly settings: ClientSettings
  readonly points: ClientPoints | undefined
  /** Completes when the script has polled for `QUIET_MS` after the stop signal, without reading or sending a record. */
  readonly rested = new Future<void>()
  private readonly context: UserContext
  private readonly processNumber: number
  private readonly surroundings: ScriptSurroundings
  private stoppedAt: Micros | undefined = undefined
  private hasToStop = false
  /** Since when polls after the stop signal have returned no records, and the script has sent none. */
  private quietSince: Micros | undefined = undefined

  constructor(context: UserContext, surroundings: ScriptSurroundings, globals: ClientGlobals) {
    const { env, spec, stop, runState } = context
    this.context = context
    this.surroundings = surroundings
    this.edge = new WatchedEdge(context.edge, globals)
    this.activity = runState.scriptActivity
    this.settings = runState.clientSettings
    this.points = ClientPoints.of(context)
    this.processNumber = this.activity.starts(spec.host)
    stop.onSettled(() => void (this.stoppedAt = env.now()))
  }

  get isStopping(): boolean {
    const {
      context: { env, isBusy, settleUs },
      stoppedAt,
    } = this
    // Read the clock in any case: it detects loops that check `isStopping` without waiting.
    const now = env.now()
    if (stoppedAt === undefined || this.surroundings.feeders.some(isBusy)) return false
    // The limit ends scripts with records that are never read, for instance because a partition is paused.
    this.hasToStop ||=
      (this.hasReadAll && !this.lacksOperations) || now - stoppedAt >= settleUs / 2 + this.settings.waitedUs
    return this.hasToStop
  }

  /** True when the process runs and awaits nothing of its context. */
  get isIdle(): boolean {
    const {
      activity,
      context: { spec, isBusy },
      edge,
      processNumber,
    } = this
    return edge.isIdle && isBusy(spec.host) && activity.latestProcessOn(spec.host) === processNumber
  }

  /** True when everything is read and no call is stuck: the script runs in a loop of its own. */
  get goesOnForNothing(): boolean {
    return this.isStopping && this.hasReadAll && !this.edge.hasWaitedSince(this.context.env.now() - msToUs(STUCK_MS))
  }

  acts(): void {
    this.activity.acts(this.context.spec.host)
  }

  writes(topic: string): void {
    this.quietSince = undefined
    this.activity.writes(this.context.spec.host, topic)
  }

  watch(
    config: Parameters<ScriptSupervisor['watch']>[0],
    consumer: Parameters<ScriptSupervisor['watch']>[1],
  ): ReturnType<ScriptSupervisor['watch']> {
    const { env, spec, isBusy } = this.context
    const reader = this.activity.reader(spec.host, config, consumer)
    const isOpen = (): boolean => env.isAlive && isBusy(spec.host) && reader.isOpen
    if (config.groupId !== null && config.groupInstanceId !== null)
      this.settings.joins(config.groupId, config.groupInstanceId, { host: spec.host, isOpen })
    return this.watchReader(reader)
  }

  watchShared(groupId: string): ConsumerWatch {
    return this.watchReader(this.activity.sharer(this.context.spec.host, groupId))
  }

  private watchReader(reader: ReaderActivity): ConsumerWatch {
    const isStopping = (): boolean => this.isStopping
    return {
      get isStopping() {
        return isStopping()
      },
      subscribes: topics => {
        reader.subscribes(topics)
        this.points?.reads(topics)
      },
      polls: () => {
        reader.polls()
        return !this.hasRested()
      },
      closes: () => reader.closes(this.hasToStop),
      returns: records => {
        reader.returns(records, this.context.env.now())
        this.points?.polled(records)
        if (records > 0) this.quietSince = undefined
      },
    }
  }

  /** Faults may have kept all operations of one kind from succeeding. A checker could then not fail the trial. */
  private get lacksOperations(): boolean {
    const generated = this.context.runState.progress
    if (generated.clients.length > 0) return !generated.isDone
    if (!this.surroundings.checksOperations) return false
    const succeeded = [...this.context.runState.recordedFunctions.values()]
    return succeeded.length === 0 || succeeded.includes(false)
  }

  private get hasReadAll(): boolean {
    const {
      context: { env, spec, logEnds, isBusy },
    } = this
    const quietMs = QUIET_SHARES * (spec.config.requestTimeoutMs ?? DEFAULT_ADMIN_CONFIG.requestTimeoutMs)
    return this.activity.hasReadAll(spec.host, logEnds(), isBusy, env.now() - msToUs(quietMs))
  }

  private hasRested(): boolean {
    const { env, settleUs } = this.context
    if (!this.isStopping) return false
    this.quietSince ??= env.now()
    if (env.now() - this.quietSince >= Math.min(msToUs(QUIET_MS), settleUs / 2)) this.rested.complete()
    return this.rested.isSettled
  }
}
