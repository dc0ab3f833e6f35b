/** Makes the control runs that the detectors of causes ask for. They change the cause, and never the verdict. */
import {
  type AskControl,
  type Control,
  type ControlRun,
  hasCommitted,
  subscribedTopics,
} from '../../../reports/causes/controls.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { TrialError } from '../../base/trial-error.ts'
import { inputGroups, isInputOperation } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { Fault } from '../../nemesis/fault.ts'
import { applyConditions } from '../../plan/conditions/apply-conditions.ts'
import type { Plan } from '../../plan/plan.ts'
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { runTrial } from '../run-plan.ts'
import { baselinePlan } from '../users/control-runs.ts'
import type { TrialResult } from '../trial-result.ts'
import type { RunSettings } from '../../../workloads/run-state.ts'
import { sentInputs } from './sent-inputs.ts'
import { logOf, observedRun } from './explain-finding.ts'
import { asService, asUserWorkload } from '../../../workloads/kinds.ts'

/** Each stuck partition may ask for its own runs. */
const MAX_RUNS = 4
/** The number of records that show whether a service gets past any. */
const OTHER_RECORDS = 6
/** The pause before a further record, which exceeds the usual flush intervals. */
const QUIET_US = 60_000_000
/** The time that a service gets to join its group before spread input begins. */
const START_US = 15_000_000
/** A restart comes this long before the end of the faults, so that none of them hits the new processes. */
const RESTART_US = 2_000

/** The trial from which a control run differs. */
export interface ControlledTrial {
  readonly plan: Plan
  readonly result: TrialResult
}

/** A trial adds operations after its faults. A control run must have them too, even if it has no fault left. */
export const controlSettings = ({ plan, result }: ControlledTrial): RunSettings =>
  result.faults.length + result.choicesFired.length > 0 || plan.conditions !== undefined ? { testsRecovery: true } : {}

/** By their questions, the control runs of one trial. */
export type MadeControls = Map<string, ControlRun | undefined>

/**
 * Detectors are synchronous. So `describe` collects their questions, and runs again until they have no new ones.
 * @param made the runs for other findings of this trial. They only save time, and change no answer.
 */
export async function withControls<T>(
  trial: ControlledTrial,
  workload: Workload,
  describe: (ask: AskControl) => T,
  made: MadeControls = new Map(),
): Promise<T> {
  const { plan } = trial
  const runs: MadeControls = new Map()
  for (;;) {
    const asked: Control[] = []
    const described = describe(control => {
      asked.push(control)
      return runs.get(JSON.stringify(control))
    })
    const next = asked.find(control => !runs.has(JSON.stringify(control)))
    // A recording holds the requests of real clients, which cannot react to a change.
    if (next === undefined || runs.size === MAX_RUNS || plan.served !== undefined) return described
    const key = JSON.stringify(next)
    if (!made.has(key)) made.set(key, await runControl(next, trial, workload))
    runs.set(key, made.get(key))
  }
}

async function runControl(
  control: Control,
  trial: ControlledTrial,
  workload: Workload,
): Promise<ControlRun | undefined> {
  const original = trial.plan
  const isBaseline = control.kind === 'other-records'
  const varied = isBaseline ? workload : inVariant(workload, original.variant)
  const plan = isBaseline
    ? baselinePlan(workload, OTHER_RECORDS)
    : controlPlan(
        control,
        applyConditions(original, asService(varied)?.facts),
        asUserWorkload(varied)?.userCode.firstId ?? 0,
      )
  if (plan === undefined) return undefined
  const trace = new ColumnarTrace()
  try {
    let writes: readonly RecordedWrite[] = []
    const { history, findings, verdict } = await runTrial(plan, workload, {
      trace,
      ...(!isBaseline && { given: controlSettings(trial) }),
      onWrites: all => void (writes = all),
    })
    const run = { plan, history, trace, writes }
    return {
      ...(control.kind === 'later-operations' && { observed: observedRun(run, varied) }),
      hasCommitted: hasCommitted(trace),
      subscribed: subscribedTopics(trace),
      attempts: logOf(run, varied).attempts,
      inputs: sentInputs(plan, varied, history),
      isValid: verdict === 'valid',
      hasStalled: findings.some(({ anomaly }) => anomaly === 'no-progress'),
    }
  } catch (error) {
    // The failure must be reported even if the user's definition rejects the changed input.
    if (error instanceof TrialError) return undefined
    throw error
  }
}

function controlPlan(
  control: Exclude<Control, { kind: 'other-records' }>,
  plan: Plan,
  firstId: number,
): Plan | undefined {
  const { operations, faults, timing } = plan
  if (control.kind === 'without-crash') {
    // The faults of a user's nemesis are not in the plan.
    if (!faults.some(({ id }) => id === control.crash)) return undefined
    return {
      ...plan,
      faults: faults.map(one => (control.keptFaults.includes(one.id) ? one : { ...one, isMoment: true })),
    }
  }
  if (control.kind === 'restart') {
    const at = Math.max(0, timing.chaosUs - RESTART_US)
    const firstFault = Math.max(-1, ...faults.map(({ id }) => id)) + 1
    const kills = control.hosts.map((host, nth): Fault => {
      const action = { kind: 'crash', machine: false, target: { host }, durationUs: RESTART_US / 2 } as const
      return { id: firstFault + nth, when: { at }, action }
    })
    return { ...plan, faults: [...faults, ...kills] }
  }
  if (control.kind === 'later-operations') {
    const [, ...later] = operations.filter(isInputOperation).sort((a, b) => a.at - b.at)
    const moved = new Set<PlanOperation>(control.which === 'after-first' ? later : [])
    if (control.which === 'after-first' && moved.size === 0) return undefined
    const delayed = operations.map(one => (moved.has(one) ? { ...one, at: one.at + QUIET_US } : one))
    // The operations after the faults begin when the fault phase ends, which it may do as soon as the clients are idle.
    const idle = timing.endsWhenIdle && { idleUs: (timing.idleUs ?? 0) + QUIET_US }
    return { ...plan, operations: delayed, timing: { ...timing, ...idle, chaosUs: timing.chaosUs + 2 * QUIET_US } }
  }
  if (control.kind === 'spread-input') {
    const inputs = operations.filter(isInputOperation).sort((a, b) => a.at - b.at)
    const spread = inputs.map((one, nth) => ({
      ...one,
      at: Math.round((QUIET_US * (nth + 1)) / inputs.length) + START_US,
    }))
    const others = operations.filter(one => !isInputOperation(one))
    const chaosUs = Math.max(timing.chaosUs, QUIET_US + 2 * START_US)
    return { ...plan, operations: [...others, ...spread], faults: [], timing: { ...timing, chaosUs } }
  }
  const record = operations.find(({ id }) => id === control.id - firstId)
  if (record?.f !== 'send') return undefined
  if (control.kind === 'record-alone') {
    const entity = inputGroups(operations).find(group => group.includes(record))!
    const kept = operations.filter(one => !isInputOperation(one) || (entity.includes(one) && one.id <= record.id))
    // A long wait before the input would age the processes.
    const waitUs = Math.max(0, Math.min(...kept.filter(isInputOperation).map(({ at }) => at)) - START_US)
    const early = kept.map(one => (isInputOperation(one) ? { ...one, at: one.at - waitUs } : one))
    return { ...plan, operations: early, faults: [] }
  }
  const id = Math.max(...operations.map(one => one.id)) + 1
  const at = Math.max(control.readAt, timing.chaosUs) + QUIET_US
  return { ...plan, operations: [...operations, { ...record, id, at }], timing: { ...timing, chaosUs: at + QUIET_US } }
}
