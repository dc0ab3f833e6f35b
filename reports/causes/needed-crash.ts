/** Decides whether an acknowledged record or request is lost only because a fault ended its process. */
import type { FaultSpan } from '../trace/timeline/timeline.ts'
import { type Attempt, hasSucceeded } from '../story/attempts.ts'
import { type EventOfProcess, isSameProcess } from '../story/observed-events.ts'
import type { ProcessEnd } from './process-ends.ts'
import type { Scene } from './scene.ts'

interface AcknowledgedInput {
  readonly told: { readonly id: string; readonly isReportedSink: (place: string) => boolean }
  readonly read: EventOfProcess
  /** The offset commit, response or marker with which the process has declared the input done. */
  readonly commit: Pick<EventOfProcess, 'event'>
  readonly end: ProcessEnd | undefined
}

/** Returns the last fault that hit the process between its read and its end, unless the process ended by itself. */
export function crashOf({ read, end }: AcknowledgedInput, { timeline }: Scene): FaultSpan | undefined {
  if (end === undefined || (end.data.how === 'halt' && end.signal === undefined)) return undefined
  const { time, host } = (end.signal ?? end).event
  return timeline.faults.findLast(
    ({ from, hosts, involved = [], isHold }) =>
      isHold !== true && from >= read.event.time && from <= time && [...hosts, ...involved].includes(host),
  )
}

/** Returns the process's writes to the sinks in question that end after the commit, if it does not crash. */
function laterWrites(delivery: AcknowledgedInput, scene: Scene): readonly Attempt[] | undefined {
  const { told, read, commit } = delivery
  const crash = crashOf(delivery, scene)
  if (crash === undefined) return undefined
  const keptFaults = scene.timeline.faults.flatMap(({ id, from }) => (id !== crash.id && from <= crash.from ? id : []))
  return scene
    .control?.({ kind: 'without-crash', crash: crash.id, keptFaults })
    ?.attempts.filter(one => one.isWrite && told.isReportedSink(one.sink) && isSameProcess(one, read))
    .filter(one => (one.end ?? one).event.time >= commit.event.time)
}

/** Returns the writes that the process completes for the input if it does not crash. Undefined means unknown. */
export const writesWithoutCrash = (delivery: AcknowledgedInput, scene: Scene): readonly Attempt[] | undefined =>
  laterWrites(delivery, scene)?.filter(one => one.ids.includes(delivery.told.id) && hasSucceeded(one))

/** Whether only the crash kept the process from beginning a write, which need not contain the input's id. */
export const goesOnWithoutCrash = (delivery: AcknowledgedInput, scene: Scene): boolean | undefined =>
  laterWrites(delivery, scene)?.some(({ ids }) => ids.length === 0 || ids.includes(delivery.told.id))
