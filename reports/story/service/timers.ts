/** Finds the statements, sends and HTTP calls that a service makes by a timer, and not for an input. */
import { groupBy } from '../../../src/base/group-by.ts'
import type { TimerEvidence } from '../../../src/history/write-origin.ts'
import { processOf } from '../observed-events.ts'
import type { ServiceAttempt } from './attempt-log.ts'
import type { InputDelivery } from './deliveries.ts'

/** Two executions without an input between them are those of a timer if they are at least this far apart. */
export const TIMER_US = 50_000

/** A serial run also attributes a write after a commit to its input, which the run that it is compared with cannot. */
const isOutsideDeliveries = ({ deliveries, attributedBy, index }: ServiceAttempt): boolean =>
  attributedBy === 'id' ? deliveries.length === 0 : deliveries.every(({ endIndex }) => endIndex <= index)

/** Unlike a handler, a relay or a timer also runs for no input. One run may show that for the attempts of another. */
export const signaturesOfTimers = (attempts: readonly ServiceAttempt[]): ReadonlySet<string> =>
  new Set(attempts.filter(isOutsideDeliveries).map(({ signature }) => signature))

type IdleAttempt = Omit<ServiceAttempt, 'deliveries' | 'attributedBy'>

/**
 * A handler that commits first also works while no delivery is in progress, but only on the records of its last fetch.
 * So a timer is proven by more repeats than that fetch has records. A retry after an error is no such repeat.
 * @param idle the attempts without an id that came while their process had no delivery in progress
 */
export function timersOf(
  idle: readonly IdleAttempt[],
  deliveries: readonly InputDelivery[],
): TimerEvidence<InputDelivery> {
  const ofProcess = groupBy(deliveries, ({ start }) => processOf(start))
  const ofFetch = groupBy(deliveries, ({ start }) => start.index)
  const lastFetchOf = (attempt: IdleAttempt): number =>
    ofProcess.get(processOf(attempt))?.findLast(({ start }) => start.index < attempt.index)?.start.index ?? -1
  const series = groupBy(idle, attempt => `${processOf(attempt)} ${lastFetchOf(attempt)} ${attempt.signature}`)
  const proven = new Set<string>()
  for (const attempts of series.values()) {
    const first = attempts[0]!
    const repeats = attempts
      .slice(1)
      .filter(({ event }, at) => !attempts[at]!.isInterrupted && event.time - attempts[at]!.event.time >= TIMER_US)
    if (repeats.length > (ofFetch.get(lastFetchOf(first))?.length ?? 0)) proven.add(first.signature)
  }
  return { suspected: new Set(idle.map(({ signature }) => signature)), isProven: signature => proven.has(signature) }
}
