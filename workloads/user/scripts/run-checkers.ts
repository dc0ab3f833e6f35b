/**
 * Runs the checkers of a user's workload over its recorded operations or final logs, with the rules of `trial check`.
 * Their findings join those of the workload's `check`, so they are shrunk, allowed and attributed alike.
 */
import type { CheckContext, Checker, CheckResult, Finding } from '../../../checkers/contract.ts'
import { CHECK_FAILED } from '../../../checkers/check-failed.ts'
import { concernOf } from '../../../checkers/compose.ts'
import { LINEARIZABLE } from '../../../checkers/linearizability/linearizability-checker.ts'
import { settingsOf } from '../../../checkers/recorded/check-settings.ts'
import { CheckedOperations } from '../../../checkers/recorded/checked-operations.ts'
import { contextOf } from '../../../checkers/recorded/recorded-check.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { History, Operation } from '../../../src/history/operation.ts'
import { checkPipeline } from './check-pipeline.ts'
import type { ExplainedFinding, UserFinding } from './finished-trial.ts'
import {
  checkNamed,
  hasCheck,
  type HistoryChecker,
  type NamedChecker,
  needsEvents,
  operationCheckers,
  SEARCH_STEPS,
  type WorkloadChecker,
} from './history-checkers.ts'
import { isPipelineChecker } from './pipeline-checker.ts'
import { findingsOfCall, type withinCheckTime } from './run-check.ts'
import { coded, firstReason, reasonIn, reworded, type UnknownReason } from '../../../checkers/verdict.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'
import { withFinalOperations } from '../operations/final-operations.ts'
import { statsOf } from '../../../src/history/operation-stats.ts'
import type { UserCode } from '../../contract.ts'
import { INSTANT_FAULT } from '../../../checkers/linearizability/model-events.ts'
import { CLIENT_ENDED } from '../../../src/history/history-recorder.ts'
import { type ResultMistake, wrongResultsFor } from './result-mistakes.ts'
import { CALLS_OTHER_THREAD, REMOTE_CHECKERS } from '../remote.ts'
import { lostContentIn } from '../input/stored-data.ts'
import type { UserRecord } from '../user-record.ts'
import { withClients } from './user-history.ts'

export interface CheckersVerdict {
  readonly findings: readonly ExplainedFinding[]
  /** Why a checker could not decide, or could not have failed. */
  readonly reason?: string | undefined
  readonly reasonCode?: ReasonCode | undefined
  /** The first result of the wrong type. The checker that declares this type has not run. */
  readonly mistake?: ResultMistake | undefined
}

/** The history without the operations of `context.record`, which may have the names of Kafka's, such as `txn`. */
export const withoutRecorded = ({
  history,
  recordedInvocations,
}: Pick<UserRecord, 'history' | 'recordedInvocations'>): History =>
  history.filter(concernOf({ concerns: ({ index }) => !recordedInvocations.has(index) }))

export function recordedStats({ history, recordedInvocations: recorded }: UserRecord): Pick<CheckResult, 'stats'> {
  const own = history.filter(concernOf({ concerns: ({ index }) => recorded.has(index) }))
  return recorded.size === 0 ? {} : { stats: statsOf(own.filter(({ process }) => process !== 'nemesis')) }
}

export const checkersOfRun = (checkers: readonly WorkloadChecker[] | undefined, { progress }: UserRecord) =>
  operationCheckers(checkers).flatMap(one => withFinalOperations(one, progress))

