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
    stdout: 'trial.config.js exists and stays as it is\n',
    stderr: expect.stringContaining('npm install --save-dev'),
  })
  expect(readFileSync(join(cwd, 'trial.config.js'), 'utf8')).toBe('mine')
}, 120_000)

/** A service with kafkajs, in a project that has this package. */
function project(handler: string): string {
  const cwd = emptyFolder()
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  symlinkSync(join(ROOT, 'node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'))
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ name: 'billing', scripts: { start: 'node billing.js' } }))
  writeFileSync(
    join(cwd, 'billing.js'),
    `const { Kafka } = require('kafkajs')
    const kafka = new Kafka({ brokers: ['localhost:9092'], logLevel: 1 })
    const [consumer, producer] = [kafka.consumer({ groupId: 'billing' }), kafka.producer()]
    async function main() {
      await producer.connect()
      await consumer.connect()
      await consumer.subscribe({ topic: 'orders', fromBeginning: true })
      await consumer.run({ eachMessage: async ({ message }) => {
        const order = JSON.parse(message.value.toString())
        ${handler}
      } })
    }
    main()`,
  )
  return cwd
}

it('writes a config file for the service of the project, and tries it', LONG, async () => {
  const cwd = project("await producer.send({ topic: 'bills', messages: [{ value: `bill for ${order.orderId}` }] })")
  expect(await trial(cwd, 'init')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^wrote trial\.config\.ts\nit assumes:\n[\s\S]*\btried it once, without faults: (?:all \d+ records|it works)[\s\S]*\nnext: .* run\n$/,
    ),
  })
  expect(readFileSync(join(cwd, 'trial.config.ts'), 'utf8')).toContain(
    "feeds: [{ name: 'orders', value: id => JSON.stringify({ orderId: id }) }]",
  )
})

it('shows what a service printed that does not work yet', LONG, async () => {
  const cwd = project("console.log('no tax rate for', order.country)")
  const { stdout } = await trial(cwd, 'init')
  expect(stdout).toContain('it does not work yet: ')
  expect(stdout).toMatch(/\nnext: correct trial\.config\.ts/)
  expect(stdout).toMatch(/\nthe service printed at last:\n[\s\S]*\n {2}no tax rate for DE\n/)
  expect(await trial(project(''), 'init', '--no-try')).toMatchObject({ stdout: expect.not.stringContaining('tried') })
})
