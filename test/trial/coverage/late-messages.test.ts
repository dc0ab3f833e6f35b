/** A held message counts as late only if one of its ends was away and back while it was held. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { LateMessages } from '../../../src/trial/coverage/late-messages.ts'

/** `terms`: coordinators and their epochs at the times 10, 20, ... A response of `from` reaches `a` at 100. */
function marksOf(terms: string, heldAt: number, from = 'x'): string[] {
  const marks: string[] = []
  const late = new LateMessages(mark => marks.push(mark))
  const state = { kind: 'coordinator-loaded', topic: '__transaction_state', partition: 0, lastOffset: 0 } as const
  for (const [index, [node, epoch]] of terms.split(' ').entries())
    late.follow({ ...state, coordinatorEpoch: Number(epoch) }, node!, 10 * (index + 1))
  const message = { apiKey: ApiKey.WriteTxnMarkers, isResponse: true, from, heldUs: 100 - heldAt }
  late.follow({ kind: 'held-message-delivered', ...message }, 'a', 100)
  return marks
}

it('counts the return of the receiver, and that of the sender', () => {
  const returned = 'late-answer-after-coordinator-returned'
  expect(marksOf('a0 b1 a2', 15)).toEqual([returned, 'late-WriteTxnMarkers-response-to-coordinator'])
  expect(marksOf('c0 b1 c2', 15, 'c')).toEqual([returned, 'late-WriteTxnMarkers-response-from-coordinator'])
})

it.each([
  ['that has not returned', 'a0 b1', 15],
  ['that has not left', 'a0 a1', 15],
  ['that had left before the message was held', 'a0 b1 a2', 25],
  ['that begins an epoch which is over', 'a0 b2 a1', 15],
  ['that is no end of the message', 'c0 b1 c2', 15],
])('counts no node %s', (_, terms, heldAt) => {
  expect(marksOf(terms, heldAt)).toEqual([])
})
