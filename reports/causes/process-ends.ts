/** Finds how a process of the service ended, and whether it dropped pending work at a SIGTERM. */
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { killedBy } from '../../src/base/exit-reason.ts'
import { duration, listed } from '../../src/base/text/words.ts'
import { howEnded, isEndOfTrial, type ServiceRun } from '../story/service/service-run.ts'
import { type TracedEvent, observedEvents, type EventOfProcess, isSameProcess } from '../story/observed-events.ts'

export interface ProcessEnd extends TracedEvent<'process-stopped'> {
  /** A phrase such as `was killed`. */
  readonly text: string
  /** The SIGTERM that the process received during a deploy, if any. */
  readonly signal: TracedEvent<'service-signalled'> | undefined
}

/** Finds the end of the process that performed `act`. Returns undefined if it ran until the end of the trial. */
export function endOfProcess(observed: EventOfProcess, run: ServiceRun): ProcessEnd | undefined {
  const end = observedEvents('process-stopped', 'stopped', run.timeline, run.trace).find(
    ({ index, event }) => index > observed.index && event.host === observed.event.host,
  )
  const signal = observedEvents('service-signalled', 'note', run.timeline, run.trace).find(one =>
    isSameProcess(one, observed),
  )
  if (end === undefined || (signal === undefined && isEndOfTrial(end.index, run))) return undefined
  return {
    ...end,
    signal,
    text: howEnded(end.event, run.trace, 'past'),
  }
}

/** @param done a clause that says how the service acknowledged the work, such as by committing its offset */
export function droppedAtSigterm(
  end: ProcessEnd,
  done: string,
  evidence: Cause['evidence'],
  { timeline, trace }: ServiceRun,
): Cause | undefined {
  const { signal } = end
  if (signal === undefined) return undefined
  const exit = observedEvents('service-exited', 'note', timeline, trace).find(one => isSameProcess(one, signal))
  const timers = [...new Set(exit?.data.timers)]
  const { hasListener } = signal.data
  const ended = exit?.data.reason === killedBy('SIGKILL') ? 'got SIGKILL at the end of its grace period,' : 'exited'
  const how = hasListener
    ? `${exit === undefined ? end.text : ended} ${duration(end.event.time - signal.event.time)} later`
    : 'ended at once, since it does not listen for it'
  const pending = timers.length === 0 ? '' : ` Timers from ${listed(timers)} never fired.`
  const text = `${done}, with the work still pending. It got SIGTERM, and ${how}.${pending}`
  return causeOf('dropped-at-sigterm', text, { ...evidence, hasListener, timers }, exit?.data)
}
