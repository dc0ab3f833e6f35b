/**
 * Checks whether a simulated service recovers, if it was still refusing requests or dead-lettering records at the end
 * of its trial, or had left records uncommitted. The trial is run again and then continued with new steps (requests and
 * records). A separate run keeps these steps out of the trial's history, which the user's check reads.
 */
import { type Millis, msToUs } from '../../base/time.ts'
import { learnBaseline, type ServiceBaseline } from '../verdict/baseline/baseline.ts'
import { learnEndpoints } from '../verdict/baseline/endpoints.ts'
import { Sinks } from '../definition/sinks.ts'
import type { InputDefinition } from '../definition/input/generate-entity.ts'
import type { RunObservation } from '../verdict/observation/observation.ts'
import { observeRun } from '../verdict/observation/observe-run.ts'
import { FIRST_ID } from '../side-effects.ts'
import { comparisonWithoutReferences } from '../verdict/compare-run.ts'
import {
  type Attempt,
  attemptsIn,
  recoveryVerdict,
  recurringVerdict,
  lastingRefusals,
  neverAccepted,
  NO_RECOVERY_PROBLEM,
  recoveryUnknown,
  type RecoveryVerdict,
  recurringRefusals,
} from '../verdict/progress/recovery.ts'
import type { Damage } from '../verdict/acceptance/allowed-damage.ts'
import {
  isSameLag,
  type Lag,
  stoppedCommits,
  uncommittedSteps,
  unusualLag,
} from '../verdict/progress/stopped-commits.ts'
import {
  MANY_ROUNDS_MS,
  type RecoveryInput,
  recoverySeries,
  roundsOver,
  stepsOf,
} from '../hosting/workload/recovery-steps.ts'
import type { RecoverablePlan } from '../../../workloads/run-record.ts'
import type { ServiceRecord } from '../record/service-record.ts'
import type { ServiceComparison } from '../verdict/comparison.ts'
import type { ServiceRuns } from './service-settings.ts'
import type { SimulatedReferences } from './simulated-references.ts'

/** Several times as long as a circuit breaker usually stays open. */
const RECOVERY_MS = 300_000
/** These conditions do not end with the faults, so a service may rightly go on refusing steps under them. */
const LASTING_CONDITIONS = ['latency', 'jitter', 'clockSkew'] as const

/** Most lag comes from one failed commit, which the commits of these few rounds cover. */
const COMMIT_ROUNDS_MS = [0, 2_000]

export interface ComparedTrial {
  readonly trial: ServiceRecord
  readonly observed: RunObservation
  readonly comparison: ServiceComparison | undefined
}

/** The run in which the trial was continued with new steps. */
export interface Continuation {
  readonly run: ServiceRecord
  readonly recoveryInput: RecoveryInput
}

interface CheckedRecovery extends RecoveryVerdict {
  readonly continuation?: Continuation | undefined
}

export async function checkServiceRecovery(...given: Parameters<typeof checkRefusals>): Promise<CheckedRecovery> {
  const verdict = await checkRefusals(...given)
  if (verdict.findings.length > 0 || verdict.unknown !== undefined) return verdict
  return { ...verdict, damage: [...(verdict.damage ?? []), ...(await checkCommits(...given))] }
}

async function checkCommits(...given: Parameters<typeof checkRefusals>): Promise<readonly Damage[]> {
  const [service, { trial, observed }, runs, references] = given
  const { definition } = service
  const { recoveryMs = RECOVERY_MS } = definition
  const plan = trial.recoverablePlan
  if (plan === undefined || plan.obstacle !== undefined || observed.isStuck) return []
  // If the user's `check` replaces the default check, a trial without lag needs no baseline.
  if (observed.steps.every(({ record, committedAt }) => record === undefined || committedAt !== undefined)) return []
  const baseline = await references.baseline(runs)
  const ofTrial = unusualLag(observed, baseline)
  const stillUncommitted = async (lag: readonly Lag[], timesMs: readonly Millis[], run: ServiceRuns['again']) => {
    if (lag.length === 0) return []
    const series = recoverySeries(service, plan, timesMs)
    const ids = new Set(stepsOf(series).map(({ id }) => FIRST_ID + id))
    const continued = observeRun(definition, await run({ recoveryInput: { series, extent: 'all' } }))
    // A consumer that no longer reads, as after a known bug of its client, has nothing to commit.
    const uncommitted = continued.isStuck ? [] : uncommittedSteps(continued, baseline, ({ id }) => ids.has(id))
    return uncommitted.filter(one => lag.some(other => isSameLag(one, other)))
  }
  const rounds = roundsOver(recoveryMs)
  const suspected = await stillUncommitted(ofTrial, COMMIT_ROUNDS_MS, input => runs.again(input))
  const lasting = await stillUncommitted(suspected, rounds, input => runs.again(input))
  const usual = await stillUncommitted(lasting, rounds, input => runs.withoutFaults(input, LASTING_CONDITIONS))
  const stopped = lasting.filter(one => !usual.some(other => isSameLag(one, other)))
  const example = ofTrial.find(one => stopped.some(other => isSameLag(one, other)))?.steps[0]
  return stoppedCommits([...new Set(stopped.flatMap(({ steps }) => steps))], recoveryMs, example)
}

