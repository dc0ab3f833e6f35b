/** Tests `trial init`: what it writes can run, and what exists stays. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from './run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

it('writes a config file that runs, and a workflow', LONG, async () => {
  const cwd = emptyFolder()
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  expect(await trial(cwd, 'init', '--workflow')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^wrote trial\.config\.ts\nwrote \S+kafka-trial\.yml\nnext: .* run\n$/),
    stderr: '',
  })
  const workflow = readFileSync(join(cwd, '.github/workflows/kafka-trial.yml'), 'utf8')
  expect(workflow).toContain('- run: npx trial run')
  expect(await trial(cwd, 'run', '--list', '--seeds', '1')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^\w+ billing: /),
  })
})

it('keeps existing files, and says that the package is not installed', async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'trial.config.js'), 'mine')
  expect(await trial(cwd, 'init')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^trial\.config\.js .*\n.* doctor\n$/),
    stderr: expect.stringContaining('npm install --save-dev'),
  })
  expect(readFileSync(join(cwd, 'trial.config.js'), 'utf8')).toBe('mine')
}, 120_000)

it('starts each --program with its command', async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'order.json'), '{ "orderId": 1 }')
  const programs = ['--program', 'orders=ruby orders.rb', 'stock=ruby stock.rb', '--program', 'mails=ruby mails.rb']
  const { code } = await trial(cwd, 'init', '--no-try', '--request', 'POST /orders=order.json', ...programs)
  expect(code).toBe(0)
  const config = readFileSync(join(cwd, 'trial.config.ts'), 'utf8')
  for (const name of ['orders', 'stock', 'mails']) expect(config).toContain(`command: ['ruby', '${name}.rb']`)
}, 120_000)
