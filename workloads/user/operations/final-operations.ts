/** Checks that the final operations of a generator's clients succeed, and keeps earlier ones from standing in for them. */
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { duration } from '../../../src/base/text/words.ts'
import type { Operation } from '../../../src/history/operation.ts'
import type { ExplainedFinding } from '../scripts/finished-trial.ts'
import { hasCheck, type HistoryChecker, type NamedChecker } from '../scripts/history-checkers.ts'
import type { OperationAttempt } from './progress.ts'
import type { ClientRecord, ProgressRecord } from '../user-record.ts'

/** The final operation that a client has given up, or in which the trial has given up on the client. */
const unsuccessful = ({ failedFinal, finalAttempt }: ClientRecord): OperationAttempt | undefined =>
  failedFinal ?? finalAttempt

/** A run without faults is no excuse here: what cannot be read in the end is not known to be there. */
export function checkFinalOperations(progress: ProgressRecord): ExplainedFinding[] {
  const { clients, hadHealthyCluster, healthyUs, allowedUs } = progress
  const client = clients.find(unsuccessful)
  if (client === undefined || !hadHealthyCluster || healthyUs < allowedUs) return []
  const { name, host, phase } = client
  const { f, index: operation, error = phase === 'down' ? 'the process has ended' : null } = unsuccessful(client)!
  const step =
    error === null
      ? { text: `${name} invokes its final ${f}, which never ends.`, operation }
      : {
          text: `${name} tries its final ${f} for the last time, and gets: ${error}.`,
          operation,
          isReturn: true as const,
        }
  return [
    {
      anomaly: 'no-progress',
      title: `The final ${f} of ${name} never ${error === null ? 'ended.' : `succeeded: ${error}`}`,
      because:
        `No fault was active, and the cluster had been healthy for ${duration(healthyUs)}. If your code needs more ` +
        'time, set `recoveryMs`.',
      evidence: { client: host, f, error, healthyUs } satisfies EvidenceByAnomaly['no-progress'],
      explanation: { checker: { name: 'recovery', isBuiltIn: true }, steps: [step] },
    },
  ]
}

/** Adapts the built-in checkers that would take whatever was read last for the final state. */
export function withFinalOperations(
  checker: NamedChecker | HistoryChecker,
  { clients, finalFunctions }: ProgressRecord,
): (NamedChecker | HistoryChecker)[] {
  if (hasCheck(checker) || finalFunctions.length === 0) return [checker]
  const finished = clients.filter(one => one.phase === 'done' && unsuccessful(one) === undefined)
  if (checker.name === 'total-queue' && finished.length < clients.length) return [{ ...checker, drained: false }]
  if (checker.name !== 'set' || !finalFunctions.includes('read')) return [checker]
  // A history does not show which clients have finished, so `set` gets the reads of each of them separately.
  return finished.map(({ host }) => ({
    ...checker,
    concerns: (one: Operation) => (one.f !== 'read' || one.node === host) && (checker.concerns?.(one) ?? true),
  }))
}
