/**
 * Checks the recovery of a simulated service whose trial has ended with refusals. The trial runs again and then goes on
 * with new steps, so that these change neither its own history nor what a user's check sees.
 */
import type { ControlRuns, FinishedRun } from '../../../workloads/contract.ts'
import { RECOVERABLE_PLAN } from '../../../workloads/outside.ts'
import { msToUs } from '../../base/time.ts'
import { learnBaseline } from '../baseline/baseline.ts'
import { learnEndpoints } from '../baseline/endpoints.ts'
import { Sinks } from '../definition/sinks.ts'
import type { InputDefinition } from '../input/generate-entity.ts'
import type { RunObservation } from '../observation/observation.ts'
import { observeRun } from '../observation/observe-run.ts'
import { FIRST_ID } from '../traces.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { ownComparison } from '../verdict/compare-run.ts'
import { COMPARISON } from '../verdict/comparison.ts'
import {
  type Attempt,
  attemptsIn,
  judgeRecovery,
  lastingRefusals,
  neverAccepted,
  NO_OBJECTION,
  recoveryUnknown,
  type RecoveryVerdict,
} from '../verdict/recovery.ts'
import { RECOVERY_INPUT, type RecoveryInput, recoverySeries, stepsOf } from './recovery-steps.ts'
import type { SimulatedReferences } from './simulated-references.ts'

/** Several times as long as a circuit breaker usually stays open. */
const RECOVERY_MS = 300_000
/** These conditions do not end with the faults, so a service may rightly go on refusing steps under them. */
const LASTING_CONDITIONS = ['latency', 'jitter', 'clockSkew'] as const

export async function checkServiceRecovery(
  service: InputDefinition,
  { history, outside, observed }: FinishedRun & { readonly observed: RunObservation },
  runs: ControlRuns,
  references: SimulatedReferences,
): Promise<RecoveryVerdict> {
  const { definition } = service
  const { recoveryMs = RECOVERY_MS, allowed } = definition
  const plan = RECOVERABLE_PLAN.in(outside)
  if (plan === undefined || observed.isStuck || allowed.includes('no-progress')) return NO_OBJECTION
  // Beside a user's own check, a trial without refusals needs no baseline.
  const { baseline: known, exceptions, goodDeadLetters } = COMPARISON.in(outside) ?? {}
  const assumed = known ?? ownComparison(definition, observed).baseline
  if (lastingRefusals(attemptsIn(definition, observed, assumed, history, exceptions)).length === 0) return NO_OBJECTION
  const usual = await references.baseline(runs)
  const baseline = known ?? learnBaseline(definition, [usual], learnEndpoints([usual, observed]))
  const ofTrial = attemptsIn(definition, observed, baseline, history, exceptions)
  // The dead letters of the baseline explain none that the same records do not get without faults.
  const refusals = lastingRefusals(ofTrial, goodDeadLetters ? [] : attemptsIn(definition, usual, baseline))
  if (refusals.length === 0 || !usual.gotInput) return NO_OBJECTION
  if (plan.obstacle !== undefined) {
    const text = `the service refused its last steps, and its recovery was not checked, because ${plan.obstacle}`
    return { findings: [], warnings: [{ kind: 'recovery', amount: refusals.length, text }] }
  }

  const series = recoverySeries(service, plan, recoveryMs)
  const times = new Map(stepsOf(series).map(({ id, at }) => [FIRST_ID + id, at]))
  const final = new Set([...times].flatMap(([id, at]) => (at >= msToUs(recoveryMs) ? id : [])))
  const given = (extent: RecoveryInput['extent']) => RECOVERY_INPUT.given({ series, extent })
  const attemptsOf = (run: FinishedRun) => attemptsIn(definition, observeRun(definition, run), baseline, run.history)
  const isNew = ({ id }: Attempt): boolean => times.has(id)
  const hadItsTime = (own: readonly Attempt[]): boolean => own.some(({ id }) => final.has(id))

  let run = await runs.again(given('accepted'))
  if (!neverAccepted(attemptsOf(run).filter(isNew)).every(hadItsTime)) run = await runs.again(given('all'))
  const all = attemptsOf(run)
  const attempts = all.filter(isNew)
  // By now the service may have processed a dead letter again, so only the write shows that it was one.
  const sinks = new Sinks(definition, baseline)
  const dead = observeRun(definition, run).writes.filter(({ sink }) => sinks.of(sink).role === 'dead-letter')
  // The seeded rows of the new steps are there from the start, and may have changed what the faults hit.
  const isRepeated = refusals.some(
    ({ id }) => all.some(one => one.id === id && !one.isAccepted) || dead.some(({ ids }) => ids.has(id)),
  )
  if (!isRepeated || attempts.length === 0) return recoveryUnknown('the trial could not be continued with new steps')
  if (neverAccepted(attempts).length === 0) return NO_OBJECTION

  const faultFree = await runs.withoutFaults(given(attempts.map(({ id }) => id - FIRST_ID)), LASTING_CONDITIONS)
  const reference = attemptsOf(faultFree).filter(isNew)
  if (reference.length === 0) return recoveryUnknown('the run without faults did not get to the new steps')
  return { ...judgeRecovery({ refusals, attempts, reference, final, recoveryMs }), traffic: TRAFFIC.in(run.outside) }
}
