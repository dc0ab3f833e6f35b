/**
 * Runs one process of a user's service in a trial, and connects its runtime to the simulated brokers, databases and
 * observers. When the faults have healed and the services have nothing left to do, the process gets SIGTERM, as from an
 * orchestrator, and is killed after a grace period.
 */
import { relative } from 'node:path'
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import { showsAbortMarker, showsTimeout } from '../traffic/client-libraries.ts'
import { observeService } from './observe-service.ts'
import { Termination } from './termination.ts'
import type { HostNames, StartOptions } from '../../definition/programs.ts'
import { runProbe } from '../probe.ts'
import { observeRequests } from '../requests/observe-requests.ts'
import { localApiPorts, POSTGRES, routeOf } from '../routes.ts'
import { ServiceTraffic } from '../traffic/service-traffic.ts'
import { SentWrites } from '../../databases/postgres/sent-writes.ts'
import { POSTGRES_PORT } from '../../databases/postgres/server.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { StoreName } from '../../definition/stores.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { SqliteStart } from '../../databases/sqlite-start.ts'
import { sqliteErrors } from '../../databases/sqlite-errors.ts'
import { brokerErrors } from '../traffic/broker-errors.ts'
import { followCalls } from './follow-calls.ts'
import type { Address, ByteTap, ServiceProcess, ServiceRuntime, Surroundings } from '../runtime.ts'
import { noteSqliteRefusals, noteSqliteWrites } from '../../databases/written-rows.ts'
import type { ProcessPoints } from '../injection/process-points.ts'
import type { Expectations } from '../traffic/expectations.ts'
import { unsupportedVersionText } from '../../../kafka/wire/unsupported-version.ts'
import { withoutFillers } from '../traffic/without-fillers.ts'
import { hasGaps } from '../../verdict/baseline/reference-runs.ts'
import { addedLatency } from './added-latency.ts'
import { noteUncommittedReads } from '../traffic/unplanned-aborts.ts'
import type { ModuleClient } from '../operations/module-client.ts'
import type { HostContext } from '../service-state.ts'
import { noteCrash } from '../../../../workloads/user/operations/note-crash.ts'

const GRACE_MS = 10_000
const LOOK_EVERY_MS = 500

export interface ServiceProgram extends StartOptions {
  readonly name: string
  /** The folder of the definition. Reports name files relative to it. */
  readonly root: string
  readonly definition: ResolvedService
  readonly hosts: HostNames
  readonly gracePeriodMs: number | undefined
  /** The hosts that send input or change topics. The service keeps running while one of them is busy. */
  readonly feeders: readonly string[]
  /** Topics that the trial fills. */
  readonly reads: ReadonlySet<string>
  readonly stores: readonly StoreName[]
  readonly sqlite: SqliteStart | undefined
  /** The `latency` that the definition states, or 0. */
  readonly latencyBoundMs: number
  readonly expected: Expectations
  /** Undefined if the run does not use injection points. */
  readonly points: ProcessPoints | undefined
  /** Only of a program that performs generated operations. */
  readonly client: ModuleClient | undefined
  /** Nothing but the history of generated operations is checked, so no further work is awaited. */
  readonly endsWithOperations: boolean
  /** Is called when the services are done, and returns true if they are to get further input. */
  awaitsInput(): boolean
}

/** A service may create its tables when it starts. Their seeded rows are then inserted before it gets a record. */
const seeding = ({ runState }: HostContext, surroundings: TrialFeeds): Subscriber<undefined> => ({
  read({ onResponse }) {
    const seeds = runState.postgresSeeds
    const stores = [...runState.stores.values()].filter(store => store.awaitsSeeds && !store.wasLate)
    if ((seeds === undefined || seeds.isInserted) && stores.length === 0) return
    onResponse(({ fetched }) => {
      if (!fetched.some(({ data }) => (data.records?.length ?? 0) > 0)) return
      for (const store of stores) {
        store.insertSeeds(true)
        store.wasLate ||= store.awaitsSeeds
      }
      if (seeds === undefined || seeds.wasLate) return
      surroundings.guarded(() => seeds.insert(true))
      seeds.wasLate = !seeds.isInserted
    })
  },
})

