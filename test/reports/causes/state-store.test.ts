/** Tests which deliveries and sends prove that a record has reached a state store twice. */
import { expect, it } from 'vitest'
import { findReprocessing, hasGrown } from '../../../reports/causes/state/state-store.ts'
import type { InputDelivery } from '../../../reports/story/service/deliveries.ts'
import type { ServiceAttempt } from '../../../reports/story/service/attempt-log.ts'

const writer = { id: '1000001', name: 'record 1000001' }

/** Each event is `HOST reads TOPIC OFFSET` or `HOST sends TOPIC KEY`. @returns the positions of the two sends */
function sendsIn(events: string): readonly number[] | undefined {
  const deliveries: InputDelivery[] = []
  const attempts: ServiceAttempt[] = []
  for (const [index, line] of events.split(', ').entries()) {
    const [host, verb, topic, detail] = line.split(' ')
    const act = { index, event: { host }, incarnation: 0 }
    const previousDelivery = deliveries.findLast(({ topicAndProgram }) => topicAndProgram === topic)
    const record = { partition: `${topic}-0`, offset: Number(detail) }
    const send = { kind: 'send', effect: 'done', sink: `topic ${topic}`, contents: [detail], ids: [writer.id] }
    if (verb === 'reads')
      deliveries.push({ input: writer, topicAndProgram: topic, record, start: act, previousDelivery } as InputDelivery)
    else attempts.push({ ...act, ...send } as unknown as ServiceAttempt)
  }
  return findReprocessing(
    { deliveries, attempts },
    ['topic s-changelog', 'topic t-changelog'],
    () => 'k',
    key => key === 'k',
  )?.sends.map(({ index }) => index)
}

const BOTH_COPIES = 'c reads keyed 0, c reads keyed 1, c sends s-changelog k'

it.each([
  ['a restored state', 'a reads in 0, a sends s-changelog k, b reads in 0, b sends s-changelog k', [1, 3]],
  ['a state that died with its process', 'a reads in 0, b reads in 0, b sends s-changelog k', undefined],
  ['another key', 'a reads in 0, a sends s-changelog x, b reads in 0, b sends s-changelog k', undefined],
  ['another store', 'a reads in 0, a sends t-changelog k, b reads in 0, b sends s-changelog k', undefined],
  ['a repeated repartition', `a reads in 0, a sends keyed k, b reads in 0, b sends keyed k, ${BOTH_COPIES}`, [1, 3]],
  ['two records for one input', `a reads in 0, a sends keyed k, a sends keyed k, ${BOTH_COPIES}`, undefined],
])('looks for reprocessing with %s', (_, events, expected) => {
  expect(sendsIn(events)).toEqual(expected)
})

it.each([
  ['value', '7', '12', true],
  ['value', '-7', '-12', true],
  ['value', '12', '7', false],
  ['value.items[]', 'a, b', 'a, b, b', true],
  ['value.items[]', '7', '7, 7', true],
  ['value.items[]', 'a, b', 'b', false],
  ['value.counts[]', '3, 4', '3, 5', true],
  ['value.items[].status', 'paid', 'pending', false],
  ['value.total', null, '5', false],
  ['value.status', 'paid', 'pending', false],
])('decides whether a second update can turn %s from %s into %s', (column, expected, actual, isPossible) => {
  expect(hasGrown([{ column, expected, actual }])).toBe(isPossible)
})
