/**
 * Adapts the default check to a service that has both feeds and generated operations. Reference runs get only the
 * records, so they cannot tell the final state of a sink that operations write.
 */
import type { Note } from '../../../../checkers/contract.ts'
import { learnEndpoints } from '../../verdict/baseline/endpoints.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import { observeRun } from '../../verdict/observation/observe-run.ts'
import type { ServiceRuns } from '../../references/service-settings.ts'
import type { AdaptedCheck } from '../../verdict/service-references.ts'

/** Learns the sinks of operations from a run without faults in which they follow all other input. */
export async function adaptDefaultCheck(definition: ResolvedService, runs: ServiceRuns): Promise<AdaptedCheck> {
  if (!definition.defaultCheck) return { definition, notes: [] }
  const run = await runs.baseline(0, { defersOperations: true })
  const beganAt = run.history.find(({ index }) => run.recordedInvocations.has(index))?.time ?? Infinity
  const observed = observeRun(definition, run)
  const known = new Sinks(definition, { used: [], endpoints: learnEndpoints([observed]) })
  const writes = observed.writes.map(({ sink, time }) => ({ sink: known.endpointOf(sink), isEarly: time < beganAt }))
  const sinks = { ...definition.sinks }
  const notes: Note[] = []
  for (const sink of new Set(writes.filter(({ isEarly }) => !isEarly).map(write => write.sink))) {
    const { entry = sink, allowed } = known.of(sink)
    const given = sinks[entry] ?? { role: 'result' }
    if (!(entry in sinks) && !writes.some(write => write.sink === sink && write.isEarly))
      sinks[entry] = { role: 'bookkeeping' }
    else if (given.role === 'result' && !allowed.includes('wrong-state')) {
      sinks[entry] = { ...given, allowed: [...allowed, 'wrong-state'] }
      const text = `generated operations also write ${sink}, so it is checked for the ids of records, but not its state`
      notes.push({ kind: 'sink', sink, amount: 1, text, isOfBaseline: true })
    }
  }
  for (const { sink, time } of observed.unlisted?.writes ?? [])
    if (time >= beganAt) sinks[sink] = { role: 'bookkeeping' }
  return { definition: { ...definition, sinks }, notes }
}
