/** Handles the responses of a session that the pool has moved to another process. */
import { TrialError } from '../../../base/trial-error.ts'
import { errorFields, type Message, splitMessages } from './protocol.ts'

/**
 * Ends the run if `currval` or `lastval` failed after the pool took the session's process away. The harness would have
 * caused that error, not the service.
 */
export function refuseLostSequence(messages: readonly Message[]): void {
  const errors = messages.filter(({ type }) => type === 'E').map(errorFields)
  if (!errors.some(fields => fields.get('C') === '55000' && /^(?:curr|last)val/.test(fields.get('M') ?? ''))) return
  throw new TrialError(
    'config',
    'a session asked for currval or lastval of an earlier transaction, which a trial forgets when many are open',
    'ask in the same transaction, or use INSERT ... RETURNING',
  )
}

/** Drops the responses to the first units. */
export function withoutUnits(answers: Uint8Array, count: number): Uint8Array {
  const { messages } = splitMessages(answers)
  const ends = messages.flatMap(({ type }, index) => (type === 'Z' ? [index] : []))
  return Buffer.concat(messages.slice(ends[count - 1]! + 1).map(({ bytes }) => bytes))
}
