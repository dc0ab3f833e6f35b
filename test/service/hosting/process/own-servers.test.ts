/** `trial init` and `trial run` beside the user's own servers: with isolation, with the fallback, and without. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import type { Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { emptyFolder, ENTRY, realFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { requireNamespaces, type Machine, trialOn } from './decoys.ts'

afterAll(removeFolders)

const LAPTOP = [5432, 6379, 8080]
/** Without the trial's preload, Node connects as a program in any other language does. */
const COMMAND = ['env', '-u', 'NODE_OPTIONS', process.execPath, 'main.cjs']

const marks = realFolder()
/** This file lies outside the project, where a process can still write. */
const started = (project: string): string => join(marks, basename(project))

/** A consumer that first flushes the cache at this address. */
function project(cache: string, brokers = 'process.env.KAFKA_BROKERS'): string {
  const folder = emptyFolder()
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(join(PACKAGE, 'node_modules/kafkajs'), join(folder, 'node_modules/kafkajs'))
  writeFileSync(
    join(folder, 'main.cjs'),
    `require('fs').writeFileSync(${JSON.stringify(started(folder))}, '')
    require('net').connect(${cache}).on('error', () => {}).resume().end('*1\\r\\n$7\\r\\nFLUSHDB\\r\\n')
    const consumer = new (require('kafkajs').Kafka)({ brokers: ${brokers}.split(',') }).consumer({ groupId: 'a' })
    const eachMessage = ({ message }) => fetch(process.env.HOOK, { method: 'PUT', body: message.value })
    consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))`,
  )
  return folder
}

