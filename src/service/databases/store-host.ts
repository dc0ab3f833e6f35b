/**
 * Manages a store (MongoDB, MySQL or Redis) across trials: it starts the real server, runs the migrations, adds the
 * store to the plan as a machine that faults can hit, seeds it, and collects its data for the checks.
 */
import { EPOCH_MS } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ClientSpec, OperationDraft, PlanOperation, WorkloadShape } from '../../config/workload.ts'
import type { Env } from '../../simulator/api/env.ts'
import { fullFolderError } from '../../backend/processes/full-folder.ts'
import { consumerSpec } from '../../../workloads/draft-parts.ts'
import type { ServiceDefinition, StoreDefinition } from '../definition/definition.ts'
import { withoutSeeds } from '../definition/feeds/seeded-rows.ts'
import { refusedSeed, type Seeds } from '../definition/feeds/seeds.ts'
import { startOptions } from '../definition/programs.ts'
import type { ByteTap, ServiceRuntime } from '../hosting/runtime.ts'
import { storeAt, type StoreName, STORES, storesOf, storeUrl } from '../definition/stores.ts'
import type { SideEffect } from '../side-effects.ts'
import { ownMigrationsOfMysql } from './own-migrations.ts'
import { type AfterMigrations, runMigrationProgram } from './migration-program.ts'
import { readMigrations, RUNNER } from './migrations.ts'
import { ENGINES } from './store-engines.ts'
import { StatementRefused, type StoreEngine, type StoreServer } from './stores/engine.ts'
import { findProgram, type FoundProgram } from './stores/find-program.ts'
import { observeStore, type StatementObserver } from './stores/observed-store.ts'
import { serversFolder } from './stores/real-server.ts'
import { StoreMachine, type StoreObservers } from './stores/store-machine.ts'
import { usesDefaultCheck } from '../definition/resolve-service.ts'
import { isError } from '../../base/runtime/built-ins.ts'
import { ServiceActivity } from '../hosting/service-activity.ts'
import type { HostContext, ServiceState } from '../hosting/service-state.ts'
import { RowWrites } from '../hosting/row-writes.ts'
import { Dependencies } from '../hosting/dependencies/dependencies.ts'

/** The running servers of this thread, keyed by the path of their program. */
const servers = new Map<string, StoreServer>()

export class StoreHost {
  readonly name: StoreName
  readonly engine: StoreEngine
  /** The first error of the server or its engine in this trial. It is kept here so that the service cannot catch it. */
  failure: TrialError | undefined = undefined
  private readonly definition: StoreDefinition
  private readonly service: ServiceDefinition
  private readonly folder: string
  private found: FoundProgram | undefined = undefined
  private migratedAtMs = EPOCH_MS
  private afterwards: AfterMigrations | undefined = undefined
  private migrated: { readonly snapshot: unknown } | undefined = undefined

  /** `folder` contains the file with the service definition. */
  static allOf(service: ServiceDefinition, folder: string): readonly StoreHost[] {
    return storesOf(service).map(name => new StoreHost(name, service, folder))
  }

  private constructor(name: StoreName, service: ServiceDefinition, folder: string) {
    const given = service[name]!
    const engine = ENGINES[name]
    if (engine === undefined) throw new TrialError('config', `this version cannot run ${STORES[name].title}`)
    this.name = name
    this.engine = engine
    this.definition = given === true ? {} : given
    this.service = service
    this.folder = folder
  }

  /** The server program is looked up on first use, because other workloads of the same config may not need it. */
  get program(): FoundProgram {
    return (this.found ??= findProgram(this.name, this.engine.program, this.definition.server, this.folder))
  }

  get hasOnlyOwnCheck(): boolean {
    return !usesDefaultCheck(this.service)
  }

  get server(): StoreServer {
    const { program } = this
    if (!servers.has(program.path)) servers.set(program.path, this.engine.start(program))
    return servers.get(program.path)!
  }

