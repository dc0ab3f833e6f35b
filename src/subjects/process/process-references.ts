/**
 * Compares the state after a run of real processes (the trial) with the state after reference runs, which get the same
 * input without faults. Each reference run starts a process, so its result is cached for the whole sweep.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { msToUs } from '../../base/time.ts'
import { count } from '../../base/words.ts'
import { commitOrder, repeatedOrder } from '../../service/baseline/commit-order.ts'
import type { ReferenceRuns, ReferenceStep } from '../../service/baseline/reference-runs.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import type { RunObservation } from '../../service/observation/observation.ts'
import { compareRun } from '../../service/verdict/compare-run.ts'
import type { ServiceComparison } from '../../service/verdict/comparison.ts'
import {
  MINUTE_MS,
  type ReferenceInput,
  type ReferenceRun,
  type ReferenceSource,
  runReference,
} from './run-reference.ts'
import { scaledTimeout } from './wait-limits.ts'
import type { TracedReference } from '../../trial/running-trial.ts'
import { attemptsIn } from '../../service/verdict/recovery.ts'

/** When the baseline is repeated across the end of a minute, it gets this much time on each side of that instant. */
const AROUND_MINUTE_MS = 4_000
/** The cache is limited, because shrinking tries many inputs, and each run keeps all its rows. */
const MAX_KEPT_RUNS = 20

const serialInput = (steps: readonly ReferenceStep[], changes: Partial<ReferenceInput> = {}): ReferenceInput => ({
  steps,
  stepUs: msToUs(scaledTimeout(30)),
  commitUs: msToUs(scaledTimeout(500)),
  quietUs: msToUs(scaledTimeout(20)),
  followsRows: true,
  skipsGeneratedKeys: false,
  endsAt: 0,
  stopsAtOnce: false,
  ...changes,
})

const isSuspect = (comparison: ServiceComparison | undefined): boolean =>
  (comparison?.state?.differences[0] ?? comparison?.state?.unknown) !== undefined

const sentOrder = ({ steps, writes }: RunObservation): readonly ReferenceStep[] =>
  commitOrder(
    steps.filter(({ record, request }) => (record ?? request) !== undefined),
    writes,
  )

export class ProcessReferences {
  private readonly workload: Workload
  /** The reference run that got the records of the first trial one at a time. */
  private baseline: (ReferenceRun & { readonly source: ReferenceSource }) | undefined = undefined
  /** A comparison that holds only what the baseline has shown, without the exceptions of any trial. */
  plain: ServiceComparison | undefined = undefined
  /** The serial runs of the latest trial, keyed by their input order. The two of a pair generate different values. */
  private readonly pairs = new Map<string, [TracedReference?, TracedReference?]>()
  private repeated: ReferenceRun | undefined = undefined
  private hasCrossedMinute = false
  private hasWarned = false
  /** Caches reference runs, because a confirmation often has the same records and order as the run before it. */
  private readonly kept = new Map<string, ReferenceRun>()

  constructor(workload: Workload) {
    this.workload = workload
  }

  /** Two reference runs with the same input, or none, for the report of the latest trial. */
  get traced(): readonly TracedReference[] {
    return [...this.pairs.values()].flatMap(([first, second]) => (first && second ? [first, second] : [])).slice(0, 2)
  }

  /** @returns the comparison as JSON without secrets, or undefined if the verdict needs only the trial itself */
  async compare(definition: ResolvedService, trial: RunObservation, source: ReferenceSource) {
    this.pairs.clear()
    if (this.hasWarned) return undefined
    const runs = this.runsFor(trial, source)
    let comparison = await compareRun(definition, trial, runs)
    if (isSuspect(comparison) && !this.hasCrossedMinute) {
      await this.crossMinute()
      comparison = await compareRun(definition, trial, runs)
    }
    const stall = trial.realTime?.stall
    // A reference run shows whether the refused input is acceptable. It lacks conditions, so they rule this out.
    if (comparison !== undefined && stall?.refusal !== undefined && trial.hasConditions !== true) {
      const reference = await runs.serial(sentOrder(trial), 'patient')
      const same = attemptsIn(definition, reference, comparison.baseline).find(({ id }) => id === stall.id)
      comparison = { ...comparison, acceptsRefusedStep: same?.isAccepted === true }
    }
    // Further reference runs would only repeat the warning.
    this.hasWarned = definition.severities.wrongState === 'warning' && (comparison?.state?.differences.length ?? 0) > 0
    this.plain ??= comparison && storable({ baseline: comparison.baseline, exceptions: {} })
    return comparison && storable(comparison)
  }

