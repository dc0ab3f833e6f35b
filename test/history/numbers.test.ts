/**
 * Tests numbers in a history: equal numbers are one value, whatever their notation, and different numbers stay
 * different. Jepsen's histories, SQL databases and clocks hold numbers that no double can represent.
 */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { amountOf } from '../../checkers/amount.ts'
import { parseHistory } from '../../src/history/history-reader.ts'
import type { Json } from '../../src/history/operation.ts'
import { trialError } from '../trial-error.ts'
import { LONG } from '../long.ts'

const inJson = (text: string): Json =>
  parseHistory(`{"process":0,"type":"invoke","f":"write","value":${text}}\n`)[0]!.value
const inEdn = (text: string): Json => parseHistory(`{:process 0, :type :invoke, :f :write, :value ${text}}`)[0]!.value
const timesOf = (...times: readonly string[]): number[] =>
  parseHistory(
    times
      .map((time, process) => `{"time":${time},"process":${process},"type":"invoke","f":"write","value":0}\n`)
      .join(''),
  ).map(({ time }) => time)

it.each([
  ['0', '-0', '0.0', '-0.0', '0e7'],
  ['1', '1.0', '1.00', '10e-1', '1E0'],
  ['1000', '1e3', '1E+3', '1000.0'],
  ['0.1', '0.10', '1e-1', '0.10000000000000001'],
  ['9007199254740993', '9007199254740993.0', '9007199254740993e0'],
  ['100000000000000000000000', '1e23', '1.0e+23'],
  ['0.12345678901234567891', '0.123456789012345678910'],
])('%s is one number', (...texts) => {
  for (const text of texts) {
    expect(inJson(text), text).toEqual(inJson(texts[0]!))
    expect(inEdn(text), text).toEqual(inJson(texts[0]!))
  }
})

it('numbers that a double would round to one are two', () => {
  const texts = [
    '9007199254740992',
    '9007199254740993',
    '9223372036854775807',
    '9223372036854775808',
    '9223372036854776000',
    '1e23',
    '99999999999999991611392',
    '0.12345678901234567891',
    '0.12345678901234567892',
    '9007199254740993.5',
    '9007199254740994',
    '1e310',
    `1${'0'.repeat(311)}`,
    `-${'9'.repeat(500)}`,
    '1e999',
    '2e999',
    '1e-999',
    '0',
  ]
  for (const read of [inJson, inEdn]) expect(new Set(texts.map(read)).size).toBe(texts.length)
  expect(inEdn('1.5M')).toBe(inEdn('1.50M'))
  expect(inEdn('1.5M')).not.toBe(inEdn('1.51M'))
})

it('whole numbers of any size are added up as they were written', LONG, () => {
  fc.assert(
    fc.property(
      fc.oneof(fc.bigInt({ min: -(10n ** 40n), max: 10n ** 40n }), fc.bigInt({ min: 10n ** 300n, max: 10n ** 420n })),
      whole => {
        expect(BigInt(amountOf(inJson(String(whole)))!)).toBe(whole)
      },
    ),
    { numRuns: 300, seed: 1 },
  )
})

it('every double survives a file', LONG, () => {
  fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), value => {
      expect(inJson(JSON.stringify(value))).toBe(value + 0)
    }),
    { numRuns: 1_000, seed: 1 },
  )
  for (const value of [2 ** 53, 2 ** 63, 10 ** 17 / 7, 1e21, 1e23, 5e-324, Number.MAX_VALUE])
    expect(inJson(JSON.stringify(value))).toBe(value)
})

it('times beyond 2^53, such as nanoseconds since 1970, count from the first', () => {
  expect(timesOf('1700000000123456789', '1700000000123456799', '1700000000123456799')).toEqual([0, 10, 10])
  expect(timesOf('1700000000123456768', '1700000000123456799')).toEqual([0, 31])
  expect(timesOf('1700000000.1', '1700000000.123456789012')).toEqual([1700000000.1, Number('1700000000.123456789012')])
  expect(() => timesOf('1700000000123456789', '1700000000123456788')).toThrow(
    trialError('input', 'line 2', 'backwards'),
  )
  expect(() => timesOf('0', '1700000000123456789')).toThrow(
    trialError('input', 'line 2', '1700000000123456789', '2^53'),
  )
})

it('what names an operation or a process is refused by its number', () => {
  const line = (fields: string) => () => parseHistory(`{${fields},"type":"invoke","f":"write","value":0}\n`)
  expect(line('"process":0,"index":9007199254740993')).toThrow(
    'line 1: index 9007199254740993 is not an integer below 2^53.',
  )
  expect(line('"process":9007199254740993')).toThrow(
    'line 1: process 9007199254740993 is neither an integer below 2^53 nor "nemesis".',
  )
})

it('a text with half of a surrogate pair is refused where it has no bytes, and kept where it is escaped', () => {
  expect(inJson('"a\\ud83d"')).toBe('a\ud83d')
  expect(() => inJson('"a\ud83d"')).toThrow('half of a surrogate pair')
})
