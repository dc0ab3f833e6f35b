/** Several side effects of one record in one place: by design, or duplicates. */
import { expect, it } from 'vitest'
import { recordsFor, repetitionsIn } from '../../src/init/repetitions.ts'

const PLACE = 'table entries'

it.each([
  ['one each', ['a', 'a'], undefined, false],
  ['two different ones each', ['ab', 'ab'], 2, false],
  ['the same one twice', ['aa', 'aa'], undefined, true],
  ['a second one for some', ['a', 'ab'], undefined, true],
  ['long series that differ by one', ['abcdefghij', 'abcdefghijk'], 10, true],
])('learns from %s', (_, series, times, isDuplicated) => {
  const records = series.map((texts, id) => ({
    id,
    topic: 'transfers',
    sideEffects: texts.split('').map(text => ({ sink: PLACE, text })),
  }))
  const learned = repetitionsIn({ records })
  expect(learned.times.get('transfers')?.get(PLACE)).toBe(times)
  expect(learned.duplicated).toEqual(isDuplicated ? [PLACE] : [])
})

it.each([
  [4, undefined],
  [40, [4, 12]],
  [219, [2, 3]],
])('sends so few records that a trial stays quick, with %i side effects each', (length, wanted) => {
  const sideEffects = Array.from({ length }, (_, index) => ({ sink: PLACE, text: String(index) }))
  expect(recordsFor({ records: [{ id: 1, topic: 'routes', sideEffects }] })).toEqual(wanted)
})
