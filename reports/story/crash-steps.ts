/** Builds story steps for a workload's clients that crashed, and says what they had written by then. */
import { count } from '../../src/base/words.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { stepAt, type StoryStep } from './story.ts'
import { isHarness } from './host-names.ts'
import { type TracedEvent, observedEvents, type ClientActivity } from './observed-events.ts'

export interface InterruptedRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
}

/** Returns a step for each poll whose client died before it polled again. `name` is a phrase like `record 17`. */
export function interruptedStorySteps(
  name: string,
  polls: readonly TracedEvent<'client-polled'>[],
  run: InterruptedRun,
): StoryStep[] {
  const { events } = run.timeline
  return polls.flatMap(({ index, event: poll }) => {
    const stop = events.findIndex(
      ({ host, kind }, eventIndex) => eventIndex > index && host === poll.host && kind === 'stopped',
    )
    const step = stop < 0 ? undefined : interruption(name, { poll, stop: events[stop]! }, run)
    return step === undefined ? [] : [{ ...step, event: stop }]
  })
}

/** Returns undefined if the client had polled again, and so had finished these records. */
function interruption(
  name: string,
  { poll, stop }: { readonly poll: TimelineEvent; readonly stop: TimelineEvent },
  { trace, nameOf }: InterruptedRun,
): StoryStep | undefined {
  const openCalls = new Map<number, ObservationOf<'call-begun'>>()
  let [rows, sends] = [0, 0]
  for (let row = poll.row + 1; row < stop.row; row++) {
    const traced = trace.at(row)
    if (traced.type !== 'observation' || traced.node !== poll.host) continue
    const { event } = traced
    if (event.kind === 'call-begun') {
      if (event.call === 'poll') return undefined
      if (event.call === 'send') sends++
      openCalls.set(event.id, event)
    } else if (event.kind === 'call-ended') openCalls.delete(event.id)
    else if (event.kind === 'database-written') rows += event.rows.length
  }
  const [call] = openCalls.values()
  const where = call === undefined ? '' : ` in ${call.call}()`
  const writes: string[] = []
  if (rows > 0) writes.push(`written ${rows === 1 ? 'a row' : `${rows} rows`}`)
  if (sends > 0) writes.push(`made ${count(sends, 'send')}`)
  const progress =
    writes.length === 0 ? `before it has written anything for ${name}` : `after it has ${writes.join(' and ')}`
  const text = `${nameOf(stop.host)} dies${where}, ${progress}.`
  return {
    code: 'process-ended',
    text,
    time: stop.time,
    event: null,
    operation: null,
    source: call?.source ?? null,
    isAdded: true,
  }
}

/** With more crashes than this, none of them is a useful clue. */
const MAX_CRASHES = 2

/**
 * Shows what each crashed client wrote before the crash and after its restart, if the finding names no record or row.
 */
export function crashStorySteps({ writes }: ClientActivity, { timeline, trace, nameOf }: InterruptedRun): StoryStep[] {
  const crashes = observedEvents('process-stopped', 'stopped', timeline, trace).filter(
    ({ event: { host }, data }) => host.startsWith('client') && !isHarness(host) && data.how.endsWith('crash'),
  )
  // `nameOf` adds a program's name only to the hosts that run a user's script or service.
  const userCrashes = crashes.filter(({ event: { host } }) => nameOf(host) !== host)
  if (userCrashes.length > MAX_CRASHES) return []
  // Say nothing about rows if the trace has none. A service's rows are not in `writes`, and a script may have no
  // database.
  const hasRows = writes.length > 0
  return userCrashes.flatMap(({ index, event }) => {
    const ownWrites = writes.filter(write => write.event.host === event.host)
    const last = ownWrites.findLast(write => write.index < index)
    const progress = last === undefined ? 'before it has written any row' : `after it has written ${last.key}`
    const steps = [
      stepAt(
        { code: 'process-ended' },
        `${nameOf(event.host)} crashes${hasRows ? `, ${progress}` : ''}.`,
        index,
        event,
      ),
    ]
    const start = timeline.events.findIndex(
      ({ host, kind }, eventIndex) => eventIndex > index && host === event.host && kind === 'started',
    )
    if (start < 0) return steps
    const later = !hasRows || ownWrites.some(write => write.index > start) ? '' : ', and writes no row from then on'
    const text = `${nameOf(event.host)} starts again from the beginning of its code${later}.`
    return [...steps, stepAt({ code: 'process-restarted' }, text, start, timeline.events[start]!)]
  })
}
