/** The examples as projects of a user, each with a mistake. Those that are right as they stand get one planted. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** What `pageOf` in `make-pages.mjs` needs to make a page. */
export interface Recipe {
  readonly name: string
  readonly args: readonly string[]
  /** Makes the project in a folder, and returns the path of its config file. */
  readonly project?: (folder: string) => string
  /** The page must name a cause and a fix. */
  readonly hasCause?: boolean
}

/**
 * Finding and shrinking these failures takes minutes, so their plans are stored. If one no longer fails, run
 * `trial run --until-failure` in its project, which `--pages` keeps, and store the new `repro.trial.json`.
 */
const replay = (name: string): string[] => ['replay', join(ROOT, `scripts/browser/plans/${name}.trial.json`)]

interface Example {
  /** Folder below `examples`. */
  readonly name: string
  /** The options of `defineService`, as source text. */
  readonly options: string
  readonly mistake: readonly [file: string, from: string | RegExp, to: string]
  /** It needs packages that this repository does not have. */
  readonly isInstalled?: boolean
  readonly hasCause?: boolean
}

const SERVICES: readonly Example[] = [
  {
    name: 'catalogue',
    options: `entry: './src/index.js', writes: [{ name: 'search-products' }], allowed: ['handled-twice'],
      feeds: [{ name: 'product-changes', value: id => ({ sku: String(id), title: 'Lamp', price: 1.5, tags: [] }) }]`,
    mistake: ['src/index.js', 'await producer.send({', 'void producer.send({'],
    hasCause: true,
  },
  {
    name: 'log-collector',
    options: `entry: './src/main.ts', writes: [{ name: 'clean-logs' }], allowed: ['handled-twice'],
      feeds: [{ name: 'logs', value: id => ({ id: String(id), host: 'web', level: 'info', text: 'started' }) }]`,
    mistake: ['src/main.ts', 'autocommit: false', 'autocommit: true'],
    isInstalled: true,
    hasCause: true,
  },
  {
    name: 'click-analysis',
    options: `entry: './src/main.ts', postgres: { migrations: './migrations' }, sinks: {},
      feeds: [{ name: 'clicks', value: id => ({
        id: '00000000-0000-4000-8000-aaaaa' + id, page: '/', visitor: 'ada', at: '2024-01-01T00:00:00Z' }) }]`,
    mistake: ['src/count-click.ts', 'rowCount === 1', 'rowCount !== null'],
    isInstalled: true,
    hasCause: true,
  },
  {
    name: 'work-queue',
    options: `entry: './src/main.ts', postgres: { migrations: './migrations' },
      env: { KAFKA_BROKERS: '{kafka}', PGHOST: 'postgres', PGUSER: 'postgres', PGDATABASE: 'postgres' },
      feeds: [{ name: 'jobs', value: id => ({ id, picture: 'a.png', width: 200 }) }]`,
    mistake: [
      'src/jobs.ts',
      /"SELECT id, picture, width FROM jobs .*SKIP LOCKED"/,
      `"UPDATE jobs SET state = 'taken' WHERE id = (SELECT min(id) FROM jobs WHERE state = 'waiting') RETURNING *"`,
    ],
  },
]

function copyExample(name: string, folder: string): void {
  const isKept = (path: string): boolean => !['node_modules', '.venv', 'target'].includes(basename(path))
  cpSync(join(ROOT, 'examples', name), folder, { recursive: true, filter: isKept })
}

function linkPackages(folder: string): void {
  for (const name of ['kafka-trial', 'kafkajs', 'pg', 'kafka-trial-pglite', 'fast-check']) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    if (!existsSync(link)) symlinkSync(name === 'kafka-trial' ? ROOT : join(ROOT, 'node_modules', name), link)
  }
}

/** The config is written last, so a project that has it is complete. */
const projectOf =
  (make: (folder: string) => string, file = 'trial.config.ts') =>
  (folder: string): string => {
    const config = join(folder, file)
    if (existsSync(config)) return config
    mkdirSync(folder, { recursive: true })
    const text = make(folder)
    linkPackages(folder)
    writeFileSync(config, text)
    return config
  }

const configOf = (name: string, options: string): string =>
  `import { defineService } from 'kafka-trial'
export default { workloads: [defineService({ name: '${name}', ${options} })] }\n`

function serviceRecipe({ name, options, mistake, isInstalled = false, hasCause = false }: Example): Recipe {
  const project = projectOf(folder => {
    copyExample(name, folder)
    if (isInstalled) execFileSync('npm', ['install', '--omit=dev', '--ignore-scripts', '--silent'], { cwd: folder })
    const [file, from, to] = mistake
    writeFileSync(join(folder, file), readFileSync(join(folder, file), 'utf8').replace(from, to))
    return configOf(name, options)
  })
  return { name: `the example ${name}`, args: replay(name), project, hasCause }
}

