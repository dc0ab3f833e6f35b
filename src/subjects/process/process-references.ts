/** Compares the runs of a sweep with reference runs. Each of those starts a process, so they are shared. */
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

/** The repeated baseline that crosses the end of a minute has this much time on each side of it. */
const AROUND_MINUTE_MS = 4_000
/** Shrinking tries many inputs, and each run keeps all its rows. */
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
  /** The serial run of the first trial. */
  private baseline: (ReferenceRun & { readonly source: ReferenceSource }) | undefined = undefined
  /** What the baseline has shown, without the exceptions of any trial. */
  plain: ServiceComparison | undefined = undefined
  /** By their order, the serial runs of the latest trial. The second of a pair has other generated values. */
  private readonly pairs = new Map<string, [TracedReference?, TracedReference?]>()
  private repeated: ReferenceRun | undefined = undefined
  private hasCrossedMinute = false
  private hasWarned = false
  /** A confirmation often has the records and the order of the run before it. */
  private readonly kept = new Map<string, ReferenceRun>()

  constructor(workload: Workload) {
    this.workload = workload
  }

  /** For the report of the latest trial: two reference runs with the same input, or none. */
  get traced(): readonly TracedReference[] {
    return [...this.pairs.values()].flatMap(([first, second]) => (first && second ? [first, second] : [])).slice(0, 2)
  }

  /** @returns JSON without secrets. Undefined: the verdict needs only the trial itself */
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
    // A condition may last beyond the faults, and the reference run would lack it.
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
        // The idle service also runs as long as the trial, so that the same jobs have their turn.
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
    // Runs with the same batches repeat an experiment, so their times are close enough.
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
   * Repeats the baseline across one more end of a minute, which shows the sinks that have a row for each window of the
   * wall clock. A real clock cannot be set, so this wait is only spent on a suspicion.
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

/** The names of sinks in the baseline stay, because the verdict looks them up. Calls are masked already. */
function storable({ baseline, state, ...rest }: ServiceComparison): ServiceComparison {
  const { problem, notes } = baseline
  const safe = { ...rest, baseline: { ...baseline, ...masked({ problem, notes }) }, state: masked(state) }
  return JSON.parse(JSON.stringify(safe)) as ServiceComparison
}
