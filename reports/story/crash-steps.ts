/** Builds story steps for clients that died, for example while handling a poll's records, and what they had written. */
import { count } from '../../src/base/words.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { stepAt, type StoryStep } from './story.ts'
import { isHarness } from './relevant-events.ts'
import { type TracedEvent, observedEvents, type ClientActivity } from './observed-events.ts'

export interface InterruptedRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
}

/** @param name the record's name, such as `record 17` */
export function interruptedSteps(
  name: string,
  polls: readonly TracedEvent<'client-polled'>[],
  run: InterruptedRun,
): StoryStep[] {
  const { events } = run.timeline
  return polls.flatMap(({ index, event: poll }) => {
    const stop = events.findIndex(({ host, kind }, at) => at > index && host === poll.host && kind === 'stopped')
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
  const open = new Map<number, ObservationOf<'call-begun'>>()
  let [rows, sends] = [0, 0]
  for (let row = poll.row + 1; row < stop.row; row++) {
    const traced = trace.at(row)
    if (traced.type !== 'observation' || traced.node !== poll.host) continue
    const { event } = traced
    if (event.kind === 'call-begun') {
      if (event.call === 'poll') return undefined
      if (event.call === 'send') sends++
      open.set(event.id, event)
    } else if (event.kind === 'call-ended') open.delete(event.id)
    else if (event.kind === 'database-written') rows += event.rows.length
  }
  const [call] = open.values()
  const where = call === undefined ? '' : ` in ${call.call}()`
  const writes = [
    ...(rows === 0 ? [] : [`written ${rows === 1 ? 'a row' : `${rows} rows`}`]),
    ...(sends === 0 ? [] : [`made ${count(sends, 'send')}`]),
  ]
  const done =
    writes.length === 0 ? `before it has written anything for ${name}` : `after it has ${writes.join(' and ')}`
  const text = `${nameOf(stop.host)} dies${where}, ${done}.`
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
const MAX_DEATHS = 2

/**
 * Shows what each crashed client wrote before the crash and after its restart, if the finding names no record or row.
 */
export function crashSteps({ writes }: ClientActivity, { timeline, trace, nameOf }: InterruptedRun): StoryStep[] {
  const deaths = observedEvents('process-stopped', 'stopped', timeline, trace).filter(
    ({ event: { host }, data }) => host.startsWith('client') && !isHarness(host) && data.how.endsWith('crash'),
  )
  // Only the scripts and services of users have names.
  const ofUsers = deaths.filter(({ event: { host } }) => nameOf(host) !== host)
  if (ofUsers.length > MAX_DEATHS) return []
  // The rows of a service are not among these facts, and a script may have no database.
  const hasRows = writes.length > 0
  return ofUsers.flatMap(({ index, event }) => {
    const own = writes.filter(write => write.event.host === event.host)
    const last = own.findLast(write => write.index < index)
    const done = last === undefined ? 'before it has written any row' : `after it has written ${last.key}`
    const steps = [
      stepAt({ code: 'process-ended' }, `${nameOf(event.host)} crashes${hasRows ? `, ${done}` : ''}.`, index, event),
    ]
    const start = timeline.events.findIndex(
      ({ host, kind }, at) => at > index && host === event.host && kind === 'started',
    )
    if (start < 0) return steps
    const later = !hasRows || own.some(write => write.index > start) ? '' : ', and writes no row from then on'
    const text = `${nameOf(event.host)} starts again from the beginning of its code${later}.`
    return [...steps, stepAt({ code: 'process-restarted' }, text, start, timeline.events[start]!)]
  })
}
