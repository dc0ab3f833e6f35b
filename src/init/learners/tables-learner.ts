/**
 * Learns for `trial init` whether a simulated service needs PostgreSQL, and which migrations create its tables in
 * PostgreSQL or MySQL. It reads the errors of each try (a short run without faults), and proposes other migrations.
 */
import { isSqlFile } from '../../base/files/file-names.ts'
import { EXTENSIONS } from '../../service/definition/definition.ts'
import type { Draft, DraftMigration, DraftPostgres, Learner, Observed, Proposal, Run } from '../draft.ts'
import { extensionsOf } from '../project/find-database.ts'
import { createsItsTables, type FoundMigrations, quotedTables, synchronizes } from '../project/find-migrations.ts'
import { isSourceFile, ProgramCode } from '../parsers/code/program-code.ts'
import { tokensOf } from '../parsers/code/tokens.ts'
import { definedNamesIn } from '../parsers/sql.ts'
import { isBelow, type Project } from '../project/project.ts'
import { wordsOf, workingTopics } from '../progress.ts'
import type { FoundService } from '../project/survey.ts'
import { protocolOf } from './connections-learner.ts'
import { missingErrors, missingExtensionIn, missingName, missingNameIn, prerequisitesOf } from './database-errors.ts'
import { existsAlready, isMissingIndex, isMissingTable } from './error-codes.ts'
import type { WatchedConnection } from '../../service/hosting/watch.ts'

const MAX_CANDIDATES = 8

/** Returns the migrations of the service's PostgreSQL or MySQL, or undefined if the service has neither. */
const migrationsOf = ({ postgres, stores }: Draft): readonly DraftMigration[] | undefined =>
  (postgres ?? stores?.mysql)?.migrations

/** Returns the draft with these migrations in place of its current ones. */
export function migrated(draft: Draft, migrations: readonly DraftMigration[]): Draft {
  const { postgres, stores } = draft
  if (postgres !== undefined) return { ...draft, postgres: { ...postgres, migrations } }
  return stores?.mysql === undefined
    ? draft
    : { ...draft, stores: { ...stores, mysql: { ...stores.mysql, migrations } } }
}

/**
 * Finds out whether the migrations kept a service from starting. The error has no code for its cause, so a control run
 * without the migrations is compared with it.
 */
class Refusals {
  /** The error message of each control run, keyed by its draft. */
  private readonly controls = new Map<string, string | undefined>()

  async isOfMigrations(draft: Draft, { refusal }: Observed, run: Run): Promise<boolean> {
    if (refusal === undefined || !migrationsOf(draft)?.length) return false
    const control = migrated(draft, [])
    const key = JSON.stringify(control)
    if (!this.controls.has(key)) this.controls.set(key, (await run(control)).refusal?.message)
    return this.controls.get(key) !== refusal.message
  }
}

