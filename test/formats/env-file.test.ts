/** Compares the reader of env files with dotenv and dotenv-expand, and tests the differences that the manual lists. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { parse } from 'dotenv'
import { expand } from 'dotenv-expand'
import fc from 'fast-check'
import { afterAll, afterEach, expect, it } from 'vitest'
import { forgetSecrets, masked } from '../../src/base/secrets/secrets.ts'
import { readForService, variablesOfProgram } from '../../src/service/hosting/env-files.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterEach(forgetSecrets)
afterAll(removeFolders)

const folder = emptyFolder()

function read(...texts: readonly string[]) {
  const envFile = texts.map((_, at) => `${at}.env`)
  for (const [at, file] of envFile.entries()) writeFileSync(join(folder, file), texts[at]!)
  return variablesOfProgram({ envFile }, folder)
}

const byDotenv = (text: string) => expand({ parsed: parse(text), processEnv: {} }).parsed

const WORDS = [
  'a',
  '42',
  'é',
  ' ',
  '\t',
  '#',
  ' # note',
  '=',
  ': ',
  '/',
  '{x}',
  "'",
  '"',
  '`',
  '\\n',
  '\\t',
  '\\$1',
  '$ ',
]
const REFERENCES = ['$HOST.', '${HOST}', '${HOST:-x}', '${NONE:-x y}', '${NONE-x}', '${EMPTY:-x}', '${HOST:+x}']
const pieces = fc.array(fc.constantFrom(...WORDS, ...REFERENCES, '${NONE:+x}', '${NONE:-${HOST}}'), { maxLength: 5 })
const oneLine = pieces.map(all => all.join(''))
const value = fc.oneof(
  oneLine,
  fc.tuple(fc.constantFrom("'", '"', '`'), oneLine).map(([quote, text]) => quote + text + quote),
  fc.constant('"first\nB=second"'),
)
const assignment = fc
  .tuple(
    fc.constantFrom('', '  ', 'export '),
    fc.constantFrom('A', 'B', 'c.d', '2E'),
    fc.oneof(
      fc.tuple(fc.constantFrom('=', ' = '), value).map(parts => parts.join('')),
      value.map(text => `: x${text}`),
    ),
    fc.constantFrom('', '  ', ' # a comment'),
  )
  .map(parts => parts.join(''))
const line = fc.oneof({ arbitrary: assignment, weight: 3 }, fc.constantFrom('', '  ', '  # A=1', '[section]'))

it('reads generated files as dotenv and dotenv-expand do', LONG, () => {
  const agrees = (lines: readonly string[], end: string): void => {
    const text = ['HOST=db', 'EMPTY=', ...lines].join('\n').replaceAll('\n', end)
    // A dollar sign without a brace in single quotes is an intended difference.
    fc.pre(!/= *\s*'[^']*\$[H1][^']*'/.test(text))
    expect(read(text)).toEqual(byDotenv(text))
  }
  fc.assert(fc.property(fc.array(line, { maxLength: 6 }), fc.constantFrom('\n', '\r\n'), agrees), { numRuns: 300 })
})

it.each([
  ['A=pa$$word', 'pa$$word'],
  ['A=pa$word${NONE}', 'pa$word${NONE}'],
  ['A=${PATH}', '${PATH}'],
  ['A="{\\"a\\":\\"b\\\\n\\"}"', '{"a":"b\\n"}'],
  ['A=a\nA=${A}b', 'ab'],
  ['B=\nA=${B-x}', ''],
  ['B=b\nA=${B:?needed}', 'b'],
  ['C=c\nB=\\$C\nA=x$B', 'x$C'],
  ['A:b', 'b'],
  ["B=b\nA='$B \\$ ${B}'", '$B \\$ b'],
])('differs from them on purpose for %j', (text, expected) => {
  expect(read(text)['A']).toBe(expected)
  expect(byDotenv(text)?.['A']).not.toBe(expected)
})

it.each([
  [['A=${A:-true}'], 'true'],
  [['A=false\n  # changed\nA=true'], 'true'],
  [['A=${B}\nB=${C}\nC=later'], 'later'],
  [['A=${B}\nB=${A}'], '${A}'],
  [['A=a\nB=b', 'A=$A$B'], 'ab'],
  [['A=${constructor}'], '${constructor}'],
])('the files %j give A the value %j', (texts, expected) => {
  expect(read(...texts)['A']).toBe(expected)
})

it.each([
  ['A=x7#hidden', 'x7#hidden'],
  ['A="hidden-word" ; a note', 'hidden-word'],
  ['A=hidden#x7', 'hidden'],
  ['A="{\\"private_key\\":\\"hidden\\"}"', '{"private_key":"hidden"}'],
  ['A=${A:-hidden}', 'hidden'],
  ['A=hidden\n  # the real one\nA=other', 'hidden'],
  ['A=hidden$word', 'hidden'],
  ['A=a$$hidden42', 'a3117hidden42'],
  ['A=hid\\den"word"', 'hiddenword'],
  ['A="x\\n\\"hidden"', 'x\\n\\"hidden'],
])('of %j, the reading %j is masked', (text, reading) => {
  read(text)
  expect(masked(`it is ${reading}`)).not.toContain('hidden')
})

it('a file in UTF-16 without its mark is masked if the service reads it', () => {
  const path = join(emptyFolder(), '.env')
  writeFileSync(path, Buffer.from('A=hidden\r\n', 'utf16le'))
  readForService(path)
  expect(masked('it is hidden')).toBe('it is [A]')
})

it('a PIN is masked under a name without separators, and in an inspected Buffer', () => {
  read('PINCODE=582914')
  expect(masked(`582914 ${inspect(Buffer.from('582914'))}`)).toBe('[PINCODE] <Buffer [PINCODE]>')
})

it('neither a harmless default nor the name in a reference is masked', () => {
  read('SKIP_ERRORS=${SKIP_ERRORS:-true}\nTOPIC=${INPUT_TOPIC:-orders}')
  expect(masked('SKIP_ERRORS true orders')).toBe('SKIP_ERRORS true orders')
})

const lines = (count: number, of: (at: number) => string) => Array.from({ length: count }, (_, at) => of(at)).join('\n')

it.each([
  ['variable-length', `A0=abcdefgh\n${lines(22, at => `A${at + 1}=\${A${at}}\${A${at}}`)}`],
  ['variable-length', `A=${'a'.repeat(100_000)}\n${lines(20, at => `B${at}=\${A}`)}`],
  ['depth', lines(600, at => `A${at}=\${A${at + 1}}`)],
])('an expansion beyond the limit %s is refused', (limit, text) => {
  expect(() => read(text)).toThrow(expect.objectContaining({ limit }))
})
