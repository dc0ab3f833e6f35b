/**
 * Learns the environment variables of a simulated service for `trial init`. It starts from the project's files, and
 * then adds or corrects values according to the variables that the service reads and the errors that it prints.
 */
import type { StoreName } from '../../service/definition/stores.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { usesPostgres } from '../project/find-database.ts'
import { storesIn } from '../project/find-stores.ts'
import { isBelow } from '../project/project.ts'
import { isReading, wordsOf, works } from '../progress.ts'
import { codeOf, type FoundService, ownFiles } from '../project/survey.ts'
import { replacedFacts } from '../fact-lines.ts'
import { VARIABLE_NAME, VariableUses } from '../project/variable-uses.ts'
import type { Variables } from '../project/variables.ts'
import {
  fileValue,
  guessedValue,
  keysOf,
  ONE_BROKER,
  openValue,
  serverValue,
  suggestedValues,
  TLS,
} from './variable-values.ts'

/** These variables stay unset, because the program then behaves as it does in production. */
const LEFT_OUT =
  /^(?:NODE_\w+|TS_NODE_\w+|SENTRY_DSN|TZ|HOME|PATH|PWD|CI|HOSTNAME|USER|DEBUG|NO_COLOR|FORCE_COLOR|npm_.*)$/
/** PostgreSQL clients read these variables by themselves, so the source need not name them. */
const POSTGRES_VARIABLES = ['PGHOST', 'PGPORT', 'PGUSER', 'PGPASSWORD', 'PGDATABASE']
const COMPLAINT =
  /missing|required|invalid|must|expected|undefined|not (?:set|defined|found|exist|provided)|failed|should/i
/** Matches the errors that a missing value causes later in the program. */
const LACKS_VALUE = /\bundefined\b|\bNaN\b|Invalid (?:URL|topic)|\bmissing\b|\brequired\b|non-empty|must be a/i
/** Matches the settings files that libraries load without an import. */
const SETTINGS = /(?:^|\/)(?:configs?\/[\w.-]+|ormconfig)\.(?:c?js|ts|json|ya?ml)$/
const KAFKA_NAME = /(?:^|_)(?:TOPICS?|GROUP(?:_?ID)?|CONSUMER_ID)(?:_|$)/
const API_KEY = /_(?:API_?KEY|ACCESS_KEY(?:_ID)?)$/
const CIPHER_KEY = /(?:CRYPT|CIPHER|AES).*(?:KEY|SECRET)$/
const MAX_VALUES = 5

export class VariablesLearner implements Learner {
  private readonly service: FoundService
  private readonly variables: Variables
  private readonly uses: VariableUses
  private readonly hasTelemetry: boolean
  private readonly hasPostgres: boolean
  private readonly stores: readonly StoreName[]
  private readonly tried = new Map<string, Set<string>>()
  private readonly madeUp = new Set<string>()
  private readonly guessed = new Set<string>()
  /** Counts the runs after which values were made up. */
  private rounds = 0

  /** @param others files that run beside those of the service, such as the settings of its migrations */
  constructor(service: FoundService, variables: Variables, others: readonly string[]) {
    this.service = service
    this.variables = variables
    const settings = service.sources.project.files.filter(file => isBelow(service.folder, file) && SETTINGS.test(file))
    const code = codeOf(service, [...new Set([...service.files, ...others, ...settings])])
    this.uses = new VariableUses(code)
    this.hasTelemetry = code.modules.some(name => name.startsWith('@opentelemetry/sdk-'))
    this.hasPostgres = usesPostgres(service, service.files)
    this.stores = storesIn(service, service.files)
  }

