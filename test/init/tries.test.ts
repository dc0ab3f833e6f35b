/** Tests `trial init` with running services: what it learns by watching them, and what it says when it cannot. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { wrappedLine } from '../../src/base/text/wrap.ts'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { GUARD, LONG } from '../long.ts'
import { configIn, installed, program } from './projects.ts'

afterAll(removeFolders)

const CALL = "await fetch('http://localhost:4000/labels', { method: 'POST', body: String(record.parcelId) })"

it('learns topics from settings and patterns, unusual ports, and which topic has no side effect', LONG, async () => {
  const cwd = installed({
    '.env.example': 'INPUT=parcels\n',
    'main.js': program({
      brokers: "['localhost:9097']",
      before: "const settings = new Map().set('in', process.env['IN' + 'PUT']), topicPattern = /^ping-/",
      topics: "[settings.get('in'), topicPattern]",
      handler: `if (topic === 'parcels') ${CALL}`,
    }),
  })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--progress', 'none')
  const config = configIn(cwd)
  expect(config).not.toContain('maxFailures')
  expect(config).toContain("ports: { 4000: 'http', 9097: 'kafka' }")
  expect(config).toMatch(/name: 'parcels', value: id => \({ parcelId: /)
  expect(config).toMatch(/name: 'ping-trial',[^\]]* \/\/ checked: false/)
  expect(stdout).toMatch(/\nto decide .* ping-trial had no result[^]*\nnext: \S.* run\n$/)
  const lines = (stderr + stdout).trimEnd().split('\n')
  expect(lines.flatMap(line => wrappedLine(line)).length, stdout).toBeLessThanOrEqual(19)
  expect(code).toBe(2)
})

it(
  'finds a database at an unusual port, the NODE_ENV that creates one table and the file with the other',
  LONG,
  async () => {
    const cwd = installed({
      'docker/init.sql': 'CREATE DATABASE post;\n\\c post\nCREATE TABLE routes (id text);',
      'main.js': program({
        before: `const pool = new (require('pg').Pool)({ host: 'db', port: 7000, user: 'me' })
        if (process.env.NODE_ENV !== 'production') await pool.query('CREATE TABLE IF NOT EXISTS parcels (id text PRIMARY KEY)')
        await pool.query('SELECT * FROM routes, parcels')`,
        handler: "await pool.query('INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING', [record.parcelId])",
      }),
    })
    const { code } = await trial(cwd, 'init')
    expect(configIn(cwd)).toMatch(/NODE_ENV: 'development'.* ports: { 7000: 'postgres' }.* migrations: '.\/docker'/)
    expect(code).toBe(0)
  },
)

const connects = (port: number, greeting: string): string =>
  `await new Promise((_, fail) => require('node:net').connect(${port}, 'store').on('error', fail).on('close', fail).write(${greeting}))`

it.each([
  ['Cassandra', { 'main.js': program({ before: connects(9_042, "''") }) }],
  ['RabbitMQ', { 'main.js': program({ before: connects(7_000, "'AMQP0091'") }) }],
  ['node-rdkafka', { 'main.js': "new (require('node-rdkafka').KafkaConsumer)()" }],
  ['real process', { 'main.js': program({ before: "const { PrismaClient } = require('@prisma/client')" }) }],
])('names %s for a service that cannot run, and writes no config', LONG, async (name, files) => {
  const cwd = installed(files)
  expect(await trial(cwd, 'init')).toMatchObject({ code: 2, stdout: expect.stringContaining(name) })
  expect(existsSync(join(cwd, 'trial.config.ts'))).toBe(false)
})

it('runs a service with commitSync as a real process, also where this package is not installed', LONG, async () => {
  const cwd = installed({
    'node_modules/node-rdkafka/index.js': "module.exports = require('kafkajs')",
    'main.js': `${program({ brokers: "process.env.BROKER_LIST.split(',')", handler: CALL }).replace('kafkajs', 'node-rdkafka')}
        exports.commit = consumer => consumer.commitSync()`,
  })
  rmSync(join(cwd, 'node_modules/kafka-trial'))
  expect(await trial(cwd, 'init')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('`commitSync` blocks the event loop'),
  })
  for (const part of ["command: ['node', 'main.js']", "BROKER_LIST: '{kafka}'", "name: 'parcels'", 'parcelId: `'])
    expect(configIn(cwd)).toContain(part)
  expect(await trial(cwd, 'list', 'workloads')).toMatchObject({ code: 0, stdout: expect.stringContaining('parcels') })
})

it('says what to write for a service that subscribes to nothing, without the values of its .env', GUARD, async () => {
  const cwd = installed({
    '.env': 'API_TOKEN=hunter2-of-parcels\n',
    'main.js': "require('kafkajs'); console.log('settings:', require('node:fs').readFileSync('.env', 'utf8'))",
  })
  const { code, stdout, stderr } = await trial(cwd, 'init')
  expect(stdout).toMatch(/failed +started/)
  expect(stdout).toContain('settings: API_TOKEN=')
  expect(stdout).toContain("entry: './FILE'")
  expect(stdout + stderr + configIn(cwd)).not.toMatch(/hunter2/)
  expect(code).toBe(2)
})

it('tells the failure of the program that the project starts, and does not run another file', LONG, async () => {
  const cwd = installed({ 'main.js': program({ before: 'process.exit(1)' }), 'src/worker.js': program({}) })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--verbose')
  expect(stdout + stderr).toMatch(/not run .*src\/worker.js/)
  expect(configIn(cwd)).toContain("entry: './main.js'")
  expect(code).toBe(2)
})

it('lists the consumers of a workspace, and takes the one that --service names', LONG, async () => {
  const cwd = installed({
    'apps/bills/src/main.js': program({}),
    'apps/mails/src/main.js': program({ topics: "['letters']" }),
  })
  expect(await trial(cwd, 'init', '--service', 'fines')).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('bills, mails'),
  })
  const { code, stdout } = await trial(cwd, 'init', '--no-try', '--service', 'mails')
  expect(stdout).toMatch(/not run +bills \(apps\/bills\/src\/main.js\)/)
  expect(configIn(cwd)).toMatch(/entry: '.\/apps\/mails\/src\/main.js'.* feeds: \[{ name: 'letters' }\]/)
  expect(code).toBe(0)
})
