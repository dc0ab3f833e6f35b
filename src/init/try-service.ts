/**
 * Runs one whole trial of a service without faults, so that `trial init` and `trial doctor` can tell whether
 * the service's input has side effects.
 */
import type { Finding, SinkCounts } from '../../checkers/contract.ts'
import { generatePlan } from '../plan/generate-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../plan/generate-options.ts'
import type { Workload } from '../../workloads/contract.ts'
import { sinkCountsOf } from '../trial/users/sink-counts.ts'
import { runTrial } from '../trial/run-plan.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { type Objection, objectionsIn } from './propose-from-findings.ts'
import type { MetadataMode } from '../config/cluster.ts'

export interface TriedService {
  readonly verdict: TrialResult['verdict']
  /** The number of records sent to the service's topics, plus the requests that the service accepted. */
  readonly records: number
  readonly sideEffects: SinkCounts | undefined
  readonly objections: readonly Objection[]
  /** The finding that matters most, if there is any. */
  readonly finding: Finding | undefined
  /** Why the verdict is unknown. */
  readonly reason: string | undefined
  readonly isReferenceStuck: boolean
}

const SEED = 'init'

export async function tryService(workload: Workload, metadata?: MetadataMode): Promise<TriedService> {
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families: [], ...(metadata && { metadata }) }
  const result = await runTrial(generatePlan(SEED, options, workload), workload, { coverage: false })
  const bad = result.findings.filter(({ status }) => status === 'bad')
  // Work that is done twice matters less than work that is not done, and a wrong state may follow from a loss.
  const loss = bad.find(({ anomaly }) => anomaly === 'never-handled')
  const finding = loss ?? bad.find(({ anomaly }) => anomaly !== 'handled-twice') ?? bad[0] ?? result.findings[0]
  return {
    verdict: result.verdict,
    records: result.history.filter(({ f, type }) => (f === 'send' || f === 'request') && type === 'ok').length,
    sideEffects: sinkCountsOf(result.results),
    objections: objectionsIn(bad, result.results),
    finding,
    reason: result.results.find(({ reason }) => reason !== undefined)?.reason,
    isReferenceStuck: result.results.some(({ isReferenceStuck }) => isReferenceStuck),
  }
}
