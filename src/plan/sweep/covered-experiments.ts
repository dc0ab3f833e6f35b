/** Finds the experiments of a sweep that another one covers. Only a campaign that is longer than usual runs them. */
import type { InjectionPoint, InputAims } from '../../config/injection-point.ts'
import type { AimedFault, Experiment } from './experiment.ts'

const isBefore = ({ name }: InjectionPoint): boolean => name.startsWith('before')

/**
 * @param experiments all single faults of the sweep
 * @param points in the order in which the baseline has reached them
 */
export function coveredAmong(
  experiments: readonly Experiment[],
  points: readonly InjectionPoint[],
  aims: Pick<InputAims, 'isPossible'> | undefined,
): readonly Experiment[] {
  const all = experiments.flat()
  const hasFaultAtCommit = ({ fault, point }: AimedFault): boolean => {
    const later = points.slice(points.findIndex(({ name }) => name === point))
    const commit = later.find(one => one.endsTransaction && isBefore(one) && one.protocol === later[0]!.protocol)
    return all.some(other => other.fault === fault && other.point === commit?.name)
  }
  return experiments.filter(([aimed]) =>
    // If no record of its sample can be aimed at, an experiment only repeats the one that names no sample.
    aimed!.sample === undefined
      ? onlyRollsBack(aimed!, points) && hasFaultAtCommit(aimed!)
      : aims?.isPossible(aimed!) === false,
  )
}

/** Whether the fault does no more to a database transaction than it does right before the COMMIT. */
function onlyRollsBack({ fault, point, until }: AimedFault, points: readonly InjectionPoint[]): boolean {
  const at = points.findIndex(({ name }) => name === point)
  const own = points[at]!
  if (own.inTransaction === undefined || until !== undefined) return false
  const isFirstWrite = own.inTransaction === 'first-write'
  switch (fault) {
    case 'kill':
      return true
    case 'deploy':
      // The shutdown has the most time to overtake the handler if it begins at the first write.
      return !isFirstWrite
    case 'cut':
      // A service may repeat a failed write on another connection, and so outside its transaction.
      return own.kind !== 'write' || !isBefore(own)
    case 'pause':
      // Between a read and a write, another instance may change what was read.
      return !isFirstWrite && (own.kind !== 'write' || points.slice(0, at).findLast(isBefore)?.kind !== 'read')
    default:
      return false
  }
}
