/** A config file that is not written yet, what a try of it has shown, and the learners that improve it. */
import type { SinkRole } from '../../checkers/sinks.ts'
import type { ReadonlyOutside } from '../../workloads/outside.ts'
import type { MigrationCommand, PortProtocol } from '../service/definition/definition.ts'
import type { CommandSurvey } from '../subjects/process/command-survey.ts'
import type { StoreName } from '../service/definition/stores.ts'
import type { Trace } from '../service/traces.ts'
import type { ServiceWatch } from '../service/watch.ts'
import type { RecordKind, RecordPlan } from './records/record-plan.ts'
import type { WrittenValues } from './written-values.ts'
import type { History } from '../history/operation.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { ResolvedService } from '../service/definition/resolved-service.ts'

/** Paths are relative to the project. */
export interface Draft {
  readonly name: string
  readonly entry: string
  /** In place of `entry`. */
  readonly command?: readonly string[]
  readonly args: readonly string[]
  readonly preload: readonly string[]
  /** Empty for the folder of the project. */
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  /** Unusual ports to which the service connects, and what it expects there. */
  readonly ports: Readonly<Record<number, PortProtocol>>
  readonly envFile?: readonly string[]
  /** Each is a line for a shell, or the words of a command. */
  readonly setup?: readonly (string | readonly string[])[]
  /** The port of its `requests`, if the program does not take it from a variable. */
  readonly requestPort?: number
  /** That of this program alone. */
  readonly database?: { readonly name: string; readonly migrations: readonly string[] }
  /** Those that run beside the main program. They are written as `services`. */
  readonly programs?: readonly DraftProgram[]
  readonly feeds: readonly DraftFeed[]
  readonly writes: readonly string[]
  /** Roles by the names of sinks. They are proposed after the last try. */
  readonly sinks?: Readonly<Record<string, SinkRole>>
  /** The entries of `sinks` that allow `handled-twice`. */
  readonly repeatingSinks?: readonly string[]
  /** The entries of `sinks` with at-least-once delivery. */
  readonly relayedTopics?: readonly string[]
  readonly postgres?: DraftPostgres
  readonly stores?: { readonly [Name in StoreName]?: DraftStore }
  readonly sqlite?: { readonly file: string | undefined; readonly migrations: readonly DraftMigration[] }
  /** The kinds of record and request whose constant rows are in `seed` of `fields`. */
  readonly seededKinds?: readonly RecordKind[] | undefined
  /** Further fields of `defineService`, as code by their names. */
  readonly fields: Code
  /** Statements before the definition, such as imports. */
  readonly prelude: readonly string[]
  /** Keeps the secrets of the project out of the text of this draft. */
  readonly written: WrittenValues
  /** Those that a learner has found, beside the general ones of offers.ts. */
  readonly offers?: readonly Offer[]
}

/** A further program of a draft. Its name is also its host name. */
export interface DraftProgram extends Pick<
  Draft,
  'name' | 'entry' | 'command' | 'args' | 'preload' | 'cwd' | 'env' | 'ports' | 'database' | 'envFile' | 'setup'
> {
  /** Its further fields, such as `instances`. */
  readonly fields: Code
  /** Knows the secrets of this program. */
  readonly written: WrittenValues
}

/** A field of `defineService` that the config has in a comment, ready to be switched on. */
export interface Offer {
  readonly field: string
  /** Its value, on one line. */
  readonly code: string
  /** A few words on what the trial then does. */
  readonly does: string
}

/**
 * Code by the name of a field: `{ value: 'id => JSON.stringify({ id })' }`. It may have several lines, indented from
 * column 0. In it `{root}` stands for the way from the config file to the project, such as `./`.
 */
export type Code = Readonly<Record<string, string>>

export interface DraftFeed {
  readonly topic: string
  /** Without `name`. */
  readonly fields: Code
  /** What `fields` were written from. */
  readonly records?: RecordPlan | undefined
}

