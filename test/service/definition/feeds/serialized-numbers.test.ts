/** Tests which keys and values are shown and compared as numbers. */
import { expect, it } from 'vitest'
import { sideEffectOfSent } from '../../../../src/service/side-effects.ts'

it.each([
  ['a Long', '0000000000006b29', '27433'],
  ['a negative Long', 'fffffffffffffffe', '-2'],
  ['a Long beyond the integers of JavaScript', '0020000000000001', '9007199254740993'],
  ['an Integer', '00006b29', '27433'],
  ['a Short', '0007', '7'],
  ['a Double', '4029000000000000', '12.5'],
  ['a Float', '3dcccccd', '0.1'],
  ['a text of four bytes', '41424344', 'ABCD'],
  ['a hash', '9f86d081884c7d65', '\\x9f86d081884c7d65'],
])('reads %s', (_, hex, value) => {
  const record = { key: null, value: Buffer.from(hex, 'hex'), headers: [] }
  expect(sideEffectOfSent('topic totals', record).fields).toMatchObject({ value })
})
