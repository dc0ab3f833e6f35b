/** Checks that the clients of a generator have recovered from the faults, and that their history is complete. */
import type { Note } from '../../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { coded, type UnknownReason, type UnknownVerdict } from '../../../checkers/verdict.ts'
import { count, duration, listed } from '../../../src/base/text/words.ts'
import type { ExplainedFinding } from '../scripts/finished-trial.ts'
import { whyOperationFails } from './errors-without-faults.ts'
import { checkFinalOperations } from './final-operations.ts'
import type { ClientRecord, ProgressRecord, UserRecord } from '../user-record.ts'
import type { SuiteReferences } from '../suite-references.ts'

const hasProblem = ({ phase, isUnrecovered }: ClientRecord): boolean => phase !== 'done' || isUnrecovered

/** A client that also fails without faults may be refusing its input, as an empty queue refuses a dequeue. */
export const mayFailWithoutFaults = ({ progress, isDrained }: UserRecord): boolean =>
  isDrained && progress.isRecoveryRequired && progress.clients.some(one => hasProblem(one) || one.failing.size > 0)

interface ComparedProgress extends ProgressRecord {
  /** The clients of the same plan without faults, if that has run. */
  readonly withoutFaults: readonly ClientRecord[] | undefined
}

const recoversWithoutFaults = ({ withoutFaults }: ComparedProgress): boolean =>
  withoutFaults?.some(hasProblem) === false

/** One client among several may stay out for good, as a fenced writer does, unless it fails a final operation. */
function excusedClient({ clients, isRecoveryRequired }: ComparedProgress): ClientRecord | undefined {
  const [client, ...others] = clients.filter(hasProblem)
  const isSingle = clients.length > 1 && others.length === 0 && client?.phase === 'done' && !client.failedFinal
  return isSingle && isRecoveryRequired ? client : undefined
}

interface RecoveryVerdict {
  readonly findings: readonly ExplainedFinding[]
  readonly notes: readonly Note[]
  readonly incomplete: UnknownVerdict | undefined
}

export function recoveryVerdict(trial: UserRecord, references: SuiteReferences): RecoveryVerdict {
  const { recovering } = references
  const progress = { ...trial.progress, withoutFaults: recovering?.progress.clients }
  const { clients } = progress
  const stuck = clients.find(({ phase }) => phase === 'stuck')
  const unrecovered = clients.filter(one => one.isUnrecovered && one.phase !== 'stuck')
  // The trial may have met an error only after its first fault.
  const errors = [...new Map([...(recovering?.errorsWithoutFaults ?? []), ...trial.errorsWithoutFaults]).values()]
  const incomplete = whyOperationFails(trial, references) ?? whyIncomplete(progress)
  const findings = checkFinalOperations(progress)
  if (findings.length > 0) return { findings, notes: errors, incomplete }
  if (recoversWithoutFaults(progress) && (stuck !== undefined || unrecovered.length === clients.length))
    return { findings: [noProgress(progress, stuck)], notes: errors, incomplete }
  return { findings, notes: [...warningsOf(progress, unrecovered), ...errors], incomplete }
}

const lastError = ({ phase, indefinite }: ClientRecord): string =>
  (phase === 'down' ? undefined : indefinite.at(-1)?.error) ?? 'the process has ended'

function warningsOf(progress: ComparedProgress, unrecovered: readonly ClientRecord[]): Note[] {
  const { clients, withoutFaults, obstacle, healthyUs } = progress
  const warning = (sink: string, who: readonly ClientRecord[], what: string, error: string): Note => {
    const text = `${listed(who.map(({ name }) => name))} got only errors ${what}. The last one: ${error}`
    return { kind: 'recovery', sink, amount: who.length, text }
  }
  const period = `for ${duration(healthyUs)} after the faults`
  if (unrecovered.length > 0 && (withoutFaults ?? obstacle) !== undefined) {
    const excuse = recoversWithoutFaults(progress) ? '' : `, but ${obstacle ?? 'errors also remain without faults'}`
    return [warning('operations', unrecovered, period + excuse, lastError(unrecovered[0]!))]
  }
  // The function may still work for other clients. If it does not, `whyStalled` makes the verdict unknown.
  return [...new Map(clients.flatMap(({ failing }) => [...failing]))]
    .filter(([f]) => withoutFaults?.every(({ failing }) => !failing.has(f)))
    .map(([f, error]) =>
      warning(
        f,
        clients.filter(({ failing }) => failing.has(f)),
        `from ${f} ${period}`,
        error,
      ),
    )
}

