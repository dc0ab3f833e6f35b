/** Detects a consumer that could not find its group coordinator and gave up before it had joined the group. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { untimedStep } from '../story/story.ts'
import { observedEvents, requestTimes } from '../story/observed-events.ts'
import { type FoundCause, type DetectorContext } from './detector.ts'

/** No client backs off for this long, so a consumer that stays silent for longer has stopped. */
const SILENCE_US = 30_000_000

export function gaveUpOnCoordinator({ timeline, trace, nameOf }: DetectorContext): FoundCause[] {
  for (const { event, data } of observedEvents('service-joins', 'call', timeline, trace).toReversed()) {
    const time = requestTimes(event.host, /^FindCoordinator$/, timeline).at(-1)
    if (time === undefined || requestTimes(event.host, /./, timeline).at(-1) !== time) continue
    if (timeline.events.at(-1)!.time - time < SILENCE_US) continue
    const who = nameOf(event.host)
    const text = `The consumer of ${who} found no coordinator, and stopped for ever. The process went on without it.`
    const step = untimedStep({ code: 'cause' }, `The consumer of ${who} stops asking for its coordinator.`)
    return [
      {
        cause: causeOf('consumer-stopped', text, { group: data.groupId, error: null }),
        steps: [{ ...step, time, isDecisive: true }],
      },
    ]
  }
  return []
}
