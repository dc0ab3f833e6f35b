/** A conversation that differs shrinks to the requests that the difference needs. */
import { expect, it } from 'vitest'
import { compare } from '../compare.ts'
import type { Conversation } from '../conversation.ts'
import type { Transcript } from '../dialogue.ts'
import { shrink } from '../findings.ts'
import { APPEND, CREATE_FIRST, DELETE_FIRST } from '../moves/names.ts'
import { OFFSET_FETCH } from '../moves/offsets.ts'
import { simulate } from '../simulated-side.ts'
import { LONG } from '../../long.ts'

/** A cluster that deletes no topic with records. */
async function answersOf(conversation: Conversation): Promise<Transcript> {
  let hasRecords = false
  return (await simulate(conversation)).map(exchange => {
    hasRecords ||= exchange.api === 'Produce' && JSON.stringify(exchange.answer).includes('"errorCode":0')
    return hasRecords && exchange.api === 'DeleteTopics' ? { ...exchange, answer: 'connection closed' } : exchange
  })
}

it('keeps one of two requests that can stand in for each other, and drops all needless ones', LONG, async () => {
  const steps = [OFFSET_FETCH, CREATE_FIRST, APPEND, OFFSET_FETCH, APPEND, DELETE_FIRST, OFFSET_FETCH].map(
    (move, at) => ({ move, client: 0, version: move === DELETE_FIRST ? 5 : 7, seed: `${at}`, isMalformed: false }),
  )
  const conversation = { seed: 'shrink', theme: 'log', metadata: 'kraft', steps, afterRestart: undefined } as const
  const kafka = await answersOf(conversation)
  const difference = compare(kafka, await simulate(conversation)).difference!
  const shrunk = await shrink(tries => Promise.all(tries.map(answersOf)), { conversation, kafka, difference })
  expect(shrunk.kafka.map(({ api }) => api)).toEqual(['CreateTopics', 'Produce', 'DeleteTopics'])
  expect(shrunk.difference.at).toBe(2)
})
