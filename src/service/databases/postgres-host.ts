/**
 * Manages a service's PostgreSQL across trials: it runs the migrations, adds the database to the plan as a machine that
 * faults can hit, starts and seeds it, and collects its rows for the checks. The server is PGlite, unless the
 * definition names a real `server`.
 */
import { EPOCH_MS } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ClientSpec, OperationDraft, WorkloadShape } from '../../config/workload.ts'
import { KnownDatabases } from './postgres/real/databases.ts'
import { findPostgres, type Installation } from './postgres/real/installation.ts'
import type { MigrationWork } from './postgres/real/migrate.ts'
import { type PostgresEvent, RealPostgres } from './postgres/real/real-postgres.ts'
import { EmptyPolls } from './postgres/empty-polls.ts'
import { PostgresDatabase } from './postgres/database.ts'
import { loadPglite } from './postgres/pglite/pglite-package.ts'
import { TOO_MANY_SESSIONS } from './postgres/process-pool.ts'
import { PostgresServer } from './postgres/server.ts'
import type { RecordedEvents } from '../../../workloads/contract.ts'
import { consumerSpec } from '../../../workloads/draft-parts.ts'
import type { PostgresDefinition, ProgramDefinition } from '../definition/definition.ts'
import { extensionsIn, readMigrations } from './migrations.ts'
import { ownMigrations } from './own-migrations.ts'
import { type AfterMigrations, asStore, runMigrationProgram } from './migration-program.ts'
import { startOptions } from '../definition/programs.ts'
import { withoutSeeds } from '../definition/feeds/seeded-rows.ts'
import type { Seeds } from '../definition/feeds/seeds.ts'
import { applyScript, withMissingRoles } from './postgres-scripts.ts'
import { PostgresSeeds, rowsIn } from './postgres-seeds.ts'
import type { ServiceRuntime } from '../hosting/runtime.ts'
import { notePostgresWrites } from './written-rows.ts'
import { onReload } from '../../base/runtime/reload.ts'
import { coded } from '../../../checkers/verdict.ts'
import type { HostContext, ServiceState } from '../hosting/service-state.ts'

export const POSTGRES_HOST = 'postgres'

/** Applies what the real server has sent, in a live run and in its replay. */
export const receiveFromPostgres = (runState: ServiceState, event: unknown): void =>
  runState.realPostgres?.receive(event as PostgresEvent)

/** Caches migrated databases for `--watch`, since editing a service's code cannot change what SQL migrations create. */
const migrated = new WeakMap<PostgresDefinition, { key: string; reloads: number; database: PostgresDatabase }>()
let reloads = 0
onReload(() => reloads++)

export class PostgresHost {
  readonly name = POSTGRES_HOST
  private readonly definition: PostgresDefinition
  private readonly service: ProgramDefinition
  private readonly folder: string
  private database: Promise<PostgresDatabase> | undefined = undefined
  private migratedAtMs = EPOCH_MS
  private afterwards: AfterMigrations | undefined = undefined
  private loaded: PostgresDatabase | undefined = undefined
  private installation: Installation | undefined = undefined
  private readonly known = new KnownDatabases()
  /** The real server of the current run, if it has one. */
  private real: RealPostgres | undefined = undefined

  /** `folder` contains the file with the service definition. */
  constructor(definition: PostgresDefinition | true, service: ProgramDefinition, folder: string) {
    this.service = service
    this.definition = definition === true ? {} : definition
    this.folder = folder
  }

  /**
   * Starts the database and creates its tables, once for all trials whose migrations see the same time. A replay passes
   * `recorded`, and uses the same kind of server as the recorded run.
   */
  async prepare(
    runtime: ServiceRuntime,
    migratedAtMs = EPOCH_MS,
    recorded?: RecordedEvents,
    afterwards?: AfterMigrations,
  ): Promise<void> {
    if (afterwards?.key !== this.afterwards?.key) this.database = undefined
    this.afterwards = afterwards
    this.real =
      recorded === undefined
        ? await this.startServer(runtime, migratedAtMs)
        : RealPostgres.replaying(recorded(POSTGRES_HOST) as readonly PostgresEvent[])
    if (this.real !== undefined) return
    if (migratedAtMs !== this.migratedAtMs) this.database = undefined
    this.migratedAtMs = migratedAtMs
    this.loaded = await (this.database ??= this.create(runtime))
    await this.loaded.addEngines()
  }

  /** Returns the client and the start operation that represent the database in a plan. */
  draft(shape: WorkloadShape): { readonly client: ClientSpec; readonly start: OperationDraft } {
    return {
      client: consumerSpec(shape, POSTGRES_HOST),
      start: { at: 0, client: POSTGRES_HOST, f: 'run', script: POSTGRES_HOST },
    }
  }

