/** Selects the experiments of a sweep at one request of a service. A regression test names that request. */
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { Experiment } from './experiment.ts'
import type { ExperimentFault } from './fault-catalogue.ts'
import { planSweep } from './plan-sweep.ts'

/** The request of an injection point, without its side and its feed, so that it outlasts a change of the feeds. */
export const requestOf = (point: string): string => point.replace(/^(?:before|after) | for \S+$/g, '')

/** @param request such as `postgres INSERT awards`, or `postgres INSERT awards for purchases` for only one feed */
export function experimentsAt(
  request: string,
  points: readonly InjectionPoint[],
  faults: readonly ExperimentFault[],
): readonly Experiment[] {
  const isAt = (point: string): boolean =>
    requestOf(point) === request || point === `before ${request}` || point === `after ${request}`
  // The seed chooses only pairs of faults.
  return planSweep(points, { faults, seed: '' }).singles.filter(([aimed]) => isAt(aimed!.point))
}
