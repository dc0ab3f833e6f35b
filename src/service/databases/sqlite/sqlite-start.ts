/** The SQLite file with which each machine of a service begins: migrated once, and copied for every trial. */
import { dirname, resolve } from 'node:path'
import { TrialError } from '../../../base/trial-error.ts'
import type { Life } from '../../node/life.ts'
import { Overlay } from '../../node/builtins/fs/overlay.ts'
import { DatabaseCopy, type DatabaseFiles, filesIn, putFiles } from './database-copy.ts'
import { translating } from './result-codes.ts'
import { machineStorage, type Storage } from './storage.ts'
import type { ServiceDefinition, SqliteDefinition } from '../../definition.ts'
import { readMigrations } from '../migrations.ts'
import { runMigrationProgram } from '../migration-program.ts'
import { type StartOptions, startOptions } from '../../programs.ts'

export class SqliteStart {
  private readonly definition: SqliteDefinition
  private readonly options: StartOptions
  private readonly folder: string
  private readonly path: string
  private migrating: Promise<DatabaseFiles> | undefined = undefined
  private files: DatabaseFiles | undefined = undefined
  /** Disks that have got their copy. */
  private readonly disks = new WeakSet<object>()

  /** Undefined: the service begins with the files of its project. */
  static of(service: ServiceDefinition, folder: string): SqliteStart | undefined {
    if (typeof service.sqlite !== 'object') return undefined
    // Programs may check all variables of the service, also those that name brokers.
    return new SqliteStart(service.sqlite, startOptions(service, folder, ['broker-1'], false), folder)
  }

  private constructor(definition: SqliteDefinition, options: StartOptions, folder: string) {
    this.definition = definition
    this.options = options
    this.folder = folder
    this.path = resolve(folder, definition.file)
  }

  /** @throws TrialError('config') when a migration fails */
  async prepare(): Promise<void> {
    if (this.definition.migrations !== undefined) this.files = await (this.migrating ??= this.migrate())
  }

  /** Called before the program of a process runs. */
  provide(life: Life): void {
    if (this.disks.has(life.env.disk)) return
    this.disks.add(life.env.disk)
    this.put(life, this.files)
  }

  /** Makes the folder, as a volume would be there. @param files undefined: the file of the project stays, if any */
  private put(life: Life, files: DatabaseFiles | undefined): Storage {
    const overlay = new Overlay(life, () => this.folder)
    const storage = machineStorage(overlay)
    overlay.makeDirectory(dirname(this.path))
    overlay.syncNow(this.path)
    if (files !== undefined) putFiles(storage, this.path, files)
    return storage
  }

  private async migrate(): Promise<DatabaseFiles> {
    const { folder, path, options } = this
    let files: DatabaseFiles = new Map()
    for (const migration of readMigrations(folder, this.definition.migrations, options.folder)) {
      if ('sql' in migration) files = applied(files, migration)
      else {
        const before = files
        let storage: Storage | undefined
        const { name, program: entry, args = [] } = migration
        await runMigrationProgram(
          undefined,
          name,
          { ...options, entry, args },
          life => (storage = this.put(life, before)),
        )
        files = filesIn(storage!, path)
      }
    }
    return files
  }
}

function applied(files: DatabaseFiles, { name, sql }: { readonly name: string; readonly sql: string }): DatabaseFiles {
  const copy = new DatabaseCopy(files)
  translating(
    ({ message }) => new TrialError('config', `SQLite refused ${name}: ${message}`, 'see `migrations` of `sqlite`'),
    // As in SQLite's shell: migrations that rebuild a table rely on it.
    () => copy.connection.exec(`PRAGMA foreign_keys = OFF; ${sql}`),
  )
  return copy.close()
}
