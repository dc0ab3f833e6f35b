/** Gives a finished trial to the user's checks, whose outcome enters the record of the run. */
import { sinkName } from '../../../src/base/names/sink-name.ts'
import { accessOf } from '../../../src/base/sql/classify.ts'
import { CheckReads, type TrialReader, UNRECORDED } from '../damage/check-reads.ts'
import {
  type JudgedTrial,
  type ServiceDatabases,
  sqlDatabaseIn,
  type SqliteDatabase,
  type UserCheck,
  type UserFinding,
} from './finished-trial.ts'
import type { WorkloadChecker } from './history-checkers.ts'
import { CheckMistake, runCheck, subjectOfCheck } from './run-check.ts'
import { type DamageMarks, testCheck } from '../damage/test-check.ts'
import { checkersOfRun, type CheckersVerdict, operationsFor, runCheckers } from './run-checkers.ts'
import type { SentRequest } from './sent-request.ts'
import type { ServiceCall } from './service-calls.ts'
import { definitionError, findingOfResult, type ResultMistake, wrongResultsFor } from './result-mistakes.ts'
import type { RunRecord } from '../../run-record.ts'
import type { SuiteReferences } from '../suite-references.ts'
import type { UnknownReason } from '../../../checkers/verdict.ts'
import type { UserRecord } from '../user-record.ts'
import { withClients } from './user-history.ts'
import type { ExternalDatabase } from '../../clients/databases/external-database.ts'
import type { SqlDatabase } from '../../clients/databases/sql-database.ts'
import { invariant } from '../../../src/base/assert.ts'
import type { ExpectedFailure } from '../../../src/config/expected-failure.ts'

interface UserVerdict extends CheckersVerdict {
  /**
   * The check has read `log`, but no database. The result of such a check counts even if the user's own clients did
   * nothing, because the reference producers may have written the records in the log.
   */
  readonly isOfLog: boolean
}

/** The databases of a workload's scripts. */
interface LiveData {
  readonly database: ExternalDatabase
  readonly sqlDatabase: SqlDatabase | undefined
}

/** What only the check of a service can read. */
interface ServiceData {
  readonly databases?: ServiceDatabases
  readonly requests?: readonly SentRequest[]
  readonly calls?: readonly ServiceCall[]
}

/** An error of the check is kept, because it does not matter if the trial is unknown for another reason. */
export type UserCheckResult = (UserVerdict | { readonly error: unknown }) & {
  /** Why the check may have passed a run that has failed, or the reverse. */
  readonly whyUntrusted?: UnknownReason
  /** Only if the check was tested. */
  readonly damageMarks?: DamageMarks
}

/** @throws TrialError('config') if the check itself has a mistake, or a result has the wrong type without faults */
export function userVerdict({ userCheck: outcome }: RunRecord): UserVerdict {
  invariant(outcome !== undefined, "the user's check has not run")
  if ('error' in outcome) throw outcome.error
  if (outcome.mistake !== undefined) throw definitionError(outcome.mistake)
  return outcome
}

export function mayHaveWrongResultByFault({ history, facts, userCheck }: UserRecord): boolean {
  if (userCheck === undefined || 'error' in userCheck || userCheck.mistake === undefined) return false
  const { completion } = userCheck.mistake
  const followsFault = history.some(({ f, index }) => f === 'fault-start' && index < completion.index)
  return followsFault || Object.keys(facts.conditions).length > 0
}

/** Makes a result of the wrong type a finding, if the same plan has no such result without its faults. */
export function withComparedResults<Run extends UserRecord>(
  checkers: readonly WorkloadChecker[] | undefined,
  trial: Run,
  { withoutFaults }: SuiteReferences,
): Run {
  if (withoutFaults === undefined || !mayHaveWrongResultByFault(trial)) return trial
  const { mistake, ...verdict } = trial.userCheck as UserVerdict & { readonly mistake: ResultMistake }
  const checker = checkersOfRun(checkers, trial)[mistake.checker.index]!
  const [wrong] = wrongResultsFor(checker, operationsFor(checker, withoutFaults))
  return wrong === undefined
    ? { ...trial, userCheck: { ...verdict, findings: [findingOfResult(mistake), ...verdict.findings] } }
    : { ...trial, userCheck: { ...verdict, mistake: { ...mistake, ...wrong } } }
}

/** Runs the `checkers` of a workload, and adds their outcome to that of its `check`. */
export async function runUserCheckers(
  { name, checkers }: { readonly name: string; readonly checkers?: readonly WorkloadChecker[] },
  trial: UserRecord,
  ofCheck: UserCheckResult,
): Promise<UserCheckResult> {
  if ('error' in ofCheck) return ofCheck
  try {
    const { findings, ...why } = await runCheckers(name, checkers ?? [], trial)
    return { ...ofCheck, findings: [...findings, ...ofCheck.findings], ...why }
  } catch (error) {
    return { error }
  }
}

interface CheckDefinition {
  readonly name: string
  readonly check?: UserCheck
  readonly narrowCheck?: boolean
  readonly allowed?: readonly string[]
  readonly expectedFailures?: readonly ExpectedFailure[]
  readonly generator?: unknown
}

