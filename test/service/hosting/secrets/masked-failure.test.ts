// @module-tag guard
/** The failure of a suite whose input has secrets can be read, shared and repeated. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { decodeToken } from '../../../../src/stored/tokens/decode-token.ts'
import { filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
import { dummiesIn, project } from './dummies.ts'

afterEach(() => void vi.unstubAllEnvs())
afterAll(removeFolders)

const configWith = (harmless: string): string => `import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { defineService } from 'kafka-trial'
const [first, second] = JSON.parse(readFileSync('accounts.json', 'utf8')).map(({ id }) => id)
export default { workloads: [defineService({
  name: 'accounts', entry: './client.mjs', ${harmless}
  generator: fc.constant({ f: 'read', value: [first, second, process.env.PARTNER_DOOR] }),
  checkers: [{ name: 'own', *check(history) {
    const wrong = history.find(({ type, value }) => type === 'ok' && value[0] !== first)
    if (wrong) yield { anomaly: 'swapped', title: 'read got ' + wrong.value + '.', operations: [wrong] }
  } }],
})] }`

const FILES = {
  'client.mjs': 'export default () => async ({ value }) => value.toReversed()',
  'accounts.json': '[{ "id": "DUMMY-0b8f6c1e52a74d39" }, { "id": "DUMMY-d41c97a286e04b5f" }]',
  '.env': 'PERMISSION=read\n',
  'trial.config.ts': configWith(''),
}

it('tells the values apart, names their sources, and has a token that replays where they are', async () => {
  vi.stubEnv('PARTNER_DOOR', 'DUMMY-winter-garden')
  const cwd = project(FILES)
  const flags = ['--seed', 'a', '--seeds', '1', '--jobs', '1', '--faults', 'none', '--shrink-budget', '8']
  const { code, stdout, stderr } = await trial(cwd, 'run', ...flags, '--out', 'out')
  const title = 'FAIL swapped  read got [PARTNER_DOOR],[id~2],[id].'
  expect([code, stdout], stderr).toEqual([1, expect.stringContaining(title)])
  expect(stdout).toMatch(/\n {2}warning Masked: .*\[id\],\s+\[id~2\]\s+from\s+accounts\.json/)
  const token = /\bt7\w{40,}/.exec(stdout)![0]
  const files = filesIn(join(cwd, 'out'))
  const leaks = files.filter(file => dummiesIn(readFileSync(join(cwd, 'out', file))).length > 0)
  expect([...leaks, ...dummiesIn(stdout + stderr + JSON.stringify(decodeToken(token)))]).toEqual([])

  const clone = project(FILES)
  const planFile = join(
    cwd,
    'out',
    files.find(file => file.endsWith('repro.trial.json'))!,
  )
  for (const name of [token, planFile])
    expect(await trial(clone, 'replay', name, '--no-report')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(title),
    })

  writeFileSync(join(clone, 'trial.config.ts'), configWith("harmless: ['accounts.json'],"))
  expect((await trial(clone, 'replay', token, '--no-report')).stdout).toContain('[PARTNER_DOOR],DUMMY-d41c97a286e04b5f')

  vi.stubEnv('PARTNER_DOOR', '')
  const missing = await trial(clone, 'replay', token, '--no-report')
  expect(missing).toMatchObject({ code: 64, stderr: expect.stringContaining('PARTNER_DOOR from the environment') })
})