async function checkRefusals(
  service: InputDefinition,
  { trial: { history, recoverablePlan: plan }, observed, comparison }: ComparedTrial,
  runs: ServiceRuns,
  references: SimulatedReferences,
): Promise<CheckedRecovery> {
  const { definition } = service
  const { recoveryMs = RECOVERY_MS, allowed } = definition
  if (plan === undefined || observed.isStuck || allowed.includes('no-progress')) return NO_RECOVERY_PROBLEM
  // If the user's `check` replaces the default check, a trial without refusals needs no baseline.
  const { baseline: known, exceptions, goodDeadLetters } = comparison ?? {}
  const assumed = known ?? comparisonWithoutReferences(definition, observed).baseline
  const seen = attemptsIn(definition, observed, assumed, history, exceptions)
  if (lastingRefusals(seen).length + recurringRefusals(seen).length === 0) return NO_RECOVERY_PROBLEM
  const usual = await references.baseline(runs)
  if (!usual.gotInput) return NO_RECOVERY_PROBLEM
  const baseline = known ?? learnBaseline(definition, [usual], learnEndpoints([usual, observed]))
  const ofTrial = attemptsIn(definition, observed, baseline, history, exceptions)
  const ofBaseline = attemptsIn(definition, usual, baseline)
  // If the trial has dead-lettered valid records, the dead letters of the baseline do not explain its refusals.
  const refusals = lastingRefusals(ofTrial, goodDeadLetters ? [] : ofBaseline)
  if (plan.obstacle !== undefined) {
    if (refusals.length === 0) return NO_RECOVERY_PROBLEM
    const text = `the service refused its last steps, and its recovery was not checked, because ${plan.obstacle}`
    return { findings: [], warnings: [{ kind: 'recovery', amount: refusals.length, text }] }
  }
  const trial = { service, plan, runs, baseline, recoveryMs }
  const verdict: CheckedRecovery = refusals.length === 0 ? NO_RECOVERY_PROBLEM : await checkLasting(trial, refusals)
  const recurring = recurringRefusals(ofTrial, ofBaseline)
  const isSettled = verdict.findings.length > 0 || verdict.unknown !== undefined || recurring.length === 0
  if (isSettled) return verdict
  return { ...(await checkRecurring(trial, recurring)), continuation: verdict.continuation }
}

interface RefusingTrial {
  readonly service: InputDefinition
  readonly plan: RecoverablePlan
  readonly runs: ServiceRuns
  readonly baseline: ServiceBaseline
  readonly recoveryMs: Millis
}

/** Prepares the runs that repeat the trial and then send new steps at these times. */
function continuation({ service, plan, runs, baseline, recoveryMs }: RefusingTrial, timesMs: readonly Millis[]) {
  const { definition } = service
  const series = recoverySeries(service, plan, timesMs)
  const times = new Map(stepsOf(series).map(({ id, at }) => [FIRST_ID + id, at]))
  const given = (extent: RecoveryInput['extent']) => ({ recoveryInput: { series, extent } })
  const attemptsOf = (run: ServiceRecord) => attemptsIn(definition, observeRun(definition, run), baseline, run.history)
  const isNew = ({ id }: Attempt): boolean => times.has(id)
  return {
    final: new Set([...times].flatMap(([id, at]) => (at >= msToUs(recoveryMs) ? id : []))),
    attemptsOf,
    isNew,
    again: async (extent: RecoveryInput['extent']) => ({ run: await runs.again(given(extent)), ...given(extent) }),
    async withoutFaults(attempts: readonly Attempt[]) {
      const run = await runs.withoutFaults(given(attempts.map(({ id }) => id - FIRST_ID)), LASTING_CONDITIONS)
      return attemptsOf(run).filter(isNew)
    },
  }
}

async function checkLasting(trial: RefusingTrial, refusals: readonly Attempt[]): Promise<CheckedRecovery> {
  const { service, baseline, recoveryMs } = trial
  const { definition } = service
  const { final, attemptsOf, isNew, again, withoutFaults } = continuation(trial, roundsOver(recoveryMs))
  const hadItsTime = (own: readonly Attempt[]): boolean => own.some(({ id }) => final.has(id))

  let continued = await again('accepted')
  if (!neverAccepted(attemptsOf(continued.run).filter(isNew)).every(hadItsTime)) continued = await again('all')
  const { run } = continued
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
  if (neverAccepted(attempts).length === 0) return { ...NO_RECOVERY_PROBLEM, continuation: continued }

  const reference = await withoutFaults(attempts)
  if (reference.length === 0) return recoveryUnknown('the run without faults did not get to the new steps')
  const verdict = recoveryVerdict({ refusals, attempts, reference, final, recoveryMs })
  return { ...verdict, continuation: continued, traffic: run.traffic }
}

async function checkRecurring(trial: RefusingTrial, refusals: readonly Attempt[]): Promise<CheckedRecovery> {
  const { recoveryMs } = trial
  const refusesAgain = (attempts: readonly Attempt[]): boolean =>
    attempts.some(({ kind, refusal }) => refusals.some(one => one.kind === kind && one.refusal === refusal))
  // Most such refusals come from several faults. A short run shows that, and saves the whole time for recovery.
  const short = continuation(trial, MANY_ROUNDS_MS)
  if (!refusesAgain(short.attemptsOf((await short.again('all')).run).filter(short.isNew))) return NO_RECOVERY_PROBLEM
  const { final, attemptsOf, isNew, again, withoutFaults } = continuation(trial, roundsOver(recoveryMs, MANY_ROUNDS_MS))
  const attempts = attemptsOf((await again('all')).run).filter(isNew)
  if (!refusesAgain(attempts.filter(({ id }) => final.has(id)))) return NO_RECOVERY_PROBLEM
  return recurringVerdict({ refusals, attempts, reference: await withoutFaults(attempts), final, recoveryMs })
}