export const migrationText = (migration: DraftMigration): string =>
  typeof migration === 'string'
    ? migration.replace(/^(create .*?)\s*\(.*/i, '$1')
    : [migration.entry, ...(migration.args ?? [])].join(' ')

/** Returns the names of the tables, columns and schemas that failed statements have missed. */
export const missingNames = ({ failedStatements }: Observed): readonly string[] => [
  ...new Set(failedStatements.flatMap(({ fields }) => missingName(fields.get('C'), fields.get('M')) ?? [])),
]

/** True if statements still fail on a missing table, so that a verdict would be about a half-working service. */
export function lacksTables(draft: Draft, observed: Observed): boolean {
  const codes = observed.failedStatements.map(({ fields }) => fields.get('C'))
  const lacksPart = missingNames(observed).length > 0 || codes.some(isMissingIndex)
  const isIdle = workingTopics(observed).length === 0
  return migrationsOf(draft) !== undefined && lacksPart && (isIdle || codes.some(isMissingTable))
}

export class TablesLearner implements Learner {
  private readonly service: FoundService
  private readonly candidates: readonly FoundMigrations[]
  private quoted: readonly FoundMigrations[] | undefined
  private readonly tried = new Set<string>()
  /** The latest migrations that ran without an error. */
  private accepted: readonly DraftMigration[] = []
  private failures = 0
  private readonly refusals = new Refusals()

  constructor(service: FoundService, candidates: readonly FoundMigrations[]) {
    this.service = service
    this.candidates = candidates
  }

  /**
   * The migrations to start with. Another package's migrations wait for a missing table, unless no others exist.
   */
  get likeliest(): FoundMigrations | undefined {
    const { service, candidates } = this
    const [first] = candidates
    const isOnly = candidates.filter(({ files }) => files.length > 0).length === 1
    const isNear = first?.files.some(file => isBelow(service.folder, file)) === true || isOnly
    // Creating tables from ORM entities is not tried first, because it needs a service that already starts.
    return isNear && !synchronizes(first?.migrations[0]) && !createsItsTables(service) ? first : undefined
  }

  private get allCandidates(): readonly FoundMigrations[] {
    this.quoted ??= quotedTables(this.service.sources.project, this.service.files)
    return [...this.candidates, ...this.quoted]
  }

  first(): DraftPostgres {
    return { migrations: this.likeliest?.migrations ?? [], extensions: extensionsOf(this.service) }
  }

  async propose(draft: Draft, observed: Observed, run: Run): Promise<Proposal | undefined> {
    const { postgres } = draft
    const isOfPostgres = (one: WatchedConnection): boolean => protocolOf(one) === 'postgres' || one.host === 'postgres'
    if (postgres === undefined && observed.connections.some(isOfPostgres))
      return { draft: { ...draft, postgres: this.first() }, because: 'with PostgreSQL' }
    const migrations = migrationsOf(draft)
    if (migrations === undefined) return undefined
    this.tried.add(JSON.stringify(migrations))
    if (observed.refusal === undefined) this.accepted = migrations
    const codes = observed.failedStatements.map(({ fields }) => fields.get('C') ?? '')
    const refusal = observed.refusal === undefined ? '' : wordsOf(observed)
    const errors = [refusal, ...observed.failedStatements.map(({ fields }) => fields.get('M'))].join('\n')
    const withMigrations = (all: readonly DraftMigration[], isGuess: boolean): Proposal | undefined => {
      if (this.tried.has(JSON.stringify(all))) return undefined
      this.tried.add(JSON.stringify(all))
      const because = all.length === 0 ? 'without migrations' : `with tables from ${all.map(migrationText).join(', ')}`
      return { draft: migrated(draft, all), because, isGuess }
    }

    const wanted = missingExtensionIn(errors) ?? ''
    if (EXTENSIONS.includes(wanted) && postgres?.extensions.includes(wanted) === false)
      return {
        draft: { ...draft, postgres: { ...postgres, extensions: [...postgres.extensions, wanted] } },
        because: `with ${wanted}`,
      }
    const statements = prerequisitesOf(observed).filter(one => !migrations.includes(one))
    if (statements.length > 0) {
      const proposal = withMigrations([...statements, ...migrations], false)
      if (proposal !== undefined) return proposal
    }

    if (await this.refusals.isOfMigrations(draft, observed, run)) {
      const missed = missingNameIn(refusal)
      const before = this.creating(missed === undefined ? [] : [missed]).filter(
        one => !one.some(part => migrations.includes(part)),
      )
      const others = this.allCandidates
        .slice(0, 2)
        .flatMap(one => (synchronizes(one.migrations[0]) ? [] : [one.migrations]))
      const choices = [...before.slice(0, 1).map(one => [...one, ...migrations]), ...others]
      for (const choice of ++this.failures > MAX_CANDIDATES ? [] : choices) {
        const proposal = withMigrations(choice, false)
        if (proposal !== undefined) return proposal
      }
      const { accepted } = this
      return migrations === accepted
        ? undefined
        : { draft: migrated(draft, accepted), because: 'without those migrations' }
    }
    if (codes.some(existsAlready) && observed.isStuck) return withMigrations([], true)
    if (missingErrors(observed).length === 0) return undefined
    for (const candidate of this.creating(missingNames(observed))) {
      const added = candidate.filter(one => !migrations.includes(one))
      // The longer list is no guess to undo: if it fails, the next proposal may add what it needs.
      const proposal = withMigrations([...migrations, ...added], false) ?? withMigrations(candidate, true)
      if (proposal !== undefined) return proposal
    }
    return undefined
  }

  /**
   * Returns the candidates that mention one of these names, and then the other commands, whose files may be unknown.
   */
  private creating(names: readonly string[]): readonly (readonly DraftMigration[])[] {
    if (names.length === 0) return []
    const wanted = new Set(names.map(name => name.toLowerCase()))
    const { project } = this.service.sources
    const has = ({ files, migrations }: FoundMigrations): boolean =>
      (files.length > 0 ? files.flatMap(file => namesIn(project, file)) : definedNamesIn(migrations.join(';'))).some(
        name => wanted.has(name),
      )
    const commands = this.candidates.filter(one => typeof one.migrations[0] !== 'string' && !has(one))
    return [...this.allCandidates.filter(has), ...commands].slice(0, MAX_CANDIDATES).map(({ migrations }) => migrations)
  }
}

/** Returns the names in a file, in lower case. Strings are split into words, since they may hold SQL. */
function namesIn(project: Project, file: string): readonly string[] {
  const text = project.text(file) ?? ''
  if (isSqlFile(file)) return definedNamesIn(text)
  const words = isSourceFile(file)
    ? new ProgramCode(project, [file]).words
    : tokensOf(text).flatMap(token => (token.is === 'comment' ? [] : token.text))
  return words.flatMap(word => word.toLowerCase().split(/\W+/))
}