/** @throws TrialError('config') when a checker has a mistake, or does not understand an operation */
export async function runCheckers(
  workload: string,
  checkers: readonly WorkloadChecker[],
  trial: UserRecord,
): Promise<CheckersVerdict> {
  const { history, hosts, topics, log } = trial
  let mistake: ResultMistake | undefined
  const verdicts: CheckersVerdict[] = checkers
    .filter(isPipelineChecker)
    .map(checker => checkPipeline(checker, { topics, records: log }))
  const isRemote = operationCheckers(checkers).some(one => CALLS_OTHER_THREAD.has(one))
  for (const [index, checker] of checkersOfRun(checkers, trial).entries()) {
    const subject = `the checker '${checker.name}' of workload '${workload}'`
    let operations: History = []
    const check = (): unknown => {
      operations = operationsFor(checker, trial)
      if (operations.length === 0) return undefined
      if (!hasCheck(checker) || checker.name === LINEARIZABLE) refuseLostValues(operations, subject)
      const [wrong] = wrongResultsFor(checker, operations)
      if (wrong !== undefined) return void (mistake ??= { ...wrong, checker: { name: checker.name, index }, subject })
      const shown = needsEvents(checker) ? withEvents(operations, history, hosts) : operations
      // A copy: the checker may sort or change it, and the report is made from the history.
      return REMOTE_CHECKERS.get(checker)?.check(shown, subject) ?? runChecker(checker, structuredClone(shown), subject)
    }
    // The other thread limits its own calls, and the wait for it must not count.
    const outcome = await outcomeOfCall(subject, check, isRemote ? run => run() : undefined)
    const result = isResult(outcome) ? outcome : undefined
    const own = isResult(outcome) ? [] : outcome
    const findings = [
      ...own.map(found => withOperations(found, checker)),
      ...findingsOf(checker, result, operations, hosts),
    ]
    const why = findings.length > 0 ? reasonIn(result) : whyUnknown(checker, result, operations)
    verdicts.push({ findings, ...reworded(why, reason => `checker '${checker.name}': ${reason}`) })
  }
  return {
    findings: verdicts.flatMap(({ findings }) => findings),
    ...firstReason(verdicts),
    mistake,
  }
}

async function outcomeOfCall(
  subject: string,
  check: () => unknown,
  limit?: typeof withinCheckTime,
): Promise<CheckResult | readonly UserFinding[]> {
  let result: CheckResult | undefined
  const keepResult = (outcome: unknown): unknown => (isResult(outcome) ? void (result = outcome) : outcome)
  const call = (): unknown => {
    const outcome = check()
    return isPromise(outcome) ? outcome.then(keepResult) : keepResult(outcome)
  }
  const findings = await findingsOfCall(subject, call, isMisfit, limit)
  return result ?? findings
}

/** Whatever the checker returns, yields or asserts, as plain data. */
export const outcomeOfChecker = (checker: HistoryChecker, operations: History, subject: string) =>
  outcomeOfCall(subject, () => runChecker(checker, operations, subject))

export function operationsFor(checker: NamedChecker | HistoryChecker, run: UserRecord) {
  const recorded = run.recordedInvocations
  const concerns = (one: Operation): boolean => recorded.has(one.index) && (!checker.concerns || checker.concerns(one))
  return withClients(run.history, run.hosts)
    .filter(concernOf({ concerns }))
    .filter(({ process }) => process !== 'nemesis')
}

/** Adds the faults and the ends of processes. Nodes get the names of their clients, which a model's states show. */
export function withEvents(operations: History, history: History, hosts: UserCode['hosts']): History {
  const named = (node: string) => ({ node: hosts[node]?.label ?? node })
  const faultId = ({ value }: Operation) => (value as { readonly id: number }).id
  const stopped = new Set(history.filter(one => one.process === 'nemesis' && one.f === 'fault-stop').map(faultId))
  const clients = new Set(operations.map(({ node }) => node))
  const events = history.flatMap(one => {
    if (one.process !== 'nemesis') return []
    if (one.f === CLIENT_ENDED) return { ...one, value: named((one.value as { readonly node: string }).node) }
    if (!one.f.startsWith('fault-')) return []
    const { id, nodes } = one.value as { readonly id: number; readonly nodes?: readonly string[] }
    // A machine without operations, such as that of a database, may serve all clients.
    const value = { id, ...(nodes?.every(node => clients.has(node)) && { nodes: nodes.map(node => named(node).node) }) }
    // A fault without a duration, such as the reset of a connection, has no end in the history.
    return { ...one, value, f: stopped.has(id) ? one.f : INSTANT_FAULT }
  })
  return [...operations.map(one => ({ ...one, ...named(one.node!) })), ...events].sort((a, b) => a.index - b.index)
}

const isResult = (outcome: unknown): outcome is CheckResult =>
  typeof outcome === 'object' && outcome !== null && 'verdict' in outcome

const isPromise = (outcome: unknown): outcome is Promise<unknown> =>
  typeof (outcome as Partial<Promise<unknown>> | undefined)?.then === 'function'

const isMisfit = (error: unknown): boolean => error instanceof TrialError && error.code === 'config'

