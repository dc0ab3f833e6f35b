/**
 * Compares the state after a run of real processes (the trial) with the state after reference runs, which get the same
 * input without faults. A serial reference run gets the records one at a time, and the first such run is called the
 * baseline here. Each reference run starts a process, so its result is cached for the whole sweep.
 */
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { msToUs } from '../../base/time.ts'
import { count } from '../../base/text/words.ts'
import { commitOrder, repeatedOrder } from '../../service/verdict/baseline/commit-order.ts'
import type { ReferenceRuns, ReferenceStep } from '../../service/verdict/baseline/reference-runs.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import type { RunObservation } from '../../service/verdict/observation/observation.ts'
import { compareRun } from '../../service/verdict/compare-run.ts'
import type { ServiceComparison } from '../../service/verdict/comparison.ts'
import {
  MINUTE_MS,
  type ReferenceInput,
  type ReferenceRun,
  type ReferenceSource,
  runReference,
} from './run-reference.ts'
import { commitsRarely } from './experiments/record-waits.ts'
import { ReferenceCache } from './reference-cache.ts'
import { seedsOf } from '../../service/definition/feeds/seeds.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import { isFailedRun } from '../../service/verdict/trial-references.ts'
import { commandOf } from '../../service/hosting/workload/command-workload.ts'
import { scaledTimeout } from './wait-limits.ts'
import type { TracedReference } from '../running-trial.ts'
import { rejectsLarge } from '../../service/verdict/exemptions/large-records.ts'
import { attemptsIn } from '../../service/verdict/progress/recovery.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'

/** When the baseline is repeated across the end of a minute, it gets this much time on each side of that instant. */
const AROUND_MINUTE_MS = 4_000

/** Returns the input for a reference run that gets these steps one at a time. */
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

/** Returns a serial input with all records that the trial has planned. */
const plannedInput = ({ batches }: ReferenceSource): ReferenceInput =>
  serialInput(
    batches
      .flatMap(({ records, trailers }) => [...records, ...trailers])
      .map(({ id }) => ({ id: FIRST_ID + id, partition: undefined, at: 0 })),
  )

/** Whether the comparison of the state has found a difference, or was unable to decide. */
function isSuspect(comparison: ServiceComparison | undefined): boolean {
  const { differences = [], unknown } = comparison?.state ?? {}
  return differences.length > 0 || (unknown !== undefined && unknown.code !== 'after-finding')
}

/** Lists the steps that the trial has sent, in the order in which their writes were committed. */
const sentOrder = ({ steps, writes }: RunObservation): readonly ReferenceStep[] =>
  commitOrder(
    steps.filter(({ record, request }) => (record ?? request) !== undefined),
    writes,
  )

/** Makes a reference run in another thread. `run` gives undefined if that has failed. */
export interface ReferenceRunner {
  run(source: ReferenceSource, input: ReferenceInput): Promise<ReferenceRun | undefined>
  stop(): Promise<void>
}

type BaselineRun = ReferenceRun & { readonly source: ReferenceSource }

/**
 * Returns the input that repeats the baseline so slowly that it crosses one more minute boundary than the baseline did.
 * That reveals sinks with a row for each wall-clock window, such as a total per minute.
 */
function inputAcrossMinute({ observation, endedMinutes, source }: BaselineRun): ReferenceInput {
  // A whole minute also holds a rare commit, which shows that a cache sends only the latest value of each key.
  const needsWholeMinute = commitsRarely(source.baseline)
  const durationUs = msToUs(
    endedMinutes * MINUTE_MS + AROUND_MINUTE_MS + (needsWholeMinute ? MINUTE_MS : AROUND_MINUTE_MS),
  )
  const steps = repeatedOrder(observation, 0, Math.ceil(durationUs / Math.max(1, observation.intervals.length - 1)))
  return serialInput(steps, {
    skipsGeneratedKeys: true,
    ...(!needsWholeMinute && { beforeMinuteMs: AROUND_MINUTE_MS }),
  })
}

/** Returns the input for a second baseline, which shows the values that differ from run to run, such as UUIDs. */
const repetitionInputOf = (baseline: BaselineRun): ReferenceInput =>
  commitsRarely(baseline.source.baseline)
    ? inputAcrossMinute(baseline)
    : serialInput(repeatedOrder(baseline.observation, 0, 0), { skipsGeneratedKeys: true })

