/**
 * Defines the types with which `trial init` learns a config. A draft is a config that is not written yet. A try is a
 * short run of a draft without faults. Learners look at what a try has shown, and propose a better draft.
 */
import type { SinkRole } from '../../checkers/sinks.ts'
import type { MigrationCommand, PortProtocol } from '../service/definition/definition.ts'
import type { SinkDefinition } from '../service/definition/sink-definition.ts'
import type { CommandSurvey } from '../trial/process/survey-result.ts'
import type { StoreName } from '../service/definition/stores.ts'
import type { SideEffect } from '../service/side-effects.ts'
import type { ServiceWatch } from '../service/hosting/watch.ts'
import type { RecordKind, RecordPlan } from './records/record-plan.ts'
import type { WrittenValues } from './written-values.ts'
import type { History } from '../history/operation.ts'
import type { ResolvedService } from '../service/definition/resolved-service.ts'
import type { ServiceWorkload } from '../../workloads/kinds.ts'
import type { ServiceState } from '../service/hosting/service-state.ts'
import type { ServiceSettings } from '../service/references/service-settings.ts'

/** A service definition in the making. Its paths are relative to the project. */
export interface Draft {
  readonly name: string
  readonly entry: string
  /** If set, this command starts the service as a real process, and `entry` is not used. */
  readonly command?: readonly string[]
  readonly args: readonly string[]
  readonly preload: readonly string[]
  /** The working directory. It is empty for the project's top folder. */
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  /** The protocols that the service expects at the non-standard ports to which it connects. */
  readonly ports: Readonly<Record<number, PortProtocol>>
  readonly envFile?: readonly string[]
  /** The setup commands, each as a shell line or as a list of words. */
  readonly setup?: readonly (string | readonly string[])[]
  /** The port that HTTP requests go to, if the program does not take it from a variable. */
  readonly requestPort?: number
  /** A database that only this program uses. */
  readonly database?: { readonly name: string; readonly migrations: readonly string[] }
  /** The programs that run beside the main program. The config lists them under `services`. */
  readonly programs?: readonly DraftProgram[]
  readonly feeds: readonly DraftFeed[]
  readonly writes: readonly string[]
  /** The results, and the sinks whose role is beyond doubt, by their names. Most are added after the last try. */
  readonly sinks?: Readonly<Record<string, SinkRole>>
  /** The settings that only the user may choose, by the names of their sinks. */
  readonly proposedSinks?: Readonly<Record<string, ProposedSink>>
  /** The sinks without a role in which the service has reported that it rejects all input. */
  readonly rejectingSinks?: readonly string[]
  /** The sinks that have the role `dead-letter` because of a try, and not of their name. */
  readonly refusalSinks?: readonly string[]
  /** The entries of `sinks` with at-least-once delivery. */
  readonly relayedTopics?: readonly string[]
  readonly postgres?: DraftPostgres
  readonly stores?: { readonly [Name in StoreName]?: DraftStore }
  readonly sqlite?: { readonly file: string | undefined; readonly migrations: readonly DraftMigration[] }
  /** The kinds of record and request whose constant rows are in `seed` of `fields`. */
  readonly seededKinds?: readonly RecordKind[] | undefined
  /** Further fields of `defineService`, as source code. */
  readonly fields: Code
  /** Statements that precede the definition in the config file, such as imports. */
  readonly prelude: readonly string[]
  /** Keeps the secrets of the project out of the text of this draft. */
  readonly written: WrittenValues
  /** Optional settings that learners have found, in addition to the general ones of offers.ts. */
  readonly offers?: readonly Offer[]
}

interface ProposedSink {
  readonly settings: SinkDefinition
  /** What `init` has seen. */
  readonly saw: string
}

/** A program that runs beside the main program of a draft. Its name is also its host name. */
export interface DraftProgram extends Pick<
  Draft,
  'name' | 'entry' | 'command' | 'args' | 'preload' | 'cwd' | 'env' | 'ports' | 'database' | 'envFile' | 'setup'
> {
  /** Further fields of the program's definition, such as `instances`. */
  readonly fields: Code
  /** Keeps the secrets of this program out of the config. */
  readonly written: WrittenValues
}

/** A field of `defineService` that the config has in a comment, ready to be switched on. */
export interface Offer {
  readonly field: string
  /** The field's value, as one line of code. */
  readonly code: string
  /** A few words on what the trial then does. */
  readonly does: string
}

/**
 * Maps field names to source code, as in `{ value: 'id => JSON.stringify({ id })' }`. The code may have several lines,
 * indented from column 0. `{root}` stands for the path from the config file to the project, such as `./`.
 */
export type Code = Readonly<Record<string, string>>

export interface DraftFeed {
  readonly topic: string
  /** The feed's fields other than `name`. */
  readonly fields: Code
  /** The description of the records from which `fields` was generated. */
  readonly records?: RecordPlan | undefined
}

/** A migration is a file or folder of the project, an SQL statement, or a command. */
export type DraftMigration = string | (MigrationCommand & { readonly isOfPackage: boolean })