  /**
   * Returns the first `env`: values from the project's files for the variables that the application names. A
   * confidential value is left unset, since the service may load its env file by itself.
   * @param isTried false if no run will follow to show what is missing
   */
  first(others: readonly string[], isTried: boolean): Readonly<Record<string, string>> {
    const { service, variables } = this
    const own = codeOf(service, [...(isTried ? ownFiles(service) : service.files), ...others])
    const { names, read, databaseUrls } = new VariableUses(own)
    const env = Object.entries(service.entry.variables).filter(([name]) => !LEFT_OUT.test(name))
    for (const name of new Set([...names, ...(this.hasPostgres ? POSTGRES_VARIABLES : [])])) {
      const given = variables.values(name)
      if (LEFT_OUT.test(name) || name in service.entry.variables || (given.length === 0 && !read.includes(name)))
        continue
      const value = databaseUrls.includes(name)
        ? this.stores.includes('mysql')
          ? '{mysql}'
          : '{postgres}'
        : (this.server(name) ??
          (TLS.test(name)
            ? undefined
            : (isTried && given.some(one => one.isPrivate) ? openValue : fileValue)(name, given)))
      const chosen = value ?? (given.length === 0 ? this.kafkaName(name) : undefined)
      if (chosen !== undefined) env.push([name, chosen])
    }
    // Spans carry the ids of records, and would count as side effects that a crash loses.
    if (this.hasTelemetry) env.push(['OTEL_SDK_DISABLED', 'true'])
    const mode = [...variables.values('NODE_ENV').map(({ value }) => value), service.entry.variables['NODE_ENV']].find(
      value => /^(?:production|development|dev|local)$/.test(value ?? ''),
    )
    return Object.fromEntries(mode === undefined || mode === 'production' ? env : [...env, ['NODE_ENV', mode]])
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const isWorking = works(draft, observed)
    const unset = this.unset(draft, observed)
    const changes = new Map<string, string>()
    const set = (name: string, ...values: readonly (string | undefined)[]): void => {
      const tried = this.tried.get(name) ?? new Set()
      const value = values.find(one => one !== undefined && one !== draft.env[name] && !tried.has(one))
      if (value === undefined || changes.has(name) || tried.size >= MAX_VALUES) return
      this.tried.set(name, tried.add(value).add(draft.env[name] ?? value))
      changes.set(name, value)
    }
    for (const name of unset) {
      const given = this.variables.values(name)
      // Libraries ask for many variables, such as PGHOST, that they do not need.
      const isOfProject = this.uses.names.has(name) || (given.length > 0 && !isReading(observed))
      if (isOfProject && !TLS.test(name) && (given.length > 0 || !isWorking))
        set(name, this.server(name) ?? fileValue(name, given) ?? this.kafkaName(name))
    }
    const words = isWorking ? '' : wordsOf(observed)
    for (const [name, complaint] of this.complaints(words, draft, observed)) {
      const known = this.server(name) ?? fileValue(name, this.variables.values(name))
      const suggested = suggestedValues(name, complaint)
      // An error may also name a variable whose value is fine, so a value is only replaced by a suggestion, or if it
      // was made up.
      if (name in draft.env) set(name, ...suggested, ...(this.madeUp.has(name) ? ['1', 'false'] : []))
      else set(name, known, ...(/one of|enum|option|choices/i.test(complaint) ? suggested : []), guessedValue(name))
      if (known === undefined && changes.has(name)) this.madeUp.add(name)
    }
    // A service that exits at the first missing variable would cost a run for each, so all required ones are set now.
    if ([...changes.keys()].some(name => this.madeUp.has(name) && !(name in draft.env)) && ++this.rounds > 1)
      for (const name of new VariableUses(codeOf(this.service, ownFiles(this.service))).read) {
        if (
          name in draft.env ||
          changes.has(name) ||
          observed.variables.has(name) ||
          LEFT_OUT.test(name) ||
          this.isOptional(name)
        )
          continue
        const known = this.server(name) ?? fileValue(name, this.variables.values(name))
        set(name, known, guessedValue(name))
        if (known === undefined) this.madeUp.add(name)
      }
    if (/refused to log the service in/.test(words))
      for (const name of observed.variables.keys()) if (TLS.test(name) && /PASS|SECRET/.test(name)) set(name, 'secret')
    for (const [name, values] of this.keys(words, unset)) {
      if (!changes.has(name)) this.madeUp.add(name)
      set(name, ...values)
    }
    if (/no PostgreSQL user name/.test(words)) set('PGUSER', 'postgres')
    if (
      /Received (?:type number \()?NaN|9092,/.test(words) ||
      observed.connections.some(({ host }) => host.includes(','))
    )
      for (const [name, value] of Object.entries(draft.env)) if (value === '{kafka}') set(name, ONE_BROKER)
    if (changes.size > 0) return changed(draft, changes)
    const names = [...observed.topics.reads, ...observed.topics.lookedUp, ...observed.topics.groups]
    const addresses = [...observed.calls.map(({ url }) => url), ...observed.connections.map(({ host }) => host)]
    const isLacking = /undefined/.test([...names, ...addresses].join()) || LACKS_VALUE.test(words)
    return isLacking
      ? this.guesses(
          draft,
          unset.filter(name => !this.isOptional(name)),
        )
      : undefined
  }

  /** Proposes keys when an API client or a cipher of Node.js complains about a key without naming its variable. */
  private keys(words: string, unset: readonly string[]): readonly (readonly [string, readonly string[]])[] {
    if (/Invalid key length/.test(words))
      return [...this.madeUp].filter(name => CIPHER_KEY.test(name)).map(name => [name, keysOf(32)])
    const names = /api.?key|credentials/i.test(words) ? unset.filter(one => API_KEY.test(one) && !TLS.test(one)) : []
    return names.map(name => [name, [guessedValue(name)]])
  }

  tell(draft: Draft) {
    const names = Object.keys(draft.env)
    const madeUp = names.filter(name => this.madeUp.has(name))
    const replaced = names.filter(name => {
      const given = this.variables.values(name)
      if (draft.written.setting(name, draft.env[name]!) !== draft.env[name]) return true
      return given.length > 0 && this.server(name) === undefined && openValue(name, given) === undefined
    })
    return {
      assumes: [
        ...(madeUp.length > 0 ? [`made up   ${madeUp.join(', ')}: no file has a value`] : []),
        ...replacedFacts(replaced),
      ],
    }
  }

  private server(name: string): string | undefined {
    const { uses, hasPostgres, stores } = this
    return serverValue(name, this.variables.values(name)[0], { uses, hasPostgres, stores })
  }

  /** Makes up the name of a topic or a consumer group. Any name works, but the variable must have a value. */
  private kafkaName(name: string): string | undefined {
    if (
      !KAFKA_NAME.test(name) ||
      /PREFIX|SUFFIX|PARTITIONS|FACTOR|CREAT\w*$(?<!TOPIC)/.test(name) ||
      this.isOptional(name)
    )
      return undefined
    this.madeUp.add(name)
    return guessedValue(name)
  }

  private unset({ env }: Draft, { variables }: Observed): readonly string[] {
    return [...variables].flatMap(([name, isSet]) => (isSet || name in env || LEFT_OUT.test(name) ? [] : name))
  }

  private guesses(draft: Draft, unset: readonly string[]): Proposal | undefined {
    const names = unset.filter(name => this.uses.names.has(name) && !this.guessed.has(name))
    for (const name of names) for (const all of [this.guessed, this.madeUp]) all.add(name)
    const values = names.map(name => [name, this.server(name) ?? guessedValue(name)] as const)
    return names.length === 0 ? undefined : { ...changed(draft, new Map(values)), isGuess: true }
  }

  /** An optional variable stays unset, because a value might switch on a feature that a trial does not need. */
  private isOptional(name: string): boolean {
    return this.uses.hasDefault(name) || TLS.test(name) || this.uses.isCondition(name)
  }

  /** Returns the variables that error messages name, each with the text around it. */
  private complaints(words: string, { env }: Draft, { variables }: Observed): ReadonlyMap<string, string> {
    const found = new Map<string, string>()
    // The output is split into single errors. Zod prints an object of several lines, and other validators join
    // sentences.
    const pieces = words.split(/^\s*\},?$/m).flatMap(part => {
      const issue = part.slice(part.search(/^\s*\{$(?![^]*^\s*\{$)/m))
      return /\bpath"?: \[/.test(issue)
        ? [issue, ...part.slice(0, -issue.length).split('\n')]
        : part.replace(/\n\s*(?=→ at |- property)/g, ' ').split(/\n|\. (?=")/)
    })
    const isList =
      /(?:missing|invalid|required)[^\n]*(?:env|variables|config)|(?:env|config)[^\n]*(?:missing|invalid|required|validation)/i.test(
        words,
      )
    for (const piece of pieces) {
      // A library may report TWILIO_ACCOUNT_SID under the name of its option, `accountSid`.
      for (const word of /(?:start|begin) with/.test(piece) ? (piece.match(/\b[a-z]+(?:[A-Z][a-z]+)+\b/g) ?? []) : []) {
        const name = Object.keys(env).find(one => one.endsWith(word.replace(/[A-Z]/g, '_$&').toUpperCase()))
        if (name !== undefined) found.set(name, piece)
      }
      for (const name of piece.match(VARIABLE_NAME) ?? []) {
        const isRead = name.includes('_') && this.uses.isDeclared(name)
        const isVariable =
          variables.has(name) || name in env || isRead || (name === 'PORT' && this.uses.names.has(name))
        const isOfProject = this.uses.names.has(name) || this.variables.values(name).length > 0 || isList
        const isNamed = COMPLAINT.test(piece) || (isList && !(name in env) && variables.get(name) !== true)
        if (isVariable && isOfProject && isNamed && (name === 'NODE_ENV' || !LEFT_OUT.test(name)))
          found.set(name, `${found.get(name) ?? ''}\n${piece}`)
      }
    }
    return found
  }
}

const changed = (draft: Draft, changes: ReadonlyMap<string, string>): Proposal => ({
  draft: { ...draft, env: { ...draft.env, ...Object.fromEntries(changes) } },
  because: `with ${[...changes.keys()].join(', ')}`,
})
