/** Words the event of a fault as a step of a story. */
import { HELD_WRITE } from '../../src/simulator/api/observations/service.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'

/** @returns the sentence without its full stop */
export function faultSentence(event: TimelineEvent, { faults }: Timeline): string {
  // The harness holds back a write of a real process only to time a kill. Unlike a fault of a plan, that has no hosts.
  const namesHosts = event.code === 'fault' && event.fields.hosts !== undefined
  const isHeldWrite =
    !namesHosts &&
    faults.some(({ id, kind, hosts }) => id === faultBegunIn(event) && kind === HELD_WRITE && hosts.length === 0)
  return `${isHeldWrite ? 'At this point' : 'Fault:'} ${event.text.replace(/\.$/, '')}`
}