function dependencySubscribers(context: HostContext): readonly Subscriber[] {
  const { env, facts, runState } = context
  const { dependencies } = runState
  return [
    dependencies.follow(env),
    brokerErrors(env, dependencies),
    withoutFillers(facts, hasGaps(runState.given.serialInput?.steps)),
    noteUncommittedReads(context),
  ]
}

function awaitQueues({ lateWork }: ServiceTraffic, { runState }: HostContext): void {
  if (lateWork !== undefined)
    lateWork.isQueued = () => [...runState.stores.values()].some(store => store.hasUnfinishedWork)
}

function hasFailedStore({ runState }: HostContext): boolean {
  return [...runState.stores.values()].some(({ host }) => host.failure)
}

function noteUnsupported({ runState }: HostContext, sentence: string): void {
  runState.activity.unsupported ??= sentence
  // `trial init` explains a failed try by the last error in this log.
  runState.given.watch?.log.push(`Error: ${sentence}`)
}

function routing(
  { env, spec, runState }: HostContext,
  { name: program, hosts, stores, environment }: ServiceProgram,
): Pick<Surroundings, 'route' | 'binds' | 'connected'> {
  const { connections } = runState.activity
  const brokers = spec.config.bootstrapServers ?? []
  const ofVariables = localApiPorts(environment)
  const isLocalApi = (port: number): boolean => ofVariables.has(port) && connections.stubs(port)
  const places = { node: env.node, programs: hosts, brokers, stores, isLocalApi }
  // Only a fault makes the brokers and databases of the trial refuse a connection.
  const servers = [...brokers, POSTGRES.host, ...stores]
  const ofServers = new Set<string>()
  return {
    route(name, port) {
      const target = runState.feeds!.serves(name, port) ? undefined : routeOf(name, port, places)
      if (target !== undefined && servers.includes(target.host)) ofServers.add(`${name}:${port}`)
      return target
    },
    binds(port) {
      const problem = connections.listens(program, port)
      runState.activity.refusal ??= problem
    },
    connected(host, port, isRefused) {
      if (!ofServers.has(`${host}:${port}`)) connections.connected(program, { host, port }, isRefused)
    },
  }
}

export function* runService(runtime: ServiceRuntime, context: HostContext, program: ServiceProgram): Task<void> {
  const { env, edge, spec, stop, runState } = context
  const traffic = ServiceTraffic.of(context, () => env.now(), program.expected)
  const { activity } = runState
  /** Ends the process at a livelock, which would otherwise use minutes of real time until the faults are over. */
  const endAtLivelock = (): void => {
    if (traffic.livelock === undefined) return
    activity.concludes(env.now())
    env.timer(0, () => env.halt('shutdown'))
  }
  if (traffic.livelock !== undefined) return
  awaitQueues(traffic, context)
  activity.starts(env.node, program.name, env.now())
  const surroundings = runState.feeds!
  const observed = observeService(runtime, context, program.root, traffic.account.readerOf(env, program.name))
  const subscribers = [
    seeding(context, surroundings),
    ...dependencySubscribers(context),
    traffic.blockages.offsetFetches.follow(program.name, env, traffic.names),
    { read: endAtLivelock },
  ]
  const calls = followCalls(context, program, traffic, observed.line)
  const requests = observeRequests(runtime, context, program, id => program.points?.requested(id))
  const brokers = spec.config.bootstrapServers ?? []
  const termination = new Termination(runtime, context, program)
  const process = runtime.start(
    {
      ...observed.watched,
      ...requests,
      rewriterOf: runState.given.probe?.rewriterOf,
      loaded: program.client?.open,
      env,
      trial: runState,
      touched: drained => edge.touched(drained),
      hold: work => edge.hold(work),
      ...routing(context, program),
      hasOldVersions: context.metadata === 'zookeeper',
      followBroker: (host, port) =>
        port === BROKER_PORT && brokers.includes(host)
          ? observed.follow(host, traffic.follow(program.name, env, host).subscribe(undefined, ...subscribers))
          : undefined,
      delaysOf: (name, target) => addedLatency(context, traffic, { name, target }, program.latencyBoundMs),
      gate: address => program.points?.gate(address),
      followBytes: (address, link) => withStatements(observed.followBytes(address, link), address, traffic),
      followSqlite: sqliteFollower(context, program, traffic, observed),
      wrote: line => {
        activity.writes(env.node, line, program.root, env.now())
        if (showsAbortMarker(line)) traffic.failsAtAbortMarker(program.name)
        if (showsTimeout(line) && traffic.isJoining(env)) traffic.saw(program.name, 'join timed out')
        observed.wrote(line)
      },
      wroteFile: fileFollower(context, program, traffic),
      setsTimer: timerFollower(program, traffic),
      stopped: termination.stopped,
      crashed: (...how) => noteCrash(context, ...how),
      refused: sentence => void (activity.refusal ??= sentence),
      sentUnsupported: request => noteUnsupported(context, unsupportedVersionText(program.name, request)),
      ...calls.surroundings,
      followAccepted: connection => requests.followAccepted?.(connection) ?? calls.followAccepted(connection),
    },
    program,
  )
  activity.namesFiles(env.node, process.withHostPaths)
  termination.expect(process)
  program.sqlite?.provide(process, env.disk, runState)
  yield* runProbe({ env, runState, enter: process.enter })
  yield* stop.wait()
  yield* stopWhenDone(process, context, program, traffic)
}