function noProgress(progress: ComparedProgress, stuck: ClientRecord | undefined): ExplainedFinding {
  const client = stuck ?? progress.clients[0]!
  const { name, host, indefinite, pending } = client
  const waitedUs = progress.healthyUs - (stuck?.pending?.since ?? 0)
  const call = pending?.operation === undefined ? `The start of ${name}` : `The ${pending.operation.f} of ${name}`
  const steps = [...new Set([...indefinite.slice(0, 1), ...indefinite.slice(-1)])].map((attempt, at) => {
    const { f, index: operation, error = 'a crash' } = attempt
    const after = at === 0 ? '' : `After ${count(indefinite.length - 1, 'error')}, `
    return attempt === stuck?.pending?.operation
      ? { text: `${after}${name} invokes ${f}, which never ends.`, operation }
      : { text: `${after}${name} ends ${f} with: ${error}.`, operation, isReturn: true as const }
  })
  return {
    anomaly: 'no-progress',
    title: stuck ? `${call} never ended.` : `No client recovered after the faults: ${lastError(client)}`,
    because:
      `All faults had ended, and the cluster had been healthy for ${duration(waitedUs)}. Without faults, every ` +
      'client finishes. If your code needs more time, set `recoveryMs`.',
    evidence: {
      client: host,
      f: (stuck ? pending?.operation : indefinite.at(-1))?.f ?? null,
      error: stuck ? null : lastError(client),
      healthyUs: waitedUs,
    } satisfies EvidenceByAnomaly['no-progress'],
    explanation: { checker: { name: 'recovery', isBuiltIn: true }, steps },
  }
}

/** A history without its final operations, or without any outcome of one function, may hide a violation. */
function whyIncomplete(progress: ComparedProgress): UnknownReason | undefined {
  const clients = progress.clients.filter(one => !recoversWithoutFaults(progress) || one !== excusedClient(progress))
  const down = clients.find(({ phase }) => phase === 'down')
  const unrecovered = clients.filter(one => one.isUnrecovered && recoversWithoutFaults(progress))
  const stuck = clients.find(({ phase }) => phase !== 'done')
  const { name, failedFinal } = clients.find(one => one.failedFinal) ?? {}
  const call = stuck?.pending !== undefined && stuck.pending.operation === undefined ? 'the start' : 'an operation'
  return (
    coded('not-recovered', down && `the process of client '${down.name}' did not stay up`) ??
    coded('client-stuck', stuck && `${call} of client '${stuck.name}' never ended`) ??
    coded(
      'not-recovered',
      unrecovered[0] && `${count(unrecovered.length, 'client')} got only errors after the faults`,
    ) ??
    coded(
      'final-read-incomplete',
      failedFinal && `the final ${failedFinal.f} of client '${name}' ended with ${failedFinal.error}`,
    ) ??
    coded('not-recovered', whyStalled(progress))
  )
}

/** This is no failure, because the function may be refusing its input with another error than `OperationFailed`. */
function whyStalled({ hasFurtherRounds, obstacle, unanswered, recoveryUs = 0 }: ComparedProgress): string | undefined {
  const [[f, error] = []] = unanswered
  // Without a further round, only some of the clients have tried the function.
  if (f === undefined || !hasFurtherRounds || obstacle !== undefined) return undefined
  return (
    `${f} ended only with info for ${duration(recoveryUs)} while no fault was active: ` +
    `${error}. An operation that refuses on purpose must throw OperationFailed`
  )
}
