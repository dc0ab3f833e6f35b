/**
 * Prepares the databases of a service that has `setup` commands, such as migrations. The commands run once, and what
 * they send to the databases is recorded. Other threads, and later definitions with the same commands, replay that
 * recording.
 */
import { createHash, randomUUID } from 'node:crypto'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { plainText } from '../../../base/text/plain-text.ts'
import type { RecordedEvents } from '../../../../workloads/contract.ts'
import type { WrittenFiles } from '../../../backend/processes/files/run-files.ts'
import { maskedSentences } from '../../../base/secrets/secrets.ts'
import { EPOCH_MS, type Millis } from '../../../base/time.ts'
import type { Switches } from '../../../config/switches.ts'
import type { MigratedStore } from '../../databases/migration-program.ts'
import { POSTGRES_HOST, type PostgresHost } from '../../databases/postgres-host.ts'
import { SetupSession, type TimedInput } from '../../databases/setup-session.ts'
import type { StoreHost } from '../../databases/store-host.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { isIsolated } from '../../definition/isolation.ts'
import { programsOf } from '../../definition/programs.ts'
import { variablesOfProgram } from '../env-files.ts'
import { inProcessNode } from '../node/in-process-node.ts'
import { projectPaths } from '../process/project-paths.ts'

interface Recording {
  readonly id: string
  readonly output: readonly string[]
  /** What the commands wrote, unless they could change the real files. */
  readonly files: WrittenFiles | undefined
  /** The time that the commands saw in the databases. */
  readonly nowMs: Millis
  /** What the commands sent, by the host of the database. */
  readonly inputs: ReadonlyMap<string, readonly TimedInput[]>
}

type Databases = readonly (PostgresHost | StoreHost)[]

export class Setup {
  private readonly definition: ServiceDefinition
  private readonly folder: string
  private readonly databases: Databases
  /** The recording's key in Node's environment data, which new threads and other copies of this package also see. */
  private readonly key: string
  /** Most callers have no output to give, and a copy of the project must not be silent. */
  private warn = (sentence: string): void =>
    console.warn(plainText(`warning: ${this.definition.name}: ${maskedSentences(sentence)}`))

  /** @returns undefined for a definition without `setup` */
  static of(definition: ServiceDefinition, folder: string, databases: Databases): Setup | undefined {
    const programs = [definition, ...Object.values(definition.services ?? {})]
    if (programs.every(({ setup = [] }) => setup.length === 0)) return undefined
    const causes = [
      projectPaths(programsOf(definition, 0), folder),
      definition.command === undefined,
      databases.map(({ name }) => [name, definition[name]]),
      programs.map(one => [one.setup, one.cwd, one.env, one.ports, one.database, variablesOfProgram(one, folder)]),
    ]
    return new Setup(definition, folder, databases, createHash('sha256').update(JSON.stringify(causes)).digest('hex'))
  }

  private constructor(definition: ServiceDefinition, folder: string, databases: Databases, hash: string) {
    this.definition = definition
    this.folder = folder
    this.databases = databases
    this.key = `kafka-trial:setup:${hash}`
  }

  /** The time that the databases had when the commands ran, or undefined if they have not run in this process. */
  get ranAtMs(): Millis | undefined {
    return this.recording?.nowMs
  }

  get output(): readonly string[] {
    return this.recording?.output ?? []
  }

  get files(): WrittenFiles | undefined {
    return this.recording?.files
  }

  /** Falls back to the environment variable, because some commands of `trial` and remote workers never call `allow`. */
  private get switches(): Switches {
    const given = getEnvironmentData(`${this.key}:switches`) as Switches | undefined
    return given ?? { allowRealServers: /^(?:true|1)$/.test(process.env['TRIAL_ALLOW_REAL_SERVERS'] ?? '') }
  }

  private get recording(): Recording | undefined {
    return getEnvironmentData(this.key) as Recording | undefined
  }

  allow(switches: Switches, warn = this.warn): void {
    this.warn = warn
    setEnvironmentData(`${this.key}:switches`, switches)
  }

  /** As `Workload#prepare`. @throws TrialError('config') */
  async prepare(nowMs = EPOCH_MS, recorded?: RecordedEvents): Promise<void> {
    const { databases, recording } = this
    // The recording of a run holds the responses of a real PostgreSQL.
    if (databases.length === 1 && databases[0]!.name === POSTGRES_HOST && (recorded?.(POSTGRES_HOST).length ?? 0) > 0)
      return databases[0]!.prepare(inProcessNode, nowMs, recorded)
    // A replay must see the times that its run saw.
    const fits =
      recording !== undefined &&
      (recorded === undefined || recording.nowMs === nowMs) &&
      (recording.files !== undefined) === isIsolated(this.definition, this.switches)
    if (fits && (await this.apply(recording, recorded))) return
    const made = await this.record(nowMs)
    setEnvironmentData(this.key, made)
    if (recorded !== undefined) await this.apply(made, recorded)
  }

  /** Replays the recording. Returns false for a real PostgreSQL without the result, which would generate other keys. */
  private async apply({ id, nowMs, inputs }: Recording, recorded: RecordedEvents | undefined): Promise<boolean> {
    let isApplied = true
    const run = async (store: MigratedStore): Promise<void> => {
      if (store.isReal === true) isApplied = false
      else SetupSession.apply(store, nowMs, inputs.get(store.host)!)
    }
    for (const one of this.databases) if (isApplied) await one.prepare(inProcessNode, nowMs, recorded, { key: id, run })
    if (!isApplied) setEnvironmentData(this.key, undefined)
    return isApplied
  }

  private async record(nowMs: Millis): Promise<Recording> {
    const { runSetup } = await import('../process/run-setup.ts')
    const id = randomUUID()
    const sessions = new Map<string, SetupSession>()
    let result: Pick<Recording, 'output' | 'files'> = { output: [], files: undefined }
    // A command may use all databases, so each waits after its migrations until the others have had theirs.
    const prepare = async ([first, ...others]: Databases): Promise<void> => {
      if (first === undefined)
        return void (result = await runSetup(this.definition, this.folder, sessions, this.switches, this.warn))
      const run = (store: MigratedStore): Promise<void> => {
        sessions.set(store.host, new SetupSession(store, nowMs))
        return prepare(others)
      }
      await first.prepare(inProcessNode, nowMs, undefined, { key: id, run })
    }
    await prepare(this.databases)
    return { id, nowMs, ...result, inputs: new Map([...sessions].map(([host, { inputs }]) => [host, inputs])) }
  }
}
