/** What a user's check gets of a finished trial, and the result that its findings give. */
import type { Breach, CheckContext, CheckResult, Finding, RecordPlace } from '../../../checkers/contract.ts'
import { KEPT_INSTANCES } from '../../../checkers/finding-collector.ts'
import type { GuaranteeId } from '../../../checkers/guarantees.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { decodeUtf8 } from '../../../src/base/text/utf8.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { ConsumerRecord } from '../../../src/kafka/client/completed-fetch.ts'
import type { Json } from '../../../src/history/operation.ts'
import type { UserHistory as History } from './user-history.ts'
import type { SqlDatabase, SqlRow, SqlValue } from '../../clients/databases/sql-database.ts'
import { type PayloadOf, valueOf } from '../../clients/records.ts'
import { breachAt, type FindingOrigin, causeOf, permittedBreaches } from './cause-of-finding.ts'
import { consumed, type ConsumedRecord } from './consumed-record.ts'
import type { SentRequest } from './sent-request.ts'
import { type ServiceCall } from './service-calls.ts'
import { logName } from '../../clients/topic-incarnations.ts'
import { coded, withVerdict } from '../../../checkers/verdict.ts'

/** A record as read by the final drain, which reads all records back after the faults. */
export interface LoggedRecord {
  readonly offset: number
  /** For records of reference producers the id of the send, for others a description with the whole value. */
  readonly id: Json
  /**
   * Key, value and headers as text; JSON where a schema has decoded them. A trial sets these fields and `record`; only
   * records that users write to test their check may lack them.
   */
  readonly key?: string | null
  readonly value?: string | null
  readonly headers?: Readonly<Record<string, string | null>>
  /** The record as consumers get it, with its bytes and its timestamp. */
  readonly record?: ConsumedRecord
}

/** What is left of a trial when all faults have healed and every partition was read. */
export interface FinishedTrial {
  /** The operations of the reference producers and the final reader, and those that `context.record` added. */
  readonly history: History
  /** For each `topic-partition` the records of the final drain, by offset, without the copies of `repeatedEvents`. */
  readonly log: { readonly [key: string]: readonly LoggedRecord[] }
  /** The rows of the database that `context.transaction` changes. */
  readonly database: ReadonlyMap<string, unknown>
}

/** What a check gets. It extends `FinishedTrial`, so users' functions that take a `FinishedTrial` accept it, too. */
export interface JudgedTrial extends FinishedTrial {
  /** Queries the database of `context.sql`, or the PostgreSQL of a service, or else its only SQLite file. */
  sql(statement: string, values?: readonly SqlValue[]): readonly SqlRow[]
  /** Runs a command in the Redis of a service: `trial.redis('HGETALL', 'totals')`. Replies are those of RESP2. */
  redis(...command: readonly (string | number)[]): Json
  /** The documents of a collection in the MongoDB of a service: `trial.mongodb('shop.orders', { paid: true })`. */
  mongodb(collection: string, filter?: object): readonly { readonly [field: string]: unknown }[]
  /** Queries the MySQL of a service. */
  mysql(statement: string, values?: readonly SqlValue[]): readonly SqlRow[]
  /** The HTTP requests that the trial has sent to a service, in order, with their responses. */
  readonly requests: readonly SentRequest[]
  /** The HTTP calls of services, in order, without telemetry and those that a schema registry has answered. */
  readonly calls: readonly ServiceCall[]
  /** The SQLite files that services have opened: one for each machine and path. */
  readonly sqlite: readonly SqliteDatabase[]
}

/** One SQLite file on one machine, with what was committed at the end of the trial. */
export interface SqliteDatabase {
  /** The name of the service, or its key in `services`. */
  readonly program: string
  /** The machine, such as `client-3`. */
  readonly host: string
  /** Relative to the folder in which the process starts; of a file elsewhere, only the name. */
  readonly file: string
  /** Blobs come as text, and so do integers that are too large for a number. */
  sql(statement: string, values?: readonly SqlValue[]): readonly SqlRow[]
}