  /** Returns the client and the start operation that represent the store in a plan. */
  draft(shape: WorkloadShape): { readonly client: ClientSpec; readonly start: OperationDraft } {
    const { name } = this
    const start = { at: 0, client: name, f: 'run', script: name, version: this.program.version } as const
    return { client: consumerSpec(shape, name), start }
  }

  /** Returns a warning for a replay if the plan was made with another version of the server. */
  differences(operations: readonly PlanOperation[]): readonly string[] {
    const made = operations.flatMap(one => (one.f === 'run' && one.client === this.name ? (one.version ?? []) : []))[0]
    const { version } = this.program
    return made === undefined || made === version
      ? []
      : [`other server: this was recorded with ${made} and runs with ${version}, so the run may differ`]
  }

  /** Resets the server before a trial. The migrations run again only if their time or `afterwards` has changed. */
  async prepare(
    runtime: ServiceRuntime,
    migratedAtMs = EPOCH_MS,
    _recorded?: unknown,
    afterwards?: AfterMigrations,
  ): Promise<void> {
    if (migratedAtMs !== this.migratedAtMs || afterwards?.key !== this.afterwards?.key) this.migrated = undefined
    this.afterwards = afterwards
    this.migratedAtMs = migratedAtMs
    try {
      this.migrated ??= await this.migrate(runtime)
      this.server.reset(this.definition, this.migrated.snapshot, migratedAtMs)
    } catch (error) {
      this.fail(error)
    }
    StoreHost.throwFailures([this])
  }

  /** Starts the store's simulated process, which runs until a fault or the end of the trial stops it. */
  run({ env, runState, facts }: Pick<HostContext, 'env' | 'runState' | 'facts'>, seeds: Seeds | undefined): void {
    const trials = runState.stores
    const isFirst = !trials.has(this.name)
    if (isFirst) trials.set(this.name, new StoreTrial(this, seeds))
    this.serve(env, runState, isFirst, facts.conditions.jitter)
    if (isFirst) trials.get(this.name)!.insertSeeds(true)
  }

  /**
   * Throws after a run in which a store has failed, so that the run gets no verdict. The next run gets a new server.
   */
  static throwFailures(hosts: readonly StoreHost[]): void {
    for (const host of hosts)
      host.failure = fullFolderError(serversFolder(), host.failure?.code === 'internal') ?? host.failure
    const failed = hosts.filter(({ failure }) => failure !== undefined)
    const first = failed[0]?.failure
    for (const host of failed) {
      const path = host.found?.path ?? ''
      host.failure = undefined
      servers.get(path)?.stop()
      servers.delete(path)
    }
    if (first !== undefined) throw first
  }

  readonly guarded = (work: () => void): void => {
    try {
      if (this.failure === undefined) work()
    } catch (error) {
      this.fail(error)
    }
  }

  private fail(error: unknown): void {
    const what = `the harness has failed in its work with ${STORES[this.name].title}: ${String(error)}`
    const stack = isError(error) ? error.stack?.split('\n').slice(1, 4).join('\n') : undefined
    this.failure ??= error instanceof TrialError ? error : new TrialError('internal', what, stack)
  }

  private serve(env: Env, runState: StoreObservers, isFirst: boolean, jitterMs = 0): void {
    const { name: store, guarded } = this
    guarded(() => this.server.serve(new StoreMachine({ store, env, runState, isFirst, jitterMs, guarded })))
  }

