/** Selects the experiments of a sweep at one request of a service. A regression test names that request. */
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { Experiment } from './experiment.ts'
import type { ExperimentFault } from './fault-catalogue.ts'
import { planSweep } from './plan-sweep.ts'

/** Strips `before`, `after` and the input topic from an injection point, so the name survives a change of topics. */
export const requestOf = (point: string): string => point.replace(/^(?:before|after) | for \S+$/g, '')

/** @param request such as `postgres INSERT awards`, or `postgres INSERT awards for purchases` for only one feed */
export function experimentsAt(
  request: string,
  points: readonly InjectionPoint[],
  faults: readonly ExperimentFault[],
): readonly Experiment[] {
  const isAt = (point: string): boolean =>
    requestOf(point) === request || point === `before ${request}` || point === `after ${request}`
  // The seed only affects pairs of faults, which are not used here.
  return planSweep(points, { faults, seed: '' }).singles.filter(([aimed]) => isAt(aimed!.point))
}
