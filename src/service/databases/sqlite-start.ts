/**
 * Provides the SQLite file with which each machine of a service begins. The migrations run once, and each trial gets a
 * seeded copy of the result.
 */
import { TrialError } from '../../base/trial-error.ts'
import { DatabaseCopy, type DatabaseFiles, filesIn, putFiles } from './sqlite/database-copy.ts'
import { translating } from './sqlite/result-codes.ts'
import type { Storage } from './sqlite/storage.ts'
import type { ServiceDefinition, SqliteDefinition } from '../definition/definition.ts'
import { toJson } from '../../../workloads/user/input/stored-data.ts'
import { columnsOf, quotedTable, refusedSeed, type SeedStep } from '../definition/feeds/seeds.ts'
import { quotedName } from './sqlite/connection.ts'
import type { Value } from './sqlite/values.ts'
import { readMigrations } from './migrations.ts'
import { runMigrationProgram } from './migration-program.ts'
import { type StartOptions, startOptions } from '../definition/programs.ts'
import type { ServiceProcess, ServiceRuntime } from '../hosting/runtime.ts'
import { isDate } from '../../base/runtime/built-ins.ts'
import type { ServiceState } from '../hosting/service-state.ts'

/** The files of a machine, and the path of the database among them. */
interface Volume {
  readonly storage: Storage
  readonly path: string
}

export class SqliteStart {
  private readonly definition: SqliteDefinition
  private readonly options: StartOptions
  private readonly folder: string
  private migrating: Promise<DatabaseFiles> | undefined = undefined
  private files: DatabaseFiles | undefined = undefined
  /** The disks that already have their copy, which a restart must not overwrite. */
  private readonly disks = new WeakSet<object>()

  /** Returns undefined if the definition names no SQLite file, so the service begins with its project's files. */
  static of(service: ServiceDefinition, folder: string): SqliteStart | undefined {
    if (typeof service.sqlite !== 'object') return undefined
    // A migration program may validate all the service's environment variables, so it gets a broker address too.
    return new SqliteStart(service.sqlite, startOptions(service, folder, ['broker-1'], false), folder)
  }

  private constructor(definition: SqliteDefinition, options: StartOptions, folder: string) {
    this.definition = definition
    this.options = options
    this.folder = folder
  }

  /** @throws TrialError('config') when a migration fails */
  async prepare(runtime: ServiceRuntime): Promise<void> {
    if (this.definition.migrations !== undefined) this.files = await (this.migrating ??= this.migrate(runtime))
  }

  /** Called before the program of a process runs. @throws TrialError('config') when a seed fails */
  provide(process: ServiceProcess, disk: object, runState: ServiceState): void {
    if (this.disks.has(disk)) return
    this.disks.add(disk)
    const { storage, path } = this.put(process, this.files)
    const seeds = runState.feeds?.seeds
    if (seeds === undefined) return
    const databases = runState.sqliteDatabases
    databases.seeded ??= { path, files: seeded(filesIn(storage, path), seeds.steps), ids: seeds.ids }
    putFiles(storage, path, databases.seeded.files)
  }

  /** Writes the database to the process's disk. Without `files`, the project's file stays, if there is one. */
  private put(process: ServiceProcess, files: DatabaseFiles | undefined): Volume {
    const storage = process.volume(this.folder, this.definition.file)
    const path = storage.pathOf(this.definition.file)
    if (files !== undefined) putFiles(storage, path, files)
    return { storage, path }
  }

  private async migrate(runtime: ServiceRuntime): Promise<DatabaseFiles> {
    const { folder, options } = this
    let files: DatabaseFiles = new Map()
    for (const migration of readMigrations(folder, this.definition.migrations, options.folder)) {
      if ('sql' in migration) files = applied(files, migration)
      else {
        const before = files
        let volume: Volume | undefined
        const { name, program: entry, args = [] } = migration
        await runMigrationProgram(runtime, undefined, name, { ...options, entry, args }, process => {
          volume = this.put(process, before)
        })
        files = filesIn(volume!.storage, volume!.path)
      }
    }
    return files
  }
}

function seeded(files: DatabaseFiles, steps: readonly SeedStep[]): DatabaseFiles {
  const copy = new DatabaseCopy(files)
  const insert = (step: SeedStep): unknown => {
    if ('sql' in step) return copy.connection.exec(step.sql)
    const columns = columnsOf(step.row)
    const names = `(${columns.map(quotedName).join()}) VALUES (${columns.map(() => '?').join()})`
    const sql = `INSERT INTO ${quotedTable(step.table)} ${columns.length === 0 ? 'DEFAULT VALUES' : names}`
    return copy.connection.all(
      sql,
      columns.map(name => storedValue(step.row[name])),
    )
  }
  for (const step of steps)
    translating(
      ({ message }) => refusedSeed('SQLite', step, message),
      () => insert(step),
    )
  return copy.close()
}

function storedValue(value: unknown): Value {
  if (typeof value === 'boolean' || Number.isSafeInteger(value)) return BigInt(value as number)
  if (isDate(value)) return value.toISOString()
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value as Value
  return toJson(value, bytes => Buffer.from(bytes).toString('base64'))
}

function applied(files: DatabaseFiles, { name, sql }: { readonly name: string; readonly sql: string }): DatabaseFiles {
  const copy = new DatabaseCopy(files)
  translating(
    ({ message }) => new TrialError('config', `SQLite refused ${name}: ${message}`, 'see `migrations` of `sqlite`'),
    // Foreign keys are off, as in SQLite's shell, because migrations that rebuild a table rely on that.
    () => copy.connection.exec(`PRAGMA foreign_keys = OFF; ${sql}`),
  )
  return copy.close()
}
