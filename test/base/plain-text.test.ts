/** Tests that texts of users reach terminals and CI services as text. */
import { expect, it } from 'vitest'
import { plainText } from '../../src/base/text/plain-text.ts'

it('shows what a terminal would obey', () => {
  expect(plainText('a\u001b[31mred\u009b0m\rb\u202ec\u0007')).toBe('a\\u001b[31mred\\u009b0m\\u000db\\u202ec\\u0007')
  expect(plainText('a\tb\r\nc\n')).toBe('a\tb\nc\n')
})

it('shows what a CI service would obey, and leaves similar text alone', () => {
  for (const [text, shown] of [
    ['::error::x', '\\u003a:error::x'],
    ['a\n \t::ADD-MASK::x', 'a\n \t\\u003a:ADD-MASK::x'],
    ['::warning file=a b,line=1::x', '\\u003a:warning file=a b,line=1::x'],
    ['x ##[error]y', 'x #\\u0023[error]y'],
    ['##vso[task.complete]##teamcity[x]', '#\\u0023vso[task.complete]#\\u0023teamcity[x]'],
    ['::1 is a host', '::1 is a host'],
    ['a ::error::x', 'a ::error::x'],
    ['## [a heading]', '## [a heading]'],
  ])
    expect(plainText(text!)).toBe(shown)
})