const configure = (cwd: string, fields: object): void =>
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify({ name: 'a', command: COMMAND, ...fields })})] }`,
  )

/** A service connects at its start, so further trials would show nothing more. */
const CALM = '--seed a --faults none --conditions none'

async function run(machine: Machine, cwd: string, ...flags: readonly string[]) {
  const usual = `${CALM} --feed orders --instances 1 --add-reporter json=result --env HOOK={http} REDIS_HOST=cache`
  const outcome = await trialOn(machine, cwd, 'run', ...usual.split(' '), ...flags, '--', ...COMMAND)
  const passes: readonly Sweep[] = outcome.code > 2 ? [] : JSON.parse(readFileSync(join(cwd, 'result'), 'utf8')).passes
  return { ...outcome, network: passes[0]?.network, hasStarted: existsSync(started(cwd)) }
}

const REFUSED = [{ host: 'localhost', port: 6379, protocol: 'redis' }]
const HOST_ONLY = '6379, process.env.REDIS_HOST'

describe.skipIf(process.platform !== 'linux')("beside the user's servers", LONG, () => {
  beforeAll(requireNamespaces)

  it.each<[string, Partial<Machine>]>([
    ['as the user of the tests', {}],
    ['as an ordinary user', { prefix: ['unshare', '--map-user=1000', '--map-group=1000'] }],
    ['without nft', { without: 'nft' }],
  ])('an isolated service works with its own addresses, %s', GUARD, async (_, machine) => {
    const outcome = await run({ decoys: LAPTOP, ...machine }, project(HOST_ONLY, "'kafka:9092'"))
    expect(outcome, outcome.output).toMatchObject({
      code: 0,
      reached: [],
      network: { kind: 'isolated', refused: REFUSED },
    })
    expect(outcome.output).toContain("isolate: { passThrough: ['localhost:6379'] }")
  })

  it.each([
    ['localhost:6379', [6379], ''],
    ['localhost:6380', [6380], ''],
    ['shop.rds.test', [], 'endpoint = shop.rds.test'],
    ['localhost:8080', [8080], 'payments = http://localhost:8080/charges'],
    ['db.example.test', [], 'sqlalchemy.url = postgresql://app@db.example.test/app'],
  ])(
    'without namespaces nothing starts if it could reach %s, despite --allow-unisolated',
    GUARD,
    async (server, decoys, setting) => {
      const cwd = project(HOST_ONLY)
      writeFileSync(join(cwd, 'app.ini'), setting)
      const outcome = await run({ decoys, without: 'unshare' }, cwd, '--allow-unisolated')
      expect(outcome).toMatchObject({
        code: 64,
        reached: [],
        hasStarted: false,
        output: expect.stringContaining(server),
      })
    },
  )

  it('without namespaces, `passThrough` does not open other HTTPS hosts', GUARD, async () => {
    const cwd = project(HOST_ONLY)
    configure(cwd, { isolate: { passThrough: ['localhost:5672'] } })
    writeFileSync(join(cwd, 'app.ini'), 'payments = https://pay.test/charges')
    const outcome = await trialOn({ decoys: [], without: 'unshare' }, cwd, 'run', '--allow-unisolated')
    expect(outcome).toMatchObject({ code: 64, output: expect.stringContaining('pay.test:443') })
  })

  it('the flag starts it all the same, the free default ports are held, and an unused database is told', async () => {
    const cwd = project(HOST_ONLY, "'localhost:9092'")
    const flags = ['--allow-real-servers', '--postgres']
    const outcome = await run({ decoys: [3306], without: 'unshare' }, cwd, ...flags)
    const network = { kind: 'fallback', refused: REFUSED, unusedDatabases: ['postgres'] }
    expect(outcome, outcome.output).toMatchObject({ code: 0, reached: [], network })
  })

  it.each([
    [HOST_ONLY, []],
    ["6379, 'localhost'", ['localhost:6379']],
  ])('a definition with `isolate: false` runs after a warning, and connect(%s) reaches %j', async (cache, reached) => {
    const cwd = project(cache)
    const env = { HOOK: '{http}', REDIS_HOST: 'cache' }
    configure(cwd, { isolate: false, instances: 1, feeds: [{ name: 'orders' }], env })
    const outcome = await trialOn({ decoys: LAPTOP }, cwd, 'run', ...CALM.split(' '))
    expect(outcome.code, outcome.output).toBe(0)
    // The reference run starts the service again, so it connects more than once.
    expect([...new Set(outcome.reached)]).toEqual(reached)
    expect(outcome.output).toMatch(/^warning: .*localhost:5432.*localhost:6379/m)
  })

  it.each([
    [[], [], /a connection to localhost:6379 was refused/],
    [['--allow-real-servers'], ['localhost:6379'], /can reach your servers/],
  ])('a client library with the flags %j reaches %j', async (flags, reached, warning) => {
    const cwd = emptyFolder()
    writeFileSync(
      join(cwd, 'main.cjs'),
      "require('net').connect(6379, 'localhost').on('error', () => {}).end('PING\\r\\n')",
    )
    const words = ['client', '--producer', COMMAND.join(' '), '--faults', 'none', ...flags]
    const outcome = await trialOn({ decoys: LAPTOP }, cwd, ...words)
    expect([...new Set(outcome.reached)], outcome.output).toEqual(reached)
    expect(outcome.output).toMatch(warning)
  })

  it.each([undefined, 'unshare'] as const)(
    '`init` migrates no real database (failing tool: %s)',
    GUARD,
    async without => {
      const cwd = emptyFolder()
      mkdirSync(join(cwd, '.venv/bin'), { recursive: true })
      const files = {
        'requirements.txt': 'confluent-kafka\npsycopg2\nalembic\n',
        'main.py':
          'import psycopg2\nfrom confluent_kafka import Consumer\nConsumer({}).subscribe(["orders"])\nwhile True: pass\n',
        'alembic.ini': 'sqlalchemy.url = postgresql://app@localhost:5432/app\n',
        '.venv/pyvenv.cfg': '',
        // The tests need only Node, so this interpreter only makes the connection that alembic would.
        '.venv/bin/python': `#!/bin/sh\n[ "$2" = alembic ] || exit 1\nNODE_OPTIONS= exec '${process.execPath}' -e "
        net.connect(5432, 'localhost', () => { fs.writeFileSync('${started(cwd)}', ''); process.exit() })"`,
      }
      for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o755 })
      const { reached, output } = await trialOn({ decoys: LAPTOP, without }, cwd, 'init', '--allow-unisolated')
      const config = readFileSync(join(cwd, 'trial.config.ts'), 'utf8')
      expect(reached).toEqual([])
      expect([existsSync(started(cwd)), config.includes('alembic')], output).toEqual([!without, !without])
    },
  )
})