  private async migrate(runtime: ServiceRuntime): Promise<{ readonly snapshot: unknown }> {
    const { folder, definition, name: host, migratedAtMs: nowMs } = this
    const options = startOptions(this.service, folder, ['broker-1'], [host])
    const own = host === 'mysql' ? ownMigrationsOfMysql(this.service, folder) : []
    const migrations = [...readMigrations(folder, definition.migrations, options.folder), ...own]
    if (migrations.length === 0 && this.afterwards === undefined) return { snapshot: undefined }
    this.server.reset(definition, undefined, nowMs)
    let runs = 0
    const database = {
      // Refuse the ports of other stores, whose clients would get responses in the wrong protocol.
      route: (port: number) => ((storeAt(port) ?? host) === host ? { host, port: STORES[host].port } : undefined),
      host,
      serve: (env: Env) =>
        this.serve(
          env,
          {
            rowWrites: new RowWrites(),
            dependencies: new Dependencies(),
            traffic: undefined,
            activity: new ServiceActivity(),
          },
          runs++ === 0,
        ),
      failure: () => this.failure,
    }
    for (const migration of migrations) {
      if ('sql' in migration) this.apply(migration)
      else {
        const { name, program } = migration
        const args = [...(migration.args ?? []), ...(program === RUNNER ? [storeUrl(host)] : [])]
        await runMigrationProgram(runtime, database, name, { ...options, entry: program, args, nowMs })
      }
    }
    await this.afterwards?.run(database)
    if (this.failure !== undefined) throw this.failure
    return { snapshot: this.server.snapshot() }
  }

  private apply({ name, sql }: { readonly name: string; readonly sql: string }): void {
    try {
      this.server.execute(sql)
    } catch (error) {
      if (!(error instanceof StatementRefused)) throw error
      const hint = `see \`migrations\` of \`${this.name}\``
      throw new TrialError('config', `${STORES[this.name].title} refused ${name}: ${error.message}`, hint)
    }
  }
}

/** Holds the state of one store during one trial, and gives the checks access to its data. */
export class StoreTrial {
  readonly host: StoreHost
  /** Whether a service got a record before the seeds were inserted. */
  wasLate = false
  private readonly seeds: Seeds | undefined
  /** All rows right after seeding, or undefined before seeding. */
  private seeded: readonly SideEffect[] | undefined = undefined

  constructor(host: StoreHost, seeds: Seeds | undefined) {
    this.host = host
    this.seeds = seeds?.ofStores[host.name] === undefined ? undefined : seeds
  }

  get awaitsSeeds(): boolean {
    return this.seeds !== undefined && this.seeded === undefined
  }

  /** With `mayWait`, a missing table is not yet an error, since the service may still create it. */
  insertSeeds(mayWait: boolean): void {
    const { host } = this
    if (!this.awaitsSeeds) return
    const steps = this.seeds!.ofStores[host.name]!
    host.guarded(() => {
      try {
        host.server.seed(steps)
        this.seeded = host.server.effects()
      } catch (error) {
        if (!(error instanceof StatementRefused)) throw error
        if (!mayWait || !error.mayPass)
          throw refusedSeed(STORES[host.name].title, error.step ?? steps[0]!, error.message)
      }
    })
  }

  get hasUnfinishedWork(): boolean {
    let has = false
    this.host.guarded(() => (has = this.host.server.hasUnfinishedWork?.() ?? false))
    return has
  }

  follow(observer: StatementObserver): ByteTap {
    const { engine, guarded } = this.host
    return observeStore(begin => engine.follow(begin), observer, guarded)
  }

  /** Reports the store's rows as side effects to the default check. */
  leaveEffects(runState: ServiceState): void {
    const { host } = this
    if (this.wasLate) this.insertSeeds(false)
    host.guarded(() => {
      const rows = host.server.effects()
      const effects = this.seeded ? withoutSeeds(this.seeded, rows, this.seeds!.ids) : rows
      for (const effect of effects) runState.sideEffects.push(effect)
      // Otherwise a service whose own check reads only its keys would count as one that has done nothing.
      if (host.hasOnlyOwnCheck && rows.length === 0) runState.sideEffects.push(...(host.server.otherData?.() ?? []))
      runState.given.watch?.keys.push(...(host.server.otherData?.() ?? []))
    })
  }

  /** Runs a query of the user's check. The check may catch a refused query, but cannot hide a failure of the server. */
  query(args: readonly unknown[]): unknown {
    try {
      return this.host.server.query(...args)
    } catch (error) {
      if (error instanceof TrialError && error.code === 'internal') this.host.failure ??= error
      throw error
    }
  }
}
