/** Decides whether an acknowledged record or request is lost only because a fault ended its process. */
import type { FaultSpan } from '../../trace/timeline/timeline.ts'
import { type Attempt, hasSucceeded } from '../../story/service/attempts.ts'
import { type EventOfProcess, isSameProcess } from '../../story/observed-events.ts'
import type { ProcessEnd } from '../process-ends.ts'
import type { DetectorContext } from '../detector.ts'

interface AcknowledgedInput {
  readonly activity: { readonly id: string; readonly isReportedSink: (sink: string) => boolean }
  readonly read: EventOfProcess
  /** The offset commit, response or marker with which the process has declared the input done. */
  readonly commit: Pick<EventOfProcess, 'event'>
  readonly end: ProcessEnd | undefined
}

/** Returns the last fault that hit the process between its read and its end, unless the process ended by itself. */
export function crashOf({ read, end }: AcknowledgedInput, { timeline }: DetectorContext): FaultSpan | undefined {
  if (end === undefined || (end.data.how === 'halt' && end.signal === undefined)) return undefined
  const { time, host } = (end.signal ?? end).event
  return timeline.faults.findLast(
    ({ from, hosts, involved = [], isHold }) =>
      isHold !== true && from >= read.event.time && from <= time && [...hosts, ...involved].includes(host),
  )
}

/** Returns the process's writes to the sinks in question that end after the commit, if it does not crash. */
function laterWrites(delivery: AcknowledgedInput, context: DetectorContext): readonly Attempt[] | undefined {
  const { activity, read, commit } = delivery
  const crash = crashOf(delivery, context)
  if (crash === undefined) return undefined
  const keptFaults = context.timeline.faults.flatMap(({ id, from }) =>
    id !== crash.id && from <= crash.from ? id : [],
  )
  return context
    .control?.({ kind: 'without-crash', crash: crash.id, keptFaults })
    ?.attempts.filter(one => one.isWrite && activity.isReportedSink(one.sink) && isSameProcess(one, read))
    .filter(one => (one.end ?? one).event.time >= commit.event.time)
}

/** Returns the writes that the process completes for the input if it does not crash. Undefined means unknown. */
export const writesWithoutCrash = (
  delivery: AcknowledgedInput,
  context: DetectorContext,
): readonly Attempt[] | undefined =>
  laterWrites(delivery, context)?.filter(one => one.ids.includes(delivery.activity.id) && hasSucceeded(one))

/** Whether only the crash kept the process from beginning a write, which need not contain the input's id. */
export const goesOnWithoutCrash = (delivery: AcknowledgedInput, context: DetectorContext): boolean | undefined =>
  laterWrites(delivery, context)?.some(({ ids }) => ids.length === 0 || ids.includes(delivery.activity.id))
