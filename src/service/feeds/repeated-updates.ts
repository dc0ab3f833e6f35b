/**
 * Finds updates of seeded rows that took effect twice. Setting a value again changes nothing, so that is no duplicate.
 * Adding to a number or a list is one if the row has moved by a multiple of what it moves without faults.
 */
import type { ControlRuns, FinishedRun } from '../../../workloads/contract.ts'
import { TRACES } from '../traces.ts'
import { type Increment, INCREMENTS } from './seeded-rows.ts'

const BASELINE_RECORDS = 60
/** For fractions that binary numbers cannot hold. */
const TOLERANCE = 1e-6

export class RepeatedUpdates {
  private baseline: readonly Increment[] | undefined = undefined

  /** Adds the repetitions to the side effects of the trial. */
  async compare({ outside }: FinishedRun, runs: ControlRuns): Promise<void> {
    const traces = TRACES.of(outside)
    const increments = INCREMENTS.in(outside).filter(({ trace }) => traces.includes(trace))
    if (increments.length === 0) return
    const baseline = (this.baseline ??= INCREMENTS.in((await runs.baseline(BASELINE_RECORDS)).outside))
    // If all records move a counter alike, the trial needs no run of its own.
    const isUsual = ({ counter, by }: Increment): boolean => {
      const usual = baseline.filter(one => one.counter === counter)
      return usual.length > 0 && usual.every(one => Math.abs(by / one.by - 1) < TOLERANCE)
    }
    if (increments.every(isUsual)) return
    const calm = INCREMENTS.in((await runs.withoutFaults()).outside)
    for (const [trace, times] of repetitions(increments, calm))
      for (let time = 2; time <= times; time++) traces.push({ ...trace, name: `${trace.name} (update ${time})` })
  }
}

/** How often each change was made. A column with an offset or a duration has no whole multiples for all records. */
export function repetitions(increments: readonly Increment[], calm: readonly Increment[]) {
  const factors = increments.flatMap(one => {
    const once = calm.find(({ id, counter }) => id === one.id && counter === one.counter)
    return once === undefined ? [] : [{ ...one, factor: one.by / once.by }]
  })
  const isWhole = (factor: number): boolean => factor > 0.5 && Math.abs(factor - Math.round(factor)) < TOLERANCE
  const others = new Set(factors.filter(({ factor }) => !isWhole(factor)).map(({ counter }) => counter))
  const repeated = factors.filter(({ counter, factor }) => !others.has(counter) && factor > 1.5)
  return new Map(repeated.map(({ trace, factor }) => [trace, Math.min(Math.round(factor), 100)]))
}