/** A file or folder of the project, or a command. */
export type DraftMigration = string | (MigrationCommand & { readonly isOfPackage: boolean })

export interface DraftPostgres {
  readonly migrations: readonly DraftMigration[]
  readonly extensions: readonly string[]
  /** Further fields of `postgres`. */
  readonly fields?: Code
}

interface DraftStore {
  readonly migrations: readonly DraftMigration[]
  /** Its further fields. */
  readonly fields: Code
}

export interface ObservedRecord {
  readonly id: number
  readonly topic: string
  /** The rows, records and calls that carry its id. */
  readonly sideEffects: readonly Trace[]
}

/** What one short run without faults has shown. Nothing in it is masked: output must pass `masked`. */
export interface Observed extends ServiceWatch {
  /** Undefined: the definition itself was refused. `folder` is where its paths begin. */
  readonly service?:
    | { readonly definition: ResolvedService; readonly folder: string; readonly setup?: Workload['setup'] }
    | undefined
  /** Why the service was not started, such as a migration that failed. `output` is that of a `setup` command. */
  readonly refusal:
    | { readonly message: string; readonly hint: string | undefined; readonly output?: readonly string[] | undefined }
    | undefined
  readonly topics: {
    readonly reads: ReadonlySet<string>
    readonly writes: ReadonlySet<string>
    readonly lookedUp: ReadonlySet<string>
    readonly groups: ReadonlySet<string>
  }
  /** Those that the service had to process. Empty if it never fetched one. */
  readonly records: readonly ObservedRecord[]
  /** It ended, or had not read all records, when its time was over. */
  readonly isStuck: boolean
  /** All rows, written records and calls, also those without an id. */
  readonly sideEffects: readonly Trace[]
  /** All rows, written records and calls at the end, with the seeded rows. */
  readonly state: readonly Trace[]
  /** The tables, as `tableOf` names them, to which it has sent an update. */
  readonly updated: ReadonlySet<string>
  /** Only of a real process, whose try is also judged. */
  readonly process?: CommandSurvey
  /** The sinks that it has changed since its first input, with or without ids. */
  readonly written: readonly string[]
  /** All tables of its PostgreSQL or MySQL, as sinks. */
  readonly tables: readonly string[]
  readonly history: History
  /** Of the run: it has the given entries, and the database until the next try. */
  readonly outside: ReadonlyOutside
}

export interface RunOptions {
  /** For the progress line. */
  readonly because?: string
  /** The records are guesses, which one instance is enough to tell apart. */
  readonly isAlone?: boolean
  /** Entries with which the run's `outside` begins. */
  readonly given?: ReadonlyOutside
  /** How long the service may take after the last record; default: 30 s. */
  readonly settleMs?: number
  /** The service is started again when it ends. */
  readonly restarts?: boolean
}

/** A further try, for a learner that has its own question. */
export type Run = (draft: Draft, options?: RunOptions) => Promise<Observed>

export interface Proposal {
  readonly draft: Draft
  /** For the progress line: `records of orders get the field total`. */
  readonly because: string
  /** It is taken back if the service gets no further with it. */
  readonly isGuess?: boolean
  /** It is taken back unless its try meets this. */
  readonly isKept?: (now: Observed, before: Observed) => boolean
}

/** Improves one part of a draft. It lives as long as one `trial init`, and remembers what it has tried. */
export interface Learner {
  /** Called before each try: fills in what needs no run, such as first records for a topic that is new. */
  prepare?(draft: Draft): Draft
  /** @returns undefined if it has no further idea */
  propose(draft: Draft, observed: Observed, run: Run): Proposal | undefined | Promise<Proposal | undefined>
  /** Lines for the user on the draft that is written: `assumes` what was learned, `lacks` what to write by hand. */
  tell?(draft: Draft, observed: Observed): { readonly assumes?: readonly string[]; readonly lacks?: readonly string[] }
}
