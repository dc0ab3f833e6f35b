/** The lines of the user's code that a report keeps. */
import { afterEach, expect, it } from 'vitest'
import { codeExcerpts } from '../../reports/code-excerpts.ts'
import { frameOf } from '../../reports/page/code-frame.ts'
import { addSecret, forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { pathBelow, pathNamed } from '../../workloads/user/scripts/user-place.ts'

afterEach(forgetSecrets)

const LINES = Array.from({ length: 40 }, (_, index) => `    line(${index + 1})`).join('\r\n')

it('keeps only lines near a place, and nothing of unknown files and lines', () => {
  const code = codeExcerpts(['a.ts:2', 'a.ts:30', 'b.ts:41', 'gone.ts:1'], file =>
    file === 'gone.ts' ? undefined : LINES,
  )
  expect(Object.keys(code)).toEqual(['a.ts'])
  expect(Array.from({ length: 40 }, (_, index) => index + 1).filter(line => !(line in code['a.ts']!))).toEqual([
    15, 16, 17,
  ])
  const frame = frameOf(code, 'a.ts', [20], 1)
  expect(frame.map(({ number, isMarked, pieces }) => [number, isMarked, pieces[0]![0]])).toEqual([
    [19, false, 'line(19)'],
    [20, true, 'line(20)'],
    [21, false, 'line(21)'],
  ])
})

it.each([
  "connect('s3cr3t-of-env')",
  `${' '.repeat(190)}f('s3cr3t-of-env')`,
  "sasl: { username: 'u', password: 's3cr3t' }",
  'const API_KEY = "s3cr3t"',
  "headers: { 'Authorization': `Bearer s3cr3t` }",
  "process.env.CLIENT_SECRET ?? 's3cr3t'",
  "new Pool({ connectionString: 'postgres://u:s3cr3t@db/shop' })",
])('masks the secret in %s', line => {
  addSecret({ name: 'KEY', value: 's3cr3t-of-env', source: 'environment' })
  const shown = codeExcerpts(['a.ts:1'], () => line)['a.ts']![1]!
  expect(shown).not.toContain('s3cr3t')
  expect(shown).toMatch(/\*\*\*|\[KEY\]/)
})

it('finds a file outside of the folder by its name, unless another has that name', () => {
  expect(pathNamed('/p/trial', pathBelow('/p/trial', '/p/src/main.ts'))).toBe('/p/src/main.ts')
  expect(pathNamed('/p/trial', pathBelow('/p/trial', '/p/trial/main.ts'))).toBeUndefined()
})
