/** Describes a network message and its delivery in words. */
import { shownTime } from '../shown-time.ts'
import type { Run } from './run.ts'
import { messageName } from './diagram/scene.ts'

/** Bits of `fate`: a fault held the message back, or it was lost. */
const HELD = 1
const LOST = 2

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
  if ((fate & LOST) !== 0) return `${sent}, lost`
  if (arrivedAt < 0) return `${sent}, never arrived`
  return `${sent}, ${(fate & HELD) === 0 ? '' : 'delayed by a fault, '}arrived ${shownTime(arrivedAt)}`
}
