/**
 * Measures the effect of some steps (input records and requests) of a run without faults. A control run leaves them
 * out, but sends the others at the same times and lasts as long, so that timers and relays fire equally often.
 */
import { isSameSink } from '../../../base/names/sink-name.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { repeatedOrder } from '../baseline/commit-order.ts'
import type { ReferenceRuns } from '../baseline/reference-runs.ts'
import { whyUncompared } from '../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { resultChanges } from '../observation/steps-without-effect.ts'
import { isStored } from '../../side-effects.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun } from '../trial-references.ts'

type Steps = readonly ObservedStep[]

/** The same write may come this much later in a control run. */
const JITTER_US = msToUs(100)

/** Says how a run with some steps differs from the control run without them. */
export interface StepsEffect {
  /** How the final states with and without the steps compare. */
  readonly state: 'same' | 'different' | 'unknown'
  /** How many more changes there are with the steps. This shows values that are overwritten or not compared. */
  readonly extraWrites: number
  /** A value that is not compared differs, such as a rate. That may be an effect of the steps, or randomness. */
  readonly hasOtherValues?: boolean
}

export const hasNoEffect = ({ state, extraWrites, hasOtherValues }: StepsEffect): boolean =>
  state === 'same' && extraWrites <= 0 && !hasOtherValues

/** A timer may fire once more in one of two runs, so extra writes only count if most of the steps can have made one. */
export const provesEffect = ({ state, extraWrites }: StepsEffect, steps: Steps): boolean =>
  state === 'different' || extraWrites > Math.max(1, steps.length / 2)

/** Lists the numbers and ignored values in the rows that belong to no step, apart from times and generated keys. */
function uncheckedValuesIn(run: RunObservation, sink: string, comparer: SinkComparer): string {
  const model = comparer.modelOf(sink)
  return comparer
    .rowsOf(run, sink)
    .flatMap(({ ids, cells }) => (ids.length === 0 ? [...cells] : []))
    .filter(([column, value]) => Number(value) || whyUncompared(model, column) === 'ignored')
    .filter(([column]) => !model.times?.includes(column) && whyUncompared(model, column) !== 'generated')
    .map(String)
    .sort()
    .join()
}

export class ControlRuns {
  private readonly fullRun: RunObservation
  private readonly runs: ReferenceRuns
  private readonly sinks: Sinks
  private readonly watchedSinks: readonly string[] | undefined

  /**
   * @param fullRun the baseline, or a `patient` reference run
   * @param watchedSinks the sinks to compare; if it is undefined, all results are compared
   */
  constructor(fullRun: RunObservation, runs: ReferenceRuns, sinks: Sinks, watchedSinks?: readonly string[]) {
    this.fullRun = fullRun
    this.runs = runs
    this.sinks = sinks
    this.watchedSinks = watchedSinks && [...new Set(watchedSinks)]
  }

  /** Makes the control run without these steps. A `short` one sends the other steps without pauses, and then ends. */
  private async without(steps: Steps, length: 'same' | 'short' = 'same'): Promise<RunObservation> {
    const { fullRun, runs } = this
    if (steps.length === 0) return fullRun
    const others = repeatedOrder(fullRun, 0, 0).filter(({ id }) => !steps.some(step => step.id === id))
    if (length === 'short') return runs.control(fullRun, others, 0)
    const times = new Map(fullRun.intervals.map(({ id, from }) => [id, from]))
    const timed = others.map(step => ({ ...step, at: times.get(step.id)! }))
    return runs.control(fullRun, timed, fullRun.endedAt)
  }

  /** Measures the effect of `steps`. If `absent` is given, both runs also lack those steps. */
  async effectOf(steps: Steps, absent: Steps = []): Promise<StepsEffect> {
    const leftOut = [...absent, ...steps]
    const run = await this.without(absent)
    const control = await this.without(leftOut)
    if (isFailedRun(run) || isFailedRun(control)) return { state: 'unknown', extraWrites: 0 }
    const found = await this.compare(run, control, leftOut)
    const { endedAt } = this.fullRun
    // If both runs have sent the same, a late record is from a relay, and not one more heartbeat.
    const endOfControl = (sink: string) => (found.state === 'same' && !isStored(sink) ? Infinity : endedAt + JITTER_US)
    return {
      ...found,
      extraWrites: this.countChanges(run, () => endedAt) - this.countChanges(control, endOfControl),
    }
  }

  private async compare(
    run: RunObservation,
    control: RunObservation,
    leftOut: Steps,
  ): Promise<Pick<StepsEffect, 'state' | 'hasOtherValues'>> {
    const { sinks, runs } = this
    const ofControl = this.changedSinks(control)
    if (this.changedSinks(run).some(sink => !this.isAmong(ofControl, sink))) return { state: 'different' }
    const baseline = await runs.baseline()
    const comparer = new SinkComparer(sinks, run, baseline)
    comparer.learn(baseline, await runs.repeatedBaseline())
    const compared = [...comparer.sinksIn([run, control]), ...run.undeclared].filter(
      sink => sinks.of(sink).role === 'result' && this.isAmong(this.watchedSinks, sink),
    )
    const differs = (): boolean => compared.some(sink => comparer.differences(sink, run, control).length > 0)
    // No two runs end at the same instant. A shorter control run shows which values depend on that.
    const short = differs() ? await this.without(leftOut, 'short') : undefined
    if (short !== undefined && !isFailedRun(short)) comparer.learn(short, control)
    if (differs()) return { state: 'different' }
    return {
      state: compared.every(sink => comparer.modelOf(sink).method === 'rows') ? 'same' : 'unknown',
      hasOtherValues: compared.some(
        sink => uncheckedValuesIn(run, sink, comparer) !== uncheckedValuesIn(control, sink, comparer),
      ),
    }
  }

  /**
   * Counts the changes from the first step of the full run until `endOf`. A real process may have started earlier or
   * later, so the times are shifted to the clock of the full run.
   */
  private countChanges(run: RunObservation, endOf: (sink: string) => Micros): number {
    const { intervals } = this.fullRun
    const [first] = run.intervals
    const shift = first === undefined ? 0 : first.from - intervals.find(({ id }) => id === first.id)!.from
    return this.changesIn(run)
      .filter(({ sink, time }) => time - shift >= (intervals[0]?.from ?? 0) && time - shift <= endOf(sink))
      .reduce((sum, { recordCount = 1 }) => sum + recordCount, 0)
  }

  private changedSinks(run: RunObservation): readonly string[] {
    return [...new Set(this.changesIn(run).map(({ sink }) => sink))]
  }

  private changesIn(run: RunObservation) {
    return resultChanges(run, this.sinks).filter(({ sink }) => this.isAmong(this.watchedSinks, sink))
  }

  private isAmong(names: readonly string[] | undefined, sink: string): boolean {
    return names?.some(one => isSameSink(this.sinks.endpointOf(one), this.sinks.endpointOf(sink))) ?? true
  }
}