/** @param testsCheck a check that passes then gets damaged copies of what it has read */
export async function runUserCheck(
  { name, check, narrowCheck, allowed = [], expectedFailures = [], generator }: CheckDefinition,
  record: UserRecord,
  data: LiveData & ServiceData,
  testsCheck = false,
): Promise<UserCheckResult> {
  if (check === undefined) return { findings: [], isOfLog: false }
  const reads = testsCheck && narrowCheck !== true ? new CheckReads() : undefined
  const { trial, consulted, queries } = judgedTrial(record, data, reads ?? UNRECORDED)
  let found: readonly UserFinding[]
  try {
    found = await runCheck(name, check, trial)
  } catch (error) {
    return { error }
  }
  const hasSeenDatabase = queries.size > 0 || consulted.has(EVERY_TABLE) || consulted.has(EVERY_HOST)
  const isOfLog = consulted.has(EVERY_TOPIC) && !hasSeenDatabase
  // A check whose findings may be expected is tested too. It must report something else for a damaged copy.
  const expected = new Set(
    found.flatMap(({ anomaly, title }) => (expectedFailures.some(one => one.anomaly === anomaly) ? title : [])),
  )
  const isFailure = ({ anomaly, title }: UserFinding): boolean => !allowed.includes(anomaly) && !expected.has(title)
  const call = (reader: TrialReader) => check(judgedTrial(record, data, reader).trial)
  const tested = reads &&
    !found.some(isFailure) && {
      damageMarks: await testCheck({ subject: subjectOfCheck(name), call, isFailure }, reads, record.topics),
    }
  if (generator === undefined || found.length === 0) return { findings: found, isOfLog, ...tested }
  const all = [...new Set([...consulted, ...[...queries.values()].flatMap(sinksOf => sinksOf())])]
  return { findings: found.map(one => ({ ...one, consulted: all })), isOfLog, ...tested }
}

/** The argument of one call of a check, with the sinks that the call consults. */
function judgedTrial(record: UserRecord, data: LiveData & ServiceData, reader: TrialReader) {
  const { databases, requests = [], calls = [] } = data
  const consulted = new Set<string>()
  const seen = <T>(what: string, value: T): T => (consulted.add(what), value)
  // A check may run thousands of queries, which are classified only if it fails.
  const queries = new Map<string, () => readonly string[]>()
  const store =
    (kind: Store) =>
    (...args: readonly unknown[]) => {
      queries.set(String(args.slice(0, kind === 'redis' ? 2 : 1)), () => sinksReadBy(kind, args))
      if (databases?.store === undefined) throw new Error(`only a service can have \`${kind}\``)
      return reader.query(kind, args, () => databases.store!(kind, args)) as never
    }
  // The check may sort or change what it gets, and the verdict and the report read the record afterwards.
  const copyOfLog = () =>
    Object.fromEntries(Object.entries(record.log).map(([partition, all]) => [partition, all.map(one => ({ ...one }))]))
  let log: JudgedTrial['log'] | undefined
  let sent: JudgedTrial['requests'] | undefined
  const trial: JudgedTrial = {
    get history() {
      return seen(
        'history',
        reader.part('history', () => structuredClone(withClients(record.history, record.hosts))),
      )
    },
    get log() {
      return seen(EVERY_TOPIC, (log ??= refusingTopics(reader.part('log', copyOfLog), record.topics)))
    },
    get database() {
      return seen(
        EVERY_TABLE,
        reader.part('database', () => data.database.rows),
      )
    },
    sql(statement, values) {
      queries.set(statement, () => sinksReadBy('sql', [statement]))
      const run = () => databases?.sql(statement, values) ?? sqlDatabaseIn(data).all(statement, values)
      return reader.query('sql', [statement, values], run)
    },
    redis: store('redis'),
    mongodb: store('mongodb'),
    mysql: store('mysql'),
    get requests() {
      const copy = () => requests.map(one => ({ ...one, response: one.response && { ...one.response } }))
      return (sent ??= reader.part('requests', copy))
    },
    get calls() {
      return seen(
        EVERY_HOST,
        reader.part('calls', () => calls),
      )
    },
    get sqlite() {
      return seen(EVERY_TABLE, databases?.sqlite ?? []).map((one, at): SqliteDatabase => ({
        ...one,
        sql: (...query) => reader.query(`sqlite ${at}`, query, () => one.sql(...query)),
      }))
    },
  }
  return { trial, consulted, queries }
}

/** `log` lacks empty partitions, so a check that says `log.orders ?? []` would find no record, and always pass. */
function refusingTopics(log: JudgedTrial['log'], topics: readonly string[]): JudgedTrial['log'] {
  const mayBePartition = (name: string): boolean =>
    topics.some(other => other !== name && other === name.replace(/-\d+$/, ''))
  for (const topic of new Set(topics.filter(name => !(name in log) && !mayBePartition(name))))
    Object.defineProperty(log, topic, {
      get() {
        throw new CheckMistake(
          `reads the topic '${topic}' in \`log\`, whose keys are partitions`,
          `read log['${topic}-0'], or filter Object.entries(log) for all partitions of the topic`,
        )
      },
    })
  return log
}

type Store = 'redis' | 'mongodb' | 'mysql'

const EVERY_TOPIC = sinkName('topic', '*')
const EVERY_TABLE = sinkName('table', '*')
const EVERY_HOST = 'host *'

function sinksReadBy(kind: Store | 'sql', [first, second]: readonly unknown[]): readonly string[] {
  if (kind === 'redis') return [sinkName('key', String(second))]
  if (kind === 'mongodb') return [sinkName('collection', String(first))]
  return accessOf(String(first)).reads.map(table => sinkName('table', table))
}