/** Its definition stands in a test, which becomes a config. Vitest's `expect` works only in its runner. */
const refunds = projectOf(folder => {
  copyExample('refunds', folder)
  return readFileSync(join(folder, 'refunds.test.ts'), 'utf8')
    .replace(/^import .*vitest'\n/gm, '')
    .replace(/^import \* as fc/m, "import assert from 'node:assert/strict'\n$&")
    .replace('expect(row).toEqual(', 'assert.deepEqual({ ...row }, ')
    .replace(/^test\(.*/m, 'export default { workloads: [refunds] }')
})

const script = (name: string): Recipe => ({
  name: `the example ${name}`,
  args: [...replay(name), '--config', 'examples/trial.config.ts'],
})

export const EXAMPLES: readonly Recipe[] = [
  ...SERVICES.map(serviceRecipe),
  { name: 'the example refunds', args: replay('refunds'), project: refunds },
  ...['orders-to-database-careless', 'orders-to-database-eager'].map(script),
]

const PAYOUTS = `import { randomUUID } from 'node:crypto'
import { Kafka, logLevel } from 'kafkajs'

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'payouts' })
consumer.on(consumer.events.CRASH, () => process.exit(1))
await consumer.connect()
await consumer.subscribe({ topic: 'refunds', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    const headers = { 'idempotency-key': randomUUID(), authorization: 'Bearer correct-horse' }
    console.log('paying', String(message.value))
    await fetch('http://bank.example/transfers', { method: 'POST', headers, body: String(message.value) })
  },
})
`

/** Its check names no record, and gives its anomaly a name that the catalogue has for something else. */
export const OWN_CHECK: Recipe = {
  name: 'an own check',
  args: replay('payouts'),
  project: projectOf(folder => {
    writeFileSync(join(folder, 'payouts.mjs'), PAYOUTS)
    const options = `entry: './payouts.mjs', defaultCheck: false, records: [2, 2],
      feeds: [{ name: 'refunds', value: id => ({ id, cents: 500 }) }],
      *check({ log, calls }) {
        const [moved, asked] = [calls.length * 500, Object.values(log).flat().length * 500]
        if (moved > asked) yield { anomaly: 'wrong-total', title: \`The bank moved \${moved} cents, not \${asked}.\` }
      }`
    return configOf('payouts', options)
  }),
}

/** The README's property suite. As with `refunds`, its test becomes a config. */
export const SUITE: Recipe = {
  name: 'a service in a property suite',
  args: replay('wallet'),
  project: projectOf(folder => {
    copyExample('wallet', folder)
    return readFileSync(join(folder, 'wallet.test.ts'), 'utf8')
      .replace(/^import .*vitest'\n/gm, '')
      .replace(/^test\(.*/m, 'export default { workloads: [wallet] }')
  }),
}

const RELAY = `import { Kafka, logLevel } from 'kafkajs'

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'relay', sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 200 })
const producer = kafka.producer()
await Promise.all([consumer.connect(), producer.connect()])
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({
  autoCommit: false,
  eachMessage: async ({ topic, partition, message }) => {
    await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
    await producer.send({ topic: 'shipments', messages: [{ value: message.value }] })
  },
})
`

/** A real process that needs only Node. It commits before it sends. */
export const REAL_PROCESS: Recipe = {
  name: 'a real process',
  args: ['run', 'relay', '--seed', '1', '--scenario', 'kill before Produce shipments'],
  project: projectOf(folder => {
    writeFileSync(join(folder, 'relay.mjs'), RELAY)
    const options = `command: ['node', 'relay.mjs'], writes: [{ name: 'shipments' }],
      feeds: [{ name: 'orders', value: id => ({ id }) }]`
    return configOf('relay', options)
  }),
}

const MAVEN = 'mvn --quiet package'
const LANGUAGES = [
  [
    'python-invoices',
    'python-check-then-insert',
    'python3 -m venv .venv && .venv/bin/pip install -qr requirements.txt',
  ],
  ['go-webhooks', 'go-error-only-logged', 'go build'],
  ['spring-shipping', 'spring-send-not-awaited', MAVEN],
  ['streams-numbering', 'streams-no-changelog', MAVEN],
  ['node-receipts', 'confluent-commit-before-send', 'npm install'],
] as const

/** Real processes: they need their toolchains and network namespaces, and run in real time. */
export const LANGUAGE_EXAMPLES: readonly Recipe[] = LANGUAGES.map(([name, workload, build]) => ({
  name: `the example ${name}`,
  args: ['run', workload, '--seed', '1'],
  project: projectOf(folder => {
    // The config defines the services of all languages.
    for (const [other] of LANGUAGES) copyExample(other, join(folder, other))
    execFileSync('sh', ['-c', build], { cwd: join(folder, name) })
    return readFileSync(join(ROOT, 'examples/languages.config.ts'), 'utf8')
  }),
}))
