/**
 * Chooses the few experiments (faults at injection points) that test real processes with an input variant, which is a
 * changed form of the input, such as records that share a key.
 */
import type { InjectionPoint } from '../../../../config/injection-point.ts'
import type { Experiment } from '../../../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../../plan/sweep/fault-catalogue.ts'
import { planSweep, recordPointsFor } from '../../../../plan/sweep/plan-sweep.ts'

const PAUSES = 2
const KILLS = 3
export const MAX_EXPERIMENTS = PAUSES + KILLS

/**
 * Chooses pauses and kills. A pause before a write lets another instance change what the paused instance has read, and
 * moves partitions between the instances. A kill causes the records of an entity to be delivered again.
 * @param basePoints the injection points of the definition's input, at which the sweep has its own experiments
 */
export function variantExperiments(
  points: readonly InjectionPoint[],
  basePoints: readonly InjectionPoint[],
  faults: readonly ExperimentFault[],
): readonly Experiment[] {
  const isNew = ({ name }: InjectionPoint): boolean => !basePoints.some(other => other.name === name)
  const followsRead = (point: InjectionPoint): boolean =>
    points.slice(0, points.indexOf(point)).some(({ kind }) => kind === 'read')
  // Uncertain points come first: a write to a shared row usually lacks the record's id, which makes it uncertain.
  const rank = (point: InjectionPoint): number => 2 * Number(point.isUncertain === true) + Number(followsRead(point))
  const writesFor = (fault: ExperimentFault): InjectionPoint[] =>
    faults.includes(fault)
      ? recordPointsFor(fault, points).filter(({ kind, name }) => kind === 'write' && !name.includes(' #'))
      : []
  const experimentsAt = (fault: ExperimentFault, some: readonly InjectionPoint[]): Experiment[] =>
    some.map(({ name }) => [{ fault, point: name }])
  const pausePoints = writesFor('pause').sort((a, b) => rank(b) - rank(a))
  const writes = writesFor('kill').filter(({ inTransaction }) => inTransaction === undefined)
  const killPoints = new Set([...writes.filter(isNew).slice(0, KILLS - 1), ...writes.slice(-1)])
  const experiments = [
    ...experimentsAt('pause', pausePoints.slice(0, PAUSES)),
    ...experimentsAt('kill', [...killPoints]),
  ]
  // If the chosen faults include no pause or kill at a write, the first experiments of a usual sweep are taken.
  return experiments.length > 0 ? experiments : planSweep(points, { faults, seed: '' }).firstTier.slice(0, PAUSES)
}