const withoutPauses = (order: readonly ReferenceStep[], changes?: Partial<ReferenceInput>): ReferenceInput =>
  serialInput(
    order.map(step => ({ ...step, at: 0 })),
    changes,
  )

/** This input has the pauses and the duration of the trial, so that the same periodic jobs run. */
function withTimingOfTrial(order: readonly ReferenceStep[], trial: RunObservation): ReferenceInput {
  const from = order[0]?.at ?? 0
  const steps = order.map(step => ({ ...step, at: step.at - from }))
  return serialInput(steps, { skipsGeneratedKeys: order.length > 0, endsAt: trial.endedAt - from })
}

export class ProcessReferences {
  private readonly workload: CommandWorkload
  /** The reference run that got the records of the first trial one at a time. */
  private baseline: BaselineRun | undefined = undefined
  /** A comparison that holds only what the baseline has shown, without the exceptions of any trial. */
  baselineComparison: ServiceComparison | undefined = undefined
  /**
   * The serial runs of the latest trial, keyed by their input order. A pair consists of two runs with the same order,
   * in which the databases generate different keys.
   */
  private readonly pairs = new Map<string, (TracedReference | undefined)[]>()
  /** The repetition of the baseline. It is a promise while a worker thread makes it. */
  private repeatedBaseline: ReferenceRun | Promise<ReferenceRun | undefined> | undefined = undefined
  private parallel: ReferenceRunner | undefined = undefined
  private hasCrossedMinute = false
  private readonly cache: ReferenceCache
  private readonly makeRun: typeof runReference

  /** @param makeRun makes a reference run in this thread */
  constructor(workload: CommandWorkload, makeRun = runReference) {
    this.workload = workload
    this.makeRun = makeRun
    this.cache = new ReferenceCache(seedsOf(commandOf(workload).definition, []) !== undefined)
  }

  /**
   * Starts the baseline and its repetition in a worker thread, in parallel with the first trial. They get all records
   * that the trial has planned, so they do not depend on its outcome.
   */
  begin(source: ReferenceSource, parallel: ReferenceRunner): void {
    if ((this.baseline ?? this.parallel) !== undefined) return
    this.parallel = parallel
    void parallel.run(source, plannedInput(source)).then(run => {
      if (run === undefined || isFailedRun(run.observation) || this.parallel === undefined) return
      this.baseline = { ...run, source }
      this.repeatedBaseline = parallel.run(source, repetitionInputOf(this.baseline))
    })
  }

  get baselineObservation(): RunObservation | undefined {
    return this.baseline?.observation
  }

  /** Makes a reference run with all records of these batches. */
  async runWithAllInput(source: ReferenceSource): Promise<RunObservation> {
    return (await this.run(source, plannedInput(source))).observation
  }

  /** Two reference runs with the same input, or none, for the report of the latest trial. */
  get traced(): readonly TracedReference[] {
    return [...this.pairs.values()].flatMap(([first, second]) => (first && second ? [first, second] : [])).slice(0, 2)
  }

  /** @returns the comparison as JSON without secrets, or undefined if the verdict needs only the trial itself */
  async compare(definition: ResolvedService, trial: RunObservation, source: ReferenceSource) {
    this.pairs.clear()
    const runs = this.runsFor(trial, source)
    let comparison = await compareRun(definition, trial, runs)
    if (isSuspect(comparison) && !this.hasCrossedMinute && !commitsRarely(this.baseline!.source.baseline)) {
      await this.crossMinute()
      comparison = await compareRun(definition, trial, runs)
    }
    const stall = trial.realTime?.stall
    // A reference run shows whether the service accepts the refused input without faults. That proves nothing if the
    // trial has conditions, because the reference run has none.
    if (comparison !== undefined && stall?.refusal !== undefined && trial.hasConditions !== true) {
      const reference = await runs.serial(sentOrder(trial), 'patient')
      const same = attemptsIn(definition, reference, comparison.baseline).find(({ id }) => id === stall.id)
      comparison = { ...comparison, acceptsRefusedStep: same?.isAccepted === true }
    }
    const { varied } = commandOf(this.workload)
    if (comparison && varied) comparison = await varied.reviewed(trial, comparison, runs)
    this.baselineComparison ??= comparison && maskedAsJson({ baseline: comparison.baseline, exceptions: {} })
    return comparison && maskedAsJson(comparison)
  }