export interface DraftPostgres {
  readonly migrations: readonly DraftMigration[]
  readonly extensions: readonly string[]
  /** Further fields of `postgres`. */
  readonly fields?: Code
}

interface DraftStore {
  readonly migrations: readonly DraftMigration[]
  /** Further fields of the store's definition. */
  readonly fields: Code
}

export interface ObservedRecord {
  readonly id: number
  readonly topic: string
  /** The rows, output records and HTTP calls that carry this record's id. */
  readonly sideEffects: readonly SideEffect[]
  /** The position of its sample. This field and the following are set only for one of several samples. */
  readonly sample?: number
  /** The number that it has in common with the other steps of its entity. */
  readonly entity?: number | undefined
  /** The id of the step before it. */
  readonly follows?: number | undefined
  /** The sinks that its sample changes, if the record's id need not remain there. */
  readonly changed?: readonly string[]
  /** No record of its sample has led to a write or an error. */
  readonly isIgnored?: boolean
  /** It was ignored or dead-lettered, and its feed allows that. */
  readonly isFiltered?: boolean
}

/** The result of a try. Secrets in it are not masked, so pass any output through `masked`. */
export interface Observed extends ServiceWatch {
  /** Undefined if the definition itself was refused. The definition's paths are relative to `folder`. */
  readonly service?:
    | {
        readonly definition: ResolvedService
        readonly folder: string
        readonly setup?: ServiceWorkload['setup']
        readonly hosts?: ServiceWorkload['userCode']['hosts']
      }
    | undefined
  /** Why the service was not started, such as a failed migration. `output` comes from a `setup` command. */
  readonly refusal:
    | { readonly message: string; readonly hint: string | undefined; readonly output?: readonly string[] | undefined }
    | undefined
  readonly topics: {
    readonly reads: ReadonlySet<string>
    readonly writes: ReadonlySet<string>
    readonly lookedUp: ReadonlySet<string>
    readonly missing: ReadonlySet<string>
    readonly groups: ReadonlySet<string>
  }
  /** The input records that the service had to process. The list is empty if it never fetched a record. */
  readonly records: readonly ObservedRecord[]
  /** True if the service exited, or had not read all records when the time was up. */
  readonly isStuck: boolean
  /** All rows, written records and calls, also those without an id. */
  readonly sideEffects: readonly SideEffect[]
  /** All rows, written records and calls at the end, with the seeded rows. */
  readonly state: readonly SideEffect[]
  /** The tables to which the service has sent an update, as `tableOf` names them. */
  readonly updated: ReadonlySet<string>
  /** Only set for a real process, whose try also gets a verdict. */
  readonly process?: CommandSurvey
  /** The sinks that the service has changed since its first input, with or without ids. */
  readonly written: readonly string[]
  /** The Redis keys and files without a role that the input has changed, and that are still there. */
  readonly unlisted?: readonly string[]
  /** The code has a write, or the database a table, that no input has reached. */
  readonly hasUnusedWrites?: boolean
  /** All tables of the service's PostgreSQL or MySQL, as sink names. */
  readonly tables: readonly string[]
  readonly history: History
  /** The state of the run. Its database is valid until the next try. */
  readonly runState: ServiceState
}

export interface RunOptions {
  /** The reason for the try, which the progress line shows. */
  readonly because?: string
  /** Runs a single instance, which is enough to find out which guessed records work. */
  readonly isAlone?: boolean
  /** Further settings of the run. */
  readonly given?: ServiceSettings
  /** How long the service may take after the last record; default: 30 s. */
  readonly settleMs?: number
  /** These topics get further records after a pause. Only a simulated try sends them. */
  readonly laterTopics?: readonly string[]
  /** The service is started again when it ends. */
  readonly restarts?: boolean
}

/** Tries a draft. A learner may call this function if it needs an extra try. */
export type Run = (draft: Draft, options?: RunOptions) => Promise<Observed>

export interface Proposal {
  readonly draft: Draft
  /** The reason that the progress line shows, such as `records of orders get the field total`. */
  readonly because: string
  /** If true, the proposal is undone when the service gets no further with it. */
  readonly isGuess?: boolean
  /** Compares the proposal's try with the previous try. The proposal is undone if the result is false. */
  readonly isKept?: (now: Observed, before: Observed) => boolean
}

/** A learner improves one part of a draft. It lives for one `trial init`, and remembers what it has tried. */
export interface Learner {
  /** Called before each try: fills in what needs no run, such as first records for a topic that is new. */
  prepare?(draft: Draft): Draft
  /** @returns undefined if the learner has nothing more to propose */
  propose(draft: Draft, observed: Observed, run: Run): Proposal | undefined | Promise<Proposal | undefined>
  /** Describes the final draft to the user: `assumes` lists what was learned, and `lacks` what to write by hand. */
  tell?(draft: Draft, observed: Observed): { readonly assumes?: readonly string[]; readonly lacks?: readonly string[] }
}
