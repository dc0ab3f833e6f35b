/** Gives a finished trial to the user's check, and keeps the outcome until the verdict needs it. */
import { sinkName } from '../../../src/base/names/sink-name.ts'
import { accessOf } from '../../../src/base/sql/classify.ts'
import type { History } from '../../../src/history/operation.ts'
import { type Outside, OutsideKey, type ReadonlyOutside } from '../../outside.ts'
import {
  DATABASE,
  DRAINED_LOG,
  type JudgedTrial,
  type ServiceDatabases,
  sqlDatabaseIn,
  type UserCheck,
} from './finished-trial.ts'
import type { WorkloadChecker } from './history-checkers.ts'
import { runCheck } from './run-check.ts'
import { type CheckersVerdict, operationsFor, runCheckers } from './run-checkers.ts'
import { userHistory } from './user-history.ts'
import type { SentRequest } from './sent-request.ts'
import { SERVICE_CALLS } from './service-calls.ts'
import type { ControlRuns, FinishedRun } from '../../contract.ts'
import { definitionError, findingOfResult, wrongResultsFor } from './result-mistakes.ts'

interface UserVerdict extends CheckersVerdict {
  /**
   * The check has read `log`, but no database. The result of such a check counts even if the user's own clients did
   * nothing, because the reference producers may have written the records in the log.
   */
  readonly isOfLog: boolean
}

/** An error of the check waits here, because it does not matter if the trial is unknown for another reason. */
const OUTCOME = new OutsideKey<UserVerdict | { readonly error: unknown }>('user-check', () => ({
  error: new Error("the user's check has not run"),
}))

/** @throws TrialError('config') if the check itself has a mistake, or a result has the wrong type without faults */
export function userVerdict(outside: ReadonlyOutside): UserVerdict {
  const outcome = OUTCOME.in(outside)
  if ('error' in outcome) throw outcome.error
  if (outcome.mistake !== undefined) throw definitionError(outcome.mistake)
  return outcome
}

/** Makes a result of the wrong type a finding, if the same plan has no such result without its faults. */
export async function compareResults({ history, facts, outside }: FinishedRun, runs: ControlRuns): Promise<void> {
  const outcome = OUTCOME.in(outside)
  if ('error' in outcome || outcome.mistake === undefined) return
  const { mistake, ...verdict } = outcome
  const { checker, completion } = mistake
  const followsFault = history.some(({ f, index }) => f === 'fault-start' && index < completion.index)
  if (!followsFault && Object.keys(facts.conditions).length === 0) return
  const control = await runs.withoutFaults()
  const [wrong] = wrongResultsFor(checker, operationsFor(checker, control.history, control.outside))
  if (wrong !== undefined) OUTCOME.set(outside, { ...verdict, mistake: { ...mistake, ...wrong } })
  else OUTCOME.set(outside, { ...verdict, findings: [findingOfResult(mistake), ...verdict.findings] })
}

/** Runs the `checkers` of a workload, after `runUserCheck`, and adds their outcome. */
export async function runUserCheckers(
  { name, checkers }: { readonly name: string; readonly checkers?: readonly WorkloadChecker[] },
  history: History,
  outside: Outside,
): Promise<void> {
  try {
    const ofCheck = userVerdict(outside)
    const { findings, ...why } = await runCheckers(name, checkers ?? [], history, outside)
    OUTCOME.set(outside, { ...ofCheck, findings: [...findings, ...ofCheck.findings], ...why })
  } catch (error) {
    OUTCOME.set(outside, { error })
  }
}

export async function runUserCheck(
  { name, check, generator }: { readonly name: string; readonly check?: UserCheck; readonly generator?: unknown },
  history: History,
  outside: Outside,
  {
    databases,
    requests = [],
  }: { readonly databases?: ServiceDatabases; readonly requests?: readonly SentRequest[] } = {},
): Promise<void> {
  if (check === undefined) return void OUTCOME.set(outside, { findings: [], isOfLog: false })
  const log = DRAINED_LOG.in(outside).records
  const consulted = new Set<string>()
  const seen = <T>(what: string, value: T): T => (consulted.add(what), value)
  // A check may run thousands of queries, which are classified only if it fails.
  const queries = new Map<string, () => readonly string[]>()
  const store =
    (kind: Store) =>
    (...args: readonly unknown[]) => {
      queries.set(String(args.slice(0, kind === 'redis' ? 2 : 1)), () => sinksReadBy(kind, args))
      if (databases?.store === undefined) throw new Error(`only a service can have \`${kind}\``)
      return databases.store(kind, args) as never
    }
  const trial: JudgedTrial = {
    // A copy: the check may sort or change it, and the report is made from the history.
    get history() {
      return seen('history', structuredClone(userHistory(history, outside)))
    },
    get log() {
      return seen(EVERY_TOPIC, log)
    },
    get database() {
      return seen(EVERY_TABLE, DATABASE.in(outside).rows)
    },
    sql(statement, values) {
      queries.set(statement, () => sinksReadBy('sql', [statement]))
      return databases?.sql(statement, values) ?? sqlDatabaseIn(outside).all(statement, values)
    },
    redis: store('redis'),
    mongodb: store('mongodb'),
    mysql: store('mysql'),
    requests,
    get calls() {
      return seen(EVERY_HOST, SERVICE_CALLS.in(outside))
    },
    get sqlite() {
      return seen(EVERY_TABLE, databases?.sqlite ?? [])
    },
  }
  try {
    const found = await runCheck(name, check, trial)
    const hasSeenDatabase = queries.size > 0 || consulted.has(EVERY_TABLE) || consulted.has(EVERY_HOST)
    const isOfLog = consulted.has(EVERY_TOPIC) && !hasSeenDatabase
    if (generator === undefined || found.length === 0) return void OUTCOME.set(outside, { findings: found, isOfLog })
    const all = [...new Set([...consulted, ...[...queries.values()].flatMap(sinksOf => sinksOf())])]
    OUTCOME.set(outside, { findings: found.map(one => ({ ...one, consulted: all })), isOfLog })
  } catch (error) {
    OUTCOME.set(outside, { error })
  }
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
