import { expect, it } from 'vitest'
import { recordName } from '../../src/history/record-name.ts'
import { encodeUtf8 } from '../../src/base/text/utf8.ts'

const bytes = (text: string | null): Uint8Array | null => (text === null ? null : encodeUtf8(text))
const nameOf = (key: string | null, value: string | null): string =>
  recordName({ key: bytes(key), value: bytes(value) })

it('is the content of a short record', () => {
  expect(nameOf(null, 'hello')).toBe('hello')
  expect(nameOf('user-17', 'hello')).toBe('user-17: hello')
  expect(nameOf('user-17', null)).toBe('user-17: null')
  expect(nameOf(null, '{"amount": 5}')).toBe('{"amount": 5}')
  expect(nameOf('k', '{"amount": 5}')).toBe('k: {"amount": 5}')
  expect(nameOf(null, 'größer 中文 🎉')).toBe('größer 中文 🎉')
  expect(recordName({ key: null, value: new Uint8Array([0, 0, 1, 255]) })).toBe('0x000001ff')
})

it('shows the beginning and the size of a long record', () => {
  const order = { id: 17, customer: 'Anna', items: ['tea', 'milk', 'bread'], street: 'Main Street 1', paid: true }
  expect(nameOf(null, JSON.stringify(order))).toMatch(/^\{"id":17,"customer":"Ann… 95 bytes [0-9a-f]{16}$/)
  expect(recordName({ key: null, value: new Uint8Array(100) })).toMatch(/^0x0{24}… 100 bytes [0-9a-f]{16}$/)
})

it('differs for different contents', () => {
  const texts = [
    null,
    '',
    'null',
    '""',
    'a',
    'b',
    'a: b',
    'b: a',
    '"a"',
    '"a": b',
    '{"a": 1}',
    '{',
    '[1: 2]',
    '0xff',
    '\n',
    '\\n',
  ]
  const long = [`${'x'.repeat(70)}a`, `${'x'.repeat(70)}b`, `a: ${'x'.repeat(70)}`]
  const names = [...texts, ...long].flatMap(key => [...texts, ...long].map(value => nameOf(key, value)))
  names.push(
    recordName({ key: null, value: new Uint8Array([255]) }),
    recordName({ key: null, value: new Uint8Array([254]) }),
  )
  names.push(nameOf(null, nameOf(null, long[0]!)))
  expect(new Set(names).size).toBe(names.length)
})