  /** Starts the simulated server process, which runs until a fault or the end of the trial stops it. */
  run({ env, runState, facts }: Pick<HostContext, 'env' | 'runState' | 'facts'>, seeds?: Seeds): void {
    const { real } = this
    runState.realPostgres = real
    const isFirst = runState.postgresDatabase === undefined
    const database = real?.database ?? this.loaded!
    const changed = (): void => runState.traffic?.works()
    const onSettled = notePostgresWrites(env, runState)
    if (real !== undefined) real.serve(env, runState, { changed, onSettled, dependencies: runState.dependencies })
    else if (isFirst) this.loaded!.reset()
    runState.postgresDatabase = database
    if (isFirst && seeds !== undefined) {
      runState.postgresSeeds = new PostgresSeeds(database, seeds)
      runState.postgresSeeds.insert(true)
    }
    if (real !== undefined) return
    const server = new PostgresServer(env, this.loaded!, isFirst, changed, runState.dependencies)
    server.onSettled = onSettled
    server.jitterMs = facts.conditions.jitter ?? 0
    if (facts.isSimulatedService === true) server.emptyPolls = new EmptyPolls(this.loaded!)
    server.onExhausted = () => void (runState.exceededLimit = coded('unsupported', TOO_MANY_SESSIONS))
  }

  /**
   * Throws after a run in which the database itself has failed, even during a check, so that the run gets no verdict.
   */
  throwFailure(): void {
    this.real?.end()
    const failure = this.loaded?.processes.health.failure
    if (failure === undefined) return
    this.loaded!.reset()
    throw failure
  }

  /**
   * Reports rows as side effects to the default check. @throws TrialError('config') if the seeds' tables never appeared
   */
  leaveTraces(runState: ServiceState): void {
    const database = runState.postgresDatabase
    const seeding = runState.postgresSeeds
    if (seeding?.wasLate === true) seeding.insert(false)
    const rows = database === undefined ? [] : rowsIn(database)
    const seeded = seeding?.allRows()
    const effects = seeded ? withoutSeeds(seeded, rows, seeding!.seeds.ids) : rows
    for (const effect of effects) runState.sideEffects.push(effect)
  }

  private findMigrations() {
    // A migration program may validate all the service's environment variables, so it gets a broker address too.
    const options = startOptions(this.service, this.folder, ['broker-1'], true)
    return { options, migrations: readMigrations(this.folder, this.definition.migrations, options.folder, sql => sql) }
  }

  /** Starts the real server. @returns undefined if the definition has no `server` */
  private async startServer(runtime: ServiceRuntime, nowMs: number): Promise<RealPostgres | undefined> {
    const { server, extensions = [] } = this.definition
    if (server === undefined) return undefined
    this.installation ??= findPostgres(server, this.folder)
    const { options, migrations: shared } = this.findMigrations()
    const own = ownMigrations(this.service, this.folder)
    const migrations = [...shared, ...own]
    // What a program creates may depend on any part of the definition.
    const { afterwards } = this
    const isSql = migrations.every(migration => 'sql' in migration)
    const key = afterwards?.key ?? (isSql ? JSON.stringify([migrations, extensions]) : this)
    const work: MigrationWork = {
      migrations,
      extensions,
      afterwards,
      hasOwnDatabases: own.length > 0,
      runProgram: ({ name, program, args = [], options: start = options }, store) =>
        runMigrationProgram(runtime, store, name, { ...start, entry: program, args, nowMs }),
    }
    return RealPostgres.start(this.installation, key, work, this.known)
  }

  private async create(runtime: ServiceRuntime): Promise<PostgresDatabase> {
    const { folder, definition, afterwards, migratedAtMs: nowMs } = this
    const { options, migrations } = this.findMigrations()
    const inSql = migrations.flatMap(migration => ('sql' in migration ? extensionsIn(migration.sql) : []))
    const migrate = async (database: PostgresDatabase): Promise<void> => {
      for (const migration of migrations) {
        if ('sql' in migration) applyScript(database, migration.name, migration.sql)
        else {
          const { name, program, args = [] } = migration
          await runMigrationProgram(runtime, database, name, { ...options, entry: program, args, nowMs })
        }
      }
      let failure: TrialError | undefined
      const exhausted = (): void =>
        void (failure = new TrialError('config', '`setup` could not finish', TOO_MANY_SESSIONS))
      await afterwards?.run({ ...asStore(database, exhausted), failure: () => failure })
    }
    const extensions = [...(definition.extensions ?? []), ...inSql]
    const key = JSON.stringify([folder, migrations, nowMs, afterwards?.key])
    const kept = migrated.get(definition)
    // Without a reload in between, another service with the same definition may still use that database.
    const isKept = kept?.key === key && kept.reloads < reloads && migrations.every(migration => 'sql' in migration)
    const database = isKept
      ? kept.database
      : await PostgresDatabase.create(
          await loadPglite(folder),
          empty => withMissingRoles(empty, migrate),
          extensions,
          nowMs,
        )
    migrated.set(definition, { key, reloads, database })
    return database
  }
}