  /** Whether the service rejects the trial's large records even without faults. */
  rejectsLarge(trial: RunObservation, source: ReferenceSource): Promise<boolean> {
    return rejectsLarge(trial, this.runsFor(trial, source))
  }

  /** Returns the kinds of reference run that the comparison may ask for. */
  private runsFor(trial: RunObservation, source: ReferenceSource): ReferenceRuns {
    const baseline = async () => (this.baseline ??= await this.runBaseline(trial, source))
    const observe = async (input: ReferenceInput) => (await this.runCached(source, input)).observation
    return {
      baseline: async () => (await baseline()).observation,
      repeatedBaseline: async () => {
        const first = await baseline()
        this.repeatedBaseline =
          (await this.repeatedBaseline) ?? (await this.run(first.source, repetitionInputOf(first)))
        return this.repeatedBaseline.observation
      },
      serial: (order, pace, move) => {
        const changes = pace === 'at-once' ? { stepUs: undefined, followsRows: false } : { move }
        return observe(
          order.length > 0 && pace !== 'as-trial' ? withoutPauses(order, changes) : withTimingOfTrial(order, trial),
        )
      },
      control: async (whole, order, endsAt) => {
        const first = await baseline()
        const from = endsAt === 0 ? 0 : (whole.intervals[0]?.from ?? 0)
        const steps = order.map(step => ({ ...step, at: step.at - from }))
        const input = serialInput(steps, { endsAt: endsAt - from })
        return (await this.runCached(whole === first.observation ? first.source : source, input)).observation
      },
      idle: endsAt => observe(serialInput([], { endsAt })),
      timedOrder: order =>
        this.cache
          .knownOrder(source.batches, withTimingOfTrial(order, trial))
          ?.map(step => ({ ...step, at: step.at + order[0]!.at })),
    }
  }

  /**
   * Makes the baseline in this thread. That is faster than waiting for the worker thread, whose run has more records.
   */
  private async runBaseline(trial: RunObservation, source: ReferenceSource): Promise<BaselineRun> {
    void this.parallel?.stop()
    this.parallel = undefined
    return { ...(await this.runCached(source, withoutPauses(sentOrder(trial)))), source }
  }

  /** Returns the cached run for this input, or makes and caches one. */
  private async runCached(source: ReferenceSource, input: ReferenceInput): Promise<ReferenceRun> {
    const cached = this.cache.get(source.batches, input)
    const run = cached ?? (await this.run(source, input))
    if (run.observation.isStuck) return run
    if (cached === undefined) this.cache.add(source.batches, input, run)
    const { steps, stepUs, move, skipsGeneratedKeys } = input
    const order = String(steps.map(({ id, partition, gap }) => [id, partition, gap]))
    const pair = this.pairs.get(order) ?? []
    if (steps.length > 0 && stepUs !== undefined && move === undefined) pair[Number(skipsGeneratedKeys)] = run.traced
    this.pairs.set(order, pair)
    return run
  }

  private run(source: ReferenceSource, input: ReferenceInput): Promise<ReferenceRun> {
    source.note?.(`running ${count(input.steps.length, 'record')} without faults, to compare the results`)
    return this.makeRun(this.workload, source, input)
  }

  /**
   * Repeats the baseline across a minute boundary. A real clock cannot be set, so this takes up to a minute, and is
   * only done when the comparison has found something suspicious.
   */
  private async crossMinute(): Promise<void> {
    const { source } = this.baseline!
    const input = inputAcrossMinute(this.baseline!)
    source.note?.('the state differs; a run across the end of a minute shows whether it depends on the clock')
    this.repeatedBaseline =
      (await this.parallel?.run(source, input)) ?? (await this.makeRun(this.workload, source, input))
    this.hasCrossedMinute = true
  }
}

/** Masks the secrets in a comparison. Sink names stay, because the verdict looks them up. Calls are already masked. */
function maskedAsJson({
  baseline,
  state,
  variantRejection,
  unnamedRefusal,
  ...rest
}: ServiceComparison): ServiceComparison {
  const { problem, lastError, notes } = baseline
  const withoutSecrets = {
    ...rest,
    baseline: { ...baseline, ...maskedSentences({ problem, lastError, notes }) },
    ...maskedSentences({ unnamedRefusal }),
    ...masked({ state, variantRejection }),
  }
  return JSON.parse(JSON.stringify(withoutSecrets)) as ServiceComparison
}