export function runChecker(checker: NamedChecker | HistoryChecker, operations: History, subject: string): unknown {
  try {
    return hasCheck(checker) ? checker.check(operations, checkContext()) : checkNamed(checker, operations)
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    throw new TrialError(
      'config',
      `${subject} cannot check the recorded operations: ${error.message}`,
      [error.hint?.replace(/\.$/, ''), 'to leave operations out, give the checker `concerns`']
        .filter(Boolean)
        .join('; '),
    )
  }
}

/** Built-in checkers compare values as JSON, in which all maps are equal. */
function refuseLostValues(operations: History, subject: string): void {
  for (const { f, value } of operations) {
    const lost = lostContentIn(value, 'value')
    if (lost !== undefined)
      throw new TrialError('config', `${subject} cannot check ${f}: ${lost}`, 'record a list or a plain object')
  }
}

const checkContext = (): CheckContext => contextOf(settingsOf({ budget: SEARCH_STEPS }), () => false)

/** As in `trial check`, a checker that could not have failed does not make a history valid. */
function whyUnknown(
  checker: NamedChecker | HistoryChecker,
  result: CheckResult | undefined,
  operations: History,
): UnknownReason | undefined {
  if (operations.length === 0)
    return coded('nothing-checked', 'Nothing was checked: `context.record` added no operation that concerns it.')
  if (result !== undefined && result.verdict !== 'valid')
    return reasonIn(result) ?? { reason: 'It could not decide.', reasonCode: undefined }
  if (!hasCheck(checker)) return undefined
  const { builtInModel } = checker as Partial<Checker>
  // The name of a user's checker says nothing about its reads and writes.
  const check = { name: builtInModel === undefined ? '' : LINEARIZABLE, canCheck: () => true, concerns: () => true }
  const answers = new CheckedOperations([check], builtInModel?.name)
  for (const operation of operations) answers.add(operation)
  return answers.whyUnchecked(check, builtInModel?.isIndependent === true)
}

function findingsOf(
  checker: NamedChecker | HistoryChecker,
  result: CheckResult | undefined,
  operations: History,
  hosts: UserCode['hosts'],
): ExplainedFinding[] {
  if (result === undefined || result.verdict === 'valid' || result.verdict === 'unknown') return []
  // In JavaScript a user's checker may return a verdict alone, as those of Jepsen do.
  const bad = (Array.isArray(result.findings) ? result.findings : []).filter(one => one?.status === 'bad')
  if (bad.length === 0)
    return [{ anomaly: CHECK_FAILED, title: `Your checker '${checker.name}' returned the verdict ${result.verdict}.` }]
  // A client gets a new process number after each `info`, so only its name identifies it.
  const names = new Map(operations.map(({ process, node = '' }) => [String(process), hosts[node]?.label ?? node]))
  const withNames = (text: string): string =>
    text?.replace(/\bprocess (\d+)\b/gi, (all, process: string) => names.get(process) || all)
  return bad.map(({ anomaly, title, contradiction, evidence, steps = [] }: Finding) => ({
    anomaly,
    title: withNames(title),
    because: withNames(contradiction),
    evidence,
    explanation: {
      checker: { name: checker.name, isBuiltIn: !hasCheck(checker) || result.checker === LINEARIZABLE },
      steps: steps.map(({ text, operation, isReturn }) => ({
        text: withNames(text),
        ...(operation !== undefined && { operation }),
        ...(isReturn && { isReturn }),
      })),
    },
  }))
}

const OUTCOMES = { invoke: 'invokes', ok: 'completes', fail: 'fails', info: 'does not learn the outcome of' } as const

/** A finding of a user's own checker, with a step for each operation that it names. */
function withOperations(found: UserFinding, { name }: Pick<HistoryChecker, 'name'>): ExplainedFinding {
  const named = Array.isArray(found.operations) ? (found.operations as History) : []
  const steps = named
    .filter(one => Number.isInteger(one?.index))
    .map(({ index, node, type, f, value }) => ({
      text: `${node} ${OUTCOMES[type]} ${f}${value === null ? '' : `: ${shownValue(value)}`}.`,
      operation: index,
    }))
  const because = found.because ?? `Your checker '${name}' reported this; add \`because\` to say why.`
  return { ...found, because, ...(steps.length > 0 && { explanation: { checker: { name, isBuiltIn: false }, steps } }) }
}
