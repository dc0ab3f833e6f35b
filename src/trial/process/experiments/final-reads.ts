/**
 * Reads the final state of a service's HTTP API after each experiment, so that the writes of the next experiment cannot
 * hide a loss.
 */
import { callsIn } from '../../../../checkers/consistency/calls.ts'
import { checkCalls } from '../../../../checkers/consistency/check-calls.ts'
import { apiOf } from '../../../service/hosting/api/service-api.ts'
import type { RecordWaits } from './record-waits.ts'
import { MAX_WAIT_MS, scaledTimeout } from '../wait-limits.ts'

/**
 * Reads the whole state through the API, and checks the calls so far against the user's model.
 * @returns the ids of the reads, and whether the check at the end of the run will probably fail
 */
export async function finalReads(waits: RecordWaits): Promise<{ ids: readonly number[]; isSuspect: boolean }> {
  const { cluster, definition } = waits
  const { runState, recorder, guarantees } = cluster.trial
  const api = apiOf(definition)
  if (api === undefined || !waits.canContinue) return { ids: [], isSuspect: false }
  const { finalReads: results, requestOutcomes } = runState.experiments
  const earlierResults = results.length
  const earlierIds = new Set(requestOutcomes.keys())
  cluster.recordEvent({ finalReads: true, readsItems: true })
  await waits.until(
    'the final reads',
    () => results.length > earlierResults,
    scaledTimeout(api.convergesWithinMs + MAX_WAIT_MS),
  )
  const ids = [...requestOutcomes.keys()].filter(id => !earlierIds.has(id) && !cluster.tracker.has(id))
  const context = { guarantees, drained: false, logStart: {} }
  const { findings } = api.ofUser('the model', () =>
    checkCalls(api.checkedCalls(callsIn(recorder.history)), api, context),
  )
  const hasViolation = findings.some(({ anomaly }) => definition.allowed?.includes(anomaly) !== true)
  const haveReadsSucceeded = results[earlierResults] === true
  return { ids, isSuspect: !haveReadsSucceeded || hasViolation }
}
