/** Detects a consumer that could not find its group coordinator and gave up before it had joined the group. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { observedEvents, requestTimes } from '../../story/observed-events.ts'
import { type FoundCause, type DetectorContext } from '../detector.ts'
import { claim } from '../proofs.ts'

/** No client backs off for this long, so a consumer that stays silent for longer has stopped. */
const SILENCE_US = 30_000_000

export function gaveUpOnCoordinator({ timeline, trace, nameOf }: DetectorContext): FoundCause[] {
  for (const { event, data } of observedEvents('service-joins', 'call', timeline, trace).toReversed()) {
    const time = requestTimes(event.host, /^FindCoordinator$/, timeline).at(-1)
    if (time === undefined || requestTimes(event.host, /./, timeline).at(-1) !== time) continue
    if (timeline.events.at(-1)!.time - time < SILENCE_US) continue
    const who = nameOf(event.host)
    const text = `The consumer of ${who} found no coordinator, and stopped for ever. The process went on without it.`
    return [claim(causeOf('consumer-stopped', text, { group: data.groupId, error: null }))]
  }
  return []
}