  private runsFor(trial: RunObservation, source: ReferenceSource): ReferenceRuns {
    const baseline = async () => (this.baseline ??= { ...(await this.withoutPauses(source, sentOrder(trial))), source })
    return {
      baseline: async () => (await baseline()).observation,
      repeatedBaseline: async () => {
        const first = await baseline()
        const input = serialInput(repeatedOrder(first.observation, 0, 0), { skipsGeneratedKeys: true })
        return (this.repeated ??= await runReference(this.workload, first.source, input)).observation
      },
      serial: async (order, pace, move) => {
        const how = pace === 'at-once' ? { stepUs: undefined, followsRows: false } : { move }
        if (order.length > 0 && pace !== 'as-trial') return (await this.withoutPauses(source, order, how)).observation
        // The reference run lasts as long as the trial, even without input, so that the same periodic jobs run.
        const from = order[0]?.at ?? 0
        const steps = order.map(step => ({ ...step, at: step.at - from }))
        const changes = { skipsGeneratedKeys: order.length > 0, endsAt: trial.endedAt - from }
        return (await this.once(source, steps, changes)).observation
      },
    }
  }

  private withoutPauses(
    source: ReferenceSource,
    order: readonly ReferenceStep[],
    changes: Partial<ReferenceInput> = {},
  ) {
    const steps = order.map(step => ({ ...step, at: 0 }))
    return this.once(source, steps, changes)
  }

  private async once(source: ReferenceSource, steps: readonly ReferenceStep[], changes: Partial<ReferenceInput>) {
    const { kept } = this
    // The key ignores times: runs with the same batches repeat an experiment, so their times are close enough.
    const order = steps.map(({ id, partition }) => [id, partition])
    const key = JSON.stringify([source.batches, order, { ...changes, endsAt: 0 }])
    if (!kept.has(key)) source.note?.(`reference run with ${count(steps.length, 'record')}, without faults`)
    const run = kept.get(key) ?? (await runReference(this.workload, source, serialInput(steps, changes)))
    if (!run.observation.isStuck) kept.set(key, run)
    const isSerial = steps.length > 0 && !('stepUs' in changes) && changes.move === undefined
    const pair = this.pairs.get(String(order)) ?? []
    if (isSerial && !run.observation.isStuck) pair[Number(changes.skipsGeneratedKeys === true)] = run.traced
    this.pairs.set(String(order), pair)
    if (kept.size > MAX_KEPT_RUNS) kept.delete(kept.keys().next().value!)
    return run
  }

  /**
   * Repeats the baseline across one more end of a minute, to reveal sinks that have a row for each wall-clock window. A
   * real clock cannot be set, so this wait is only spent when the comparison has found something suspicious.
   */
  private async crossMinute(): Promise<void> {
    const { observation, source, endedMinutes } = this.baseline!
    source.note?.('the state differs; a run across the end of a minute shows whether it depends on the clock')
    const lastsUs = msToUs(endedMinutes * MINUTE_MS + 2 * AROUND_MINUTE_MS)
    const steps = repeatedOrder(observation, 0, Math.ceil(lastsUs / Math.max(1, observation.intervals.length - 1)))
    const input = serialInput(steps, { skipsGeneratedKeys: true, beforeMinuteMs: AROUND_MINUTE_MS })
    this.repeated = await runReference(this.workload, source, input)
    this.hasCrossedMinute = true
  }
}

/** Masks the secrets in a comparison. Sink names stay, because the verdict looks them up. Calls are already masked. */
function storable({ baseline, state, ...rest }: ServiceComparison): ServiceComparison {
  const { problem, notes } = baseline
  const safe = { ...rest, baseline: { ...baseline, ...masked({ problem, notes }) }, state: masked(state) }
  return JSON.parse(JSON.stringify(safe)) as ServiceComparison
}
