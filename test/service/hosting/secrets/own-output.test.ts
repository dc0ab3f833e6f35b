/** Masks leave the seeds, tokens and reports of the harness alone, and change no verdict. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it } from 'vitest'
import { noteReportFolder } from '../../../../src/base/secrets/run-names.ts'
import { addSecret, forgetSecrets, masked, maskedOutput } from '../../../../src/base/secrets/secrets.ts'
import { encodeLetters } from '../../../../src/base/names/letters.ts'
import { secretsOf, settingsInFolder } from '../../../../src/service/hosting/secrets/file-settings.ts'
import { experimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
import { GUARD } from '../../../long.ts'
import { project } from './dummies.ts'

afterEach(forgetSecrets)
afterAll(removeFolders)

const BYTES = Buffer.from('the plan of a failure')
const TOKEN = `t6${encodeLetters(BYTES)}`
const SEED = `a_s2${encodeLetters(BYTES, 'a_s2')}`
const KEY = 'DUMMY9xQ2mZ7rT4vK8pL3w'

const secretsInFile = (data: unknown): readonly string[] =>
  settingsInFolder(project({ 'a.json': JSON.stringify(data) }), [])
    .written.flatMap(secretsOf)
    .map(({ value }) => value)

it.each([
  ['a token', () => TOKEN],
  ['a seed', () => SEED],
  ['a token of real processes', () => experimentToken({ workload: 'a', anomaly: 'b', instances: 1, experiments: [] })],
])('%s is not masked, even if a setting has all or a part of it', (_, make) => {
  const name = make()
  for (const value of [name, name.slice(6, 24)]) addSecret({ name: 'KNOWN_BUG', value, source: 'environment' })
  expect(masked(`replay ${name}`)).toBe(`replay ${name}`)
})

it('a secret that only looks like a token is masked', () => {
  for (const value of [`t6${KEY}${KEY}`, `r5-${KEY}`]) {
    addSecret({ name: 'API_KEY', value, source: 'environment' })
    expect(maskedOutput(value)).toMatch(/^\[API_KEY/)
  }
})

it('the path of a report is not masked, but the same text elsewhere is', () => {
  noteReportFolder('out/build4711')
  addSecret({ name: 'BUILD', value: 'build4711', source: 'environment' })
  expect(maskedOutput('out/build4711/seed-a/report.html of build4711')).toBe(
    'out/build4711/seed-a/report.html of [BUILD]',
  )
})

it('a file of the user with a token has only its other secrets', () => {
  expect(secretsInFile({ token: TOKEN, seed: SEED, plan: { apiKey: KEY }, format: 1 })).toEqual([KEY])
})

it('no JSON file that a release has written is a source of secrets', () => {
  const released = join(import.meta.dirname, '../../../released')
  const files = filesIn(released).filter(file => /(?:\.trial|report|verdict|plan)\.json$/.test(file))
  expect(files.length).toBeGreaterThan(5)
  for (const file of files)
    expect(secretsInFile(JSON.parse(readFileSync(join(released, file), 'utf8'))), file).toEqual([])
})

const ACCOUNTS = [
  { id: '0b8f6c1e-52a7-4d39-9c41-7e2d5a90f3b6', currency: 'EUR' },
  { id: 'd41c97a2-86e0-4b5f-a3d8-19f6c07be524', currency: 'JPY' },
]

it(
  'a token does not pass once the rows of its fixture are swapped, and a result file changes no token',
  GUARD,
  async () => {
    const cwd = project({
      'package.json': '{ "type": "module" }',
      'accounts.json': JSON.stringify(ACCOUNTS),
      'client.js': `import { readFileSync } from 'node:fs'
      const accounts = JSON.parse(readFileSync('accounts.json', 'utf8'))
      export default () => async ({ value }) => accounts.find(({ id }) => id === value).currency`,
      'trial.config.ts': `import { readFileSync } from 'node:fs'
      import fc from 'fast-check'
      import { defineService } from 'kafka-trial'
      const ids = JSON.parse(readFileSync('accounts.json', 'utf8')).map(({ id }) => id)
      function* check(history) {
        for (const one of history) if (one.value === 'JPY') yield { anomaly: 'yen', title: 'Yen.', operations: [one] }
      }
      export default { workloads: [defineService({
        name: 'accounts', entry: './client.js', instances: 1, operations: [1, 1], checkers: [{ name: 'euros', check }],
        generator: fc.constant({ f: 'currency', value: ids[1] }),
      })] }`,
    })
    const run = [
      'run',
      '--seed',
      'a',
      '--seeds',
      '1',
      '--jobs',
      '1',
      '--brokers',
      '1',
      '--faults',
      'none',
      '--no-shrink',
    ]
    const failure = async () => {
      const { code, stdout, stderr } = await trial(
        cwd,
        ...run,
        '--conditions',
        'none',
        '--reporter',
        'pretty,json=results.json',
      )
      expect(code, stdout + stderr).toBe(1)
      const [{ token, report }] = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')).failures
      expect([stdout.includes(report), existsSync(join(cwd, report))]).toEqual([true, true])
      return token as string
    }
    const token = await failure()
    expect(await failure()).toBe(token)

    writeFileSync(join(cwd, 'accounts.json'), JSON.stringify(ACCOUNTS.toReversed()))
    const { code, stdout, stderr } = await trial(cwd, 'replay', token)
    expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('accounts.json')])
  },
)