/** A violation that your `check` or your own checker reports. */
export interface UserFinding {
  /** A name of your own, such as `lost-order`; may be listed in `allowed`. */
  readonly anomaly: string
  /** One sentence. */
  readonly title: string
  /** Why the result is wrong. */
  readonly because?: string
  readonly evidence?: Json
  /**
   * The records that the finding is about, such as `record` of an entry of `log`. With them the trial can tell whether
   * Kafka or your code is the cause.
   */
  readonly records?: readonly (NamedRecord | undefined)[]
  /** Only from one of `checkers`: the operations that show the violation. The report tells and draws them. */
  readonly operations?: History
}

/** A finding of one of `checkers`, with the steps that explain it. */
export interface ExplainedFinding extends UserFinding {
  readonly explanation?: { readonly checker: NonNullable<Finding['historyChecker']>; readonly steps: Finding['steps'] }
  readonly consulted?: readonly string[]
}

interface NamedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The group that should have processed the record. */
  readonly group?: string
}

/** No result and `true` pass. `false`, a failed assertion and any finding fail the trial. */
export type UserCheckOutcome = void | boolean | Iterable<UserFinding> | AsyncIterable<UserFinding>

export type UserCheck = (trial: JudgedTrial) => UserCheckOutcome | Promise<UserCheckOutcome>

/** @throws TrialError('config') when the workload has no `schema` */
export function sqlDatabaseIn({ sqlDatabase }: { readonly sqlDatabase: SqlDatabase | undefined }): SqlDatabase {
  if (sqlDatabase !== undefined) return sqlDatabase
  throw new TrialError(
    'config',
    'the workload has no SQL database',
    "give it tables: schema: 'CREATE TABLE bills (id TEXT PRIMARY KEY)'",
  )
}

/** All records that the drain has read. They are kept outside the history, which holds only data for the checkers. */
export class DrainedLog {
  /** Names of the topics that existed. */
  readonly topics: readonly string[]
  private readonly partitions = new Map<string, Map<number, LoggedRecord>>()

  constructor(topics: readonly string[]) {
    this.topics = topics
  }

  /** `recreated`: topics that the plan deletes and creates again. Each of their incarnations has a log of its own. */
  take(record: ConsumerRecord, payload: PayloadOf, recreated: ReadonlySet<string>): void {
    const name = logName(recreated, record)
    let partition = this.partitions.get(name)
    if (partition === undefined) this.partitions.set(name, (partition = new Map()))
    const text = (data: Uint8Array | null): string | null => (data === null ? null : decodeUtf8(data))
    partition.set(record.offset, {
      offset: record.offset,
      id: valueOf(record, payload),
      key: text(record.key),
      value: text(record.value),
      ...payload.texts?.(record),
      headers: Object.fromEntries(record.headers.map(({ key, value }) => [key, text(value)])),
      record: consumed(record),
    })
  }

  get records(): FinishedTrial['log'] {
    return Object.fromEntries(
      [...this.partitions].map(([name, records]) => [name, [...records.values()].sort((a, b) => a.offset - b.offset)]),
    )
  }
}

/** The databases of a service, as the trial has left them. */
export interface ServiceDatabases {
  /** Undefined: the service has none. */
  sql(statement: string, values?: readonly SqlValue[]): readonly SqlRow[] | undefined
  readonly sqlite: readonly SqliteDatabase[]
  store?(name: 'redis' | 'mongodb' | 'mysql', args: readonly unknown[]): unknown
}

export interface CheckFindingsOptions {
  /** Name of the workload. */
  readonly name: string
  readonly findings: readonly UserFinding[]
  readonly requires: readonly GuaranteeId[]
  /** Anomalies that the workload accepts, whatever their cause. */
  readonly allowed: readonly string[]
  /** True if findings may be expected failures. Any of the others may then be the one that fails the trial. */
  readonly keepsAll?: boolean
  /** Topics that the user's clients have written. */
  readonly written: ReadonlySet<string>
  /** For findings of which more is known than the offsets of their records: the breach that harmed each record. */
  readonly breachesOf?: (
    found: UserFinding,
    breaches: readonly Breach[],
    log: FinishedTrial['log'],
  ) => readonly (Breach | undefined)[] | undefined
  /** Attributes a bad finding to a bug of a client library, or returns it as it is. */
  readonly attribute?: (finding: Finding, found: UserFinding) => Finding
}

