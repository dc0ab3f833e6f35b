/** The words for a value that does not fit its schema. */
import { expect, it } from 'vitest'
import * as z from 'zod/mini'
import { count, expectedBy, findMismatch, fits, nearestName, nullOr } from '../../src/base/schema.ts'
import { numberWithin, pathBelow, text, wholeNumber, wholeWithin } from '../../src/base/schema.ts'

const topic = z.strictObject({ name: text, partitions: z.optional(wholeWithin(1, 9)) })
const cluster = z.object({
  topics: z.optional(z.array(z.union([text, topic]))),
  rack: z.optional(nullOr(text)),
  share: z.optional(numberWithin(0, 1)),
  fault: z.optional(
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('crash'), node: count }),
      z.object({ kind: z.literal('skew'), ms: wholeNumber }),
    ]),
  ),
})

it.each([
  [3, '', 3, 'an object'],
  [{ topics: 'a' }, 'topics', 'a', 'a list'],
  [{ topics: ['a', 3] }, 'topics[1]', 3, 'a text that is not empty or an object'],
  [{ topics: [{}] }, 'topics[0].name', undefined, 'a text that is not empty'],
  [{ topics: [{ name: 'a', partitions: 10 }] }, 'topics[0].partitions', 10, 'a whole number from 1 to 9'],
  [{ topics: [{ name: 'a', partitions: '1' }] }, 'topics[0].partitions', '1', 'a whole number from 1 to 9'],
  [{ rack: 1 }, 'rack', 1, 'null or a text that is not empty'],
  [{ share: Number.NaN }, 'share', Number.NaN, 'a number from 0 to 1'],
  [{ fault: { kind: 'pause' } }, 'fault.kind', 'pause', 'crash or skew'],
  [{ fault: { kind: 'crash', node: -1 } }, 'fault.node', -1, 'a whole number of at least 0'],
])('names the path, the value and the expectation for %j', (given, path, value, expected) => {
  expect(fits(cluster, given)).toBe(false)
  expect(findMismatch(cluster, given)).toEqual({ path, value, expected, hint: `it must be ${expected}` })
})

it('names a misspelled field before the field that is missing', () => {
  expect(findMismatch(cluster, { topics: [{ nmae: 'a' }] })).toMatchObject({
    path: 'topics[0]',
    unknownField: 'nmae',
    hint: "did you mean 'name'?",
  })
})

it('lists the known names if none is near', () => {
  expect(nearestName('colour', ['name', 'partitions'])).toBe('known are name, partitions')
})

it('finds nothing in a value that fits', () => {
  expect(findMismatch(cluster, { topics: ['a', { name: 'b' }], rack: null, further: 1 })).toBeUndefined()
})

it('says what a schema accepts', () => {
  expect(expectedBy(z.optional(z.enum(['a', 'b', 'c'])))).toBe('one of a, b, c')
})

it('joins paths', () => {
  expect(pathBelow('plan', 'topics[0]')).toBe('plan.topics[0]')
  expect(pathBelow('topics', '[0].name')).toBe('topics[0].name')
})
