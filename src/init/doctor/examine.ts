/** Runs a configured service without faults for `trial doctor`, and returns what it did together with a verdict. */
import type { Observed, ObservedRecord } from '../draft.ts'
import { observeCommand, observeSimulated } from '../observe.ts'
import { failedStage } from '../stages.ts'
import { tryService } from '../try-service.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import type { SurveyOptions } from '../../campaign/subjects/process/run-survey.ts'
import { baselinePlan } from '../../trial/users/control-runs.ts'
import { missesTable } from '../command/failed-statements.ts'
import { hasSideEffects, whyBroken } from '../progress.ts'
import { type Objection, objectionsIn } from '../propose-from-findings.ts'
import { hasCommand } from '../../config/workload-kind.ts'
import type { ServiceWorkload } from '../../../workloads/kinds.ts'

/**
 * Each record goes to a random input topic (feed), so this many are sent per feed to make it likely that all get one.
 */
const RECORDS_PER_FEED = 8

export interface Examination {
  readonly observed: Observed
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why the verdict is not valid, in the words of the check. */
  readonly reason?: string | undefined
  readonly objections: readonly Objection[]
}

/**
 * Real processes get their verdict in the observed run. A simulated service is `unknown` until a whole trial has run.
 */
export function asExamination(observed: Observed): Examination {
  const { verdict = 'unknown', reason, failures = [], results = [] } = observed.process ?? {}
  return unlessBroken({ observed, verdict, reason, objections: objectionsIn(failures, results) })
}

function unlessBroken(examination: Examination): Examination {
  const reason = examination.verdict === 'valid' ? whyBroken(examination.observed) : undefined
  return reason === undefined ? examination : { ...examination, verdict: 'unknown', reason }
}

export async function examine(workload: ServiceWorkload, options: SurveyOptions): Promise<Examination> {
  if (hasCommand(workload)) return asExamination(await observeCommand(async () => workload, options))
  workload.setup?.allow(options.switches)
  const { feeds } = workload.serviceDefinition as ResolvedService
  const plan = baselinePlan(workload, RECORDS_PER_FEED * (feeds.length || 1), options.metadata)
  const observed = await observeSimulated(workload, plan)
  if (failedStage(observed) === 'set up') return asExamination(observed)
  const { verdict, reason, finding, objections } = await tryService(workload, options.metadata)
  return unlessBroken({
    observed,
    verdict: verdict === 'valid' && isHalfWorking(observed) ? 'unknown' : verdict,
    reason: reason ?? finding?.title,
    objections,
  })
}

/**
 * Detects two broken services that the default check would pass: a service that swallows the error about a missing
 * table, and a service that sends every record to a dead-letter sink which the definition does not declare.
 */
function isHalfWorking(observed: Observed): boolean {
  const { records, failedStatements, service } = observed
  const isDeclared = ({ sink }: { readonly sink: string }): boolean => sink in service!.definition.sinks
  const isRejected = (record: ObservedRecord): boolean =>
    record.sideEffects.length > 0 && !hasSideEffects(record) && !record.sideEffects.some(isDeclared)
  return (
    records.length > 0 &&
    (records.every(isRejected) || (missesTable(observed) && failedStatements.length >= records.length))
  )
}
