/** Arbitraries of other versions of fast-check generate values, or are refused. `check versions` has the real ones. */
import { expect, it } from 'vitest'
import { rootOf } from '../../src/base/seeded-random.ts'
import { generate, isArbitrary } from '../../src/base/shrinkable.ts'

type Source = Record<string, (...given: readonly unknown[]) => unknown>

const drawing = (draw: (random: Source) => unknown, seed = 'a') =>
  generate({ generate: (random: Source) => ({ value: draw(random) }), shrink() {} } as never, rootOf(seed).random).value

it('a copy of the random source also gives the large integers of version 3, within their bounds', () => {
  const min = { sign: -1, data: [1, 0] }
  const max = { sign: -1, data: [0, 0xff_ff_ff_ff] }
  const draw = (random: Source) => (random['clone']!() as Source)['nextArrayInt']!(min, max)
  const drawn = [...'abcdefgh'].map(seed => JSON.stringify(drawing(draw, seed)))
  expect(new Set(drawn)).toEqual(new Set(['{"sign":-1,"data":[1,0]}', '{"sign":-1,"data":[4294967295]}']))
})

it('an arbitrary that needs an unknown method, or that cannot shrink, is a mistake in the config', () => {
  const refused = expect.objectContaining({ code: 'config', hint: expect.stringContaining('3.0') })
  expect(() => drawing(random => random['nextQubit']!())).toThrow(refused)
  const ofVersion2 = { generate() {}, map() {}, filter() {}, chain() {} }
  expect(isArbitrary(ofVersion2)).toBe(true)
  expect(() => generate(ofVersion2 as never, rootOf('a').random)).toThrow(refused)
})