/**
 * A finding is `allowed` only if Kafka was seen to break a guarantee of `requires` that the configuration lacks, and
 * for the records of that finding.
 */
export function checkFindings(
  options: CheckFindingsOptions,
  context: CheckContext,
  log: FinishedTrial['log'],
): CheckResult {
  const { name, findings, requires, allowed, written, breachesOf, attribute } = options
  const breaches = permittedBreaches(requires, context, log)
  const checked = findings.map((found): CheckedFinding => {
    const finding = findingOf(name, found)
    if (allowed.includes(found.anomaly)) return { finding, cause: { by: 'user' } }
    const { records = [] } = finding
    const direct = breachesOf?.(found, breaches, log) ?? records.map(record => breachAt(breaches, record))
    const cause = causeOf(records, direct, { breaches, written })
    if (cause.by === 'user') return { finding: attribute?.(finding, found) ?? finding, cause }
    const { guarantee, text } = cause.breach
    const contradiction =
      `${finding.contradiction} The cause is not in your code: ` + `${text}, which these settings permit.`
    return { finding: { ...finding, status: 'allowed', guarantee, contradiction }, cause }
  })
  return resultOf(name, checked, options.keepsAll ? Infinity : KEPT_INSTANCES)
}

interface CheckedFinding {
  readonly finding: Finding
  readonly cause: FindingOrigin
}

export function findingOf(checker: string, found: ExplainedFinding): Finding {
  const { anomaly, title, because, evidence, records, explanation, consulted } = found
  return {
    anomaly,
    checker,
    status: 'bad',
    title,
    guarantee: null,
    evidence: evidence ?? null,
    steps: [],
    contradiction: because ?? `Your \`check\` reported this; add \`because\` to say why.`,
    isUsers: true,
    ...(explanation?.checker && { steps: explanation.steps, historyChecker: explanation.checker }),
    ...(consulted && { consulted }),
    ...placesOf(records),
  }
}

/** Keeps some findings of each anomaly and status, so that many harmless ones cannot hide a bad one. */
function resultOf(checker: string, checked: readonly CheckedFinding[], most: number): CheckResult {
  const counts: { [anomaly: string]: number } = {}
  const bad: { [anomaly: string]: number } = {}
  const kept = new Map<string, number>()
  const findings: Finding[] = []
  let reason: string | undefined
  for (const { finding, cause } of checked) {
    const { anomaly, status } = finding
    counts[anomaly] = (counts[anomaly] ?? 0) + 1
    if (cause.by === 'unknown') {
      reason ??= whyUnknown(finding, cause.breach)
      continue
    }
    if (status === 'bad') bad[anomaly] = (bad[anomaly] ?? 0) + 1
    const kind = `${status} ${anomaly}`
    kept.set(kind, (kept.get(kind) ?? 0) + 1)
    if (kept.get(kind)! <= most) findings.push(finding)
  }
  return withVerdict({ checker, findings, counts, bad, ...coded('cause-unknown', reason) })
}

function whyUnknown({ anomaly, title, records }: Finding, { text }: Breach): string {
  const doubt = records === undefined ? 'the finding names no `records`' : 'these are not the records of the finding'
  return (
    `${anomaly} may be caused by Kafka or by your code (${title}): ` +
    `${text}, which these settings permit, but ${doubt}. ` +
    "If your cluster has no such settings, run with `configuration: 'safe'` or `--configuration safe`"
  )
}

/** Checks are not always typed, and may use the name `records` for something else: that names no record. */
function placesOf(records: UserFinding['records']): Pick<Finding, 'records'> {
  const isNamed = (one: NamedRecord | undefined): boolean =>
    typeof one?.topic === 'string' && Number.isInteger(one.partition) && Number.isInteger(one.offset)
  if (!Array.isArray(records) || records.length === 0 || !records.every(isNamed)) return {}
  const placeOf = ({ topic, partition, offset, group }: NamedRecord): RecordPlace => ({
    key: partitionName(topic, partition),
    offset,
    ...(typeof group === 'string' ? { group } : {}),
  })
  return { records: records.map(placeOf) }
}