function* stopWhenDone(
  process: ServiceProcess,
  context: HostContext,
  program: ServiceProgram,
  traffic: ServiceTraffic,
): Task<void> {
  const { env, settleUs, runState, isBusy, orchestrator } = context
  const { activity } = runState
  if (program.endsWithOperations) traffic.finishes()
  const mustGoOn = (): boolean =>
    program.feeders.some(isBusy) || orchestrator.inDeploy.length > 0 || !runState.progress.isDone
  const mayResume = (): boolean => activity.isRecovering(env.now()) || runState.delayedCalls.areAwaited
  const isLost = (): boolean => traffic.livelock !== undefined || hasFailedStore(context)
  while (!isLost() && (mustGoOn() || !traffic.isDone(program.reads, settleUs, mayResume()) || program.awaitsInput()))
    yield* env.sleep(msToUs(LOOK_EVERY_MS)).wait()
  activity.concludes(env.now())
  process.stop('SIGTERM')
  yield* env.sleep(msToUs(program.gracePeriodMs ?? GRACE_MS)).wait()
  env.halt('shutdown')
}

const withStatements = (tap: ByteTap | undefined, { port }: Address, { lateWork }: ServiceTraffic) =>
  port === POSTGRES_PORT ? (lateWork?.followStatements(tap, new SentWrites()) ?? tap) : tap

const timerFollower = ({ root }: ServiceProgram, { timers }: ServiceTraffic): Surroundings['setsTimer'] =>
  timers && (timer => timers.add(timer, `${pathBelow(root, timer.line.path)}:${timer.line.line}`))

function fileFollower(
  { env, runState }: HostContext,
  { root, definition }: ServiceProgram,
  traffic: ServiceTraffic,
): NonNullable<Surroundings['wroteFile']> {
  const entries = Object.keys(definition.sinks)
  return (path, onHost, bytes) => {
    const name = onHost === undefined || relative(root, onHost).startsWith('..') ? path : pathBelow(root, onHost)
    const write = runState.files.wrote({ disk: env.disk, path, name }, bytes, traffic.now(), entries)
    if (write === undefined || definition.sinks[write.sink]!.role === 'bookkeeping') return
    runState.operationLog.writes.push(write)
    traffic.works()
    traffic.lateWork?.left(write.sink, write.ids)
  }
}

function sqliteFollower(
  { env, runState }: HostContext,
  program: ServiceProgram,
  traffic: ServiceTraffic,
  observed: ReturnType<typeof observeService>,
): NonNullable<Surroundings['followSqlite']> {
  return ({ path, storage, onHost }) => {
    const { name, folder } = program
    const opened = (file: string): void =>
      runState.sqliteDatabases.add({
        program: name,
        host: env.node,
        file: pathBelow(folder, onHost(file) ?? file),
        path: file,
        storage,
      })
    if (path !== undefined) opened(path)
    return {
      attached: opened,
      fails: sqliteErrors(env, runState.dependencies, (...write) => program.points?.writesToSqlite(...write)),
      refused: noteSqliteRefusals(env, runState),
      runs: noteSqliteWrites(env, runState, observed.followSqlite()),
      wrote(phase) {
        traffic.works()
        env.observe({ kind: 'database-commit', phase, client: env.node })
      },
    }
  }
}
