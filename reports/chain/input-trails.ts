/** Follows the records and HTTP requests that the trial has sent to a service. */
import type { ServiceRun } from '../story/service/service-run.ts'
import { idsIn } from '../story/observed-events.ts'
import { type ServiceAttempt, attemptLog } from '../story/service/attempt-log.ts'
import { effectsOf, type UserRequest } from './effects.ts'
import { type Origin, type Trail, trailsOf } from './trails.ts'

export const idsFound = ({ result = '' }: ServiceAttempt): readonly string[] => idsIn(result)

/** Returns a trail for each of these ids that a process has received or used. */
export function inputTrails(ids: readonly string[], run: ServiceRun): readonly Trail[] {
  const { deliveries, attempts } = attemptLog(run)
  const origins = ids.flatMap((id): Origin[] => {
    const own = deliveries.filter(({ input }) => input.id === id)
    const owns = ({ attempt }: UserRequest): boolean => {
      if (attempt === undefined) return false
      const isDuring = attempt.deliveries.some(one => own.includes(one))
      // A later record may name this one, as a payment names its order.
      if (attempt.ids.length > 0) return attempt.ids.includes(id) && (isDuring || attempt.deliveries.length === 0)
      if (idsFound(attempt).length > 0) return attempt.isWrite && idsFound(attempt).includes(id)
      if (attempt.attributedBy === 'time-or-timer') return false
      // If records overlap, a request without an id may be for any of them. It matters only if it went wrong.
      return isDuring && (attempt.deliveries.length === 1 || attempt.isInterrupted)
    }
    const since = (own[0]?.start ?? attempts.find(one => one.ids.includes(id)))?.index
    const name = own[0]?.input.name ?? `record ${id}`
    return since === undefined ? [] : [{ name, values: [id], since, deliveries: own, owns }]
  })
  return trailsOf(origins, effectsOf(run))
}
