/**
 * Measures the effect of some steps (input records and requests) of a run without faults. A control run leaves them
 * out, but sends the others at the same times and lasts as long, so that timers and relays fire equally often.
 */
import { isSameSink } from '../../../base/sink-name.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { repeatedOrder } from '../../baseline/commit-order.ts'
import type { ReferenceRuns } from '../../baseline/reference-runs.ts'
import { whyUncompared } from '../../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { ObservedStep, RunObservation } from '../../observation/observation.ts'
import { resultChanges } from '../../observation/steps-without-effect.ts'
import { isStored } from '../../side-effects.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun } from '../trial-references.ts'

type Steps = readonly ObservedStep[]

/** The same write may come this much later in a control run. */
const JITTER_US = msToUs(100)

export interface Effect {
  /** How the final states with and without the steps compare. */
  readonly state: 'same' | 'different' | 'unknown'
  /** How many more changes there are with the steps. This shows values that are overwritten or not compared. */
  readonly extraWrites: number
  /** The same up to the end of the last step. This counts the writes of handlers, and fewer of those of timers. */
  readonly extraPromptWrites: number
  /** A value that is not compared differs, such as a rate. That may be an effect, or chance. */
  readonly hasOtherValues?: boolean
}

/** Lists the numbers and ignored values in the rows that belong to no step, apart from times and generated keys. */
function valuesIn(run: RunObservation, sink: string, comparer: SinkComparer): string {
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
  private readonly whole: RunObservation
  private readonly runs: ReferenceRuns
  private readonly sinks: Sinks
  private readonly written: readonly string[] | undefined

  /**
   * @param whole the baseline, or a `patient` reference run
   * @param written the sinks to look at; by default, all results
   */
  constructor(whole: RunObservation, runs: ReferenceRuns, sinks: Sinks, written: readonly string[] | undefined) {
    this.whole = whole
    this.runs = runs
    this.sinks = sinks
    this.written = written && [...new Set(written)]
  }

  async without(steps: Steps, length: 'same' | 'short' = 'same'): Promise<RunObservation> {
    const { whole, runs } = this
    if (steps.length === 0) return whole
    const others = repeatedOrder(whole, 0, 0).filter(({ id }) => !steps.some(step => step.id === id))
    if (length === 'short') return runs.control(whole, others, 0)
    const times = new Map(whole.intervals.map(({ id, from }) => [id, from]))
    const timed = others.map(step => ({ ...step, at: times.get(step.id)! }))
    return runs.control(whole, timed, whole.endedAt)
  }

  /** @param absent the steps that both runs lack */
  async effectOf(steps: Steps, absent: Steps = []): Promise<Effect> {
    const leftOut = [...absent, ...steps]
    const [run, control] = [await this.without(absent), await this.without(leftOut)]
    if (isFailedRun(run) || isFailedRun(control)) return { state: 'unknown', extraWrites: 0, extraPromptWrites: 0 }
    const found = await this.compare(run, control, leftOut)
    const { intervals, endedAt } = this.whole
    const endOfInput = (): Micros => intervals.at(-1)?.until ?? 0
    // If both runs have sent the same, a late record is from a relay, and not one more heartbeat.
    const endOfControl = (sink: string) => (found.state === 'same' && !isStored(sink) ? Infinity : endedAt + JITTER_US)
    return {
      ...found,
      extraWrites: this.countChanges(run, () => endedAt) - this.countChanges(control, endOfControl),
      extraPromptWrites: this.countChanges(run, endOfInput) - this.countChanges(control, endOfInput),
    }
  }

  private async compare(
    run: RunObservation,
    control: RunObservation,
    leftOut: Steps,
  ): Promise<Pick<Effect, 'state' | 'hasOtherValues'>> {
    const { sinks, runs } = this
    const ofControl = this.changedSinks(control)
    if (this.changedSinks(run).some(sink => !this.isAmong(ofControl, sink))) return { state: 'different' }
    const baseline = await runs.baseline()
    const comparer = new SinkComparer(sinks, run, baseline)
    comparer.learn(baseline, await runs.repeatedBaseline())
    const compared = [...comparer.sinksIn([run, control]), ...run.undeclared].filter(
      sink => sinks.of(sink).role === 'result' && this.isAmong(this.written, sink),
    )
    const differs = (): boolean => compared.some(sink => comparer.differences(sink, run, control).length > 0)
    // No two runs end at the same instant. A shorter control run shows which values depend on that.
    const short = differs() ? await this.without(leftOut, 'short') : undefined
    if (short !== undefined && !isFailedRun(short)) comparer.learn(short, control)
    if (differs()) return { state: 'different' }
    return {
      state: compared.every(sink => comparer.modelOf(sink).method === 'rows') ? 'same' : 'unknown',
      hasOtherValues: compared.some(sink => valuesIn(run, sink, comparer) !== valuesIn(control, sink, comparer)),
    }
  }

  /** Counts from the first step of the whole run, on its clock. A real process may have started earlier or later. */
  private countChanges(run: RunObservation, endOf: (sink: string) => Micros): number {
    const { intervals } = this.whole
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
    return resultChanges(run, this.sinks).filter(({ sink }) => this.isAmong(this.written, sink))
  }

  private isAmong(names: readonly string[] | undefined, sink: string): boolean {
    return names?.some(one => isSameSink(this.sinks.endpointOf(one), this.sinks.endpointOf(sink))) ?? true
  }
}
