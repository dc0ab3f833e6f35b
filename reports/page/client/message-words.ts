/** Describes a network message and its delivery in words. */
import { duration } from '../../../src/base/text/words.ts'
import { HELD, LOST } from '../../trace/timeline/timeline.ts'
import { shownTime } from '../shown-time.ts'
import type { Run } from './run.ts'
import { messageName } from './diagram/scene.ts'

/** Returns a phrase such as `Fetch from broker-1 to broker-2`. */
export function messageTitle(run: Run, message: number): string {
  const { hosts, messages } = run.timeline
  const from = hosts[messages.from[message]!]!.name
  const to = hosts[messages.to[message]!]!.name
  return `${messageName(run, message)} from ${from} to ${to}`
}

/** Returns a phrase such as `sent 3.0448 s, arrived 3.0449 s`. */
export function messageFate({ timeline: { messages } }: Run, message: number): string {
  const sentAt = messages.sentAt[message]!
  const arrivedAt = messages.arrivedAt[message]!
  const fate = messages.fate[message]!
  const sent = `sent ${shownTime(sentAt)}`
  const isHeld = (fate & HELD) !== 0
  if ((fate & LOST) !== 0 || arrivedAt < 0)
    return `${sent}, ${isHeld ? 'held by a fault, ' : ''}${(fate & LOST) === 0 ? 'never arrived' : 'lost'}`
  return `${sent}, ${isHeld ? `held by a fault for ${duration(arrivedAt - sentAt)}, ` : ''}arrived ${shownTime(arrivedAt)}`
}
