/** Tests `trial init` in projects whose source does not tell the topics: it never writes the sample workload. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial, trials } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const MANIFEST = JSON.stringify({ name: 'parcels', scripts: { start: 'node main.js' }, dependencies: { kafkajs: '2' } })

function project(files: Readonly<Record<string, string>>): string {
  const cwd = emptyFolder()
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  symlinkSync(join(ROOT, 'node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'))
  for (const [file, text] of Object.entries({ 'package.json': MANIFEST, ...files }))
    writeFileSync(join(cwd, file), text)
  return cwd
}

const configIn = (cwd: string): string => readFileSync(join(cwd, 'trial.config.ts'), 'utf8')

const KAFKA = `const { Kafka } = require('kafkajs')
  const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })`

it(
  'takes topics and group from the requests of a service that has them in settings and creates no topic',
  LONG,
  async () => {
    const cwd = project({
      '.env.example': 'PARCEL_TOPIC=parcels\n',
      'main.js': `${KAFKA}
      const settings = new Map().set('in', process.env.PARCEL_TOPIC).set('out', 'labels').set('group', 'sorters')
      const consumer = kafka.consumer({ groupId: settings.get('group'), allowAutoTopicCreation: false })
      const producer = kafka.producer()
      async function main() {
        await producer.connect()
        await consumer.connect()
        await consumer.subscribe({ topic: settings.get('in'), fromBeginning: true })
        await consumer.run({ eachMessage: ({ message }) => producer.send({ topic: settings.get('out'), messages: [message] }) })
      }
      main()`,
    })
    const { code, stdout } = await trial(cwd, 'init')
    expect(configIn(cwd)).toContain("feeds: [{ name: 'parcels' }],")
    expect(configIn(cwd)).toContain("writes: [{ name: 'labels' }],")
    expect(stdout).toMatch(/\n +group +sorters /)
    expect(stdout).toMatch(/topic labels: (\d+) of \1 records.*\nnext: \S.* run\n$/)
    expect(code).toBe(0)

    const config = configIn(cwd).replace(
      "{ name: 'labels' }]",
      "{ name: 'labels' }, { name: 'returns' }], records: [4, 4]",
    )
    writeFileSync(join(cwd, 'trial.config.ts'), config)
    const run = await trial(
      cwd,
      ...'run --seed 1 --seeds 1 --jobs 1 --faults none --add-reporter json=run.json'.split(' '),
    )
    expect(run.stdout).toContain('topic returns: 0 of 4 records')
    expect(JSON.parse(readFileSync(join(cwd, 'run.json'), 'utf8'))).toMatchObject({
      valid: 1,
      sideEffects: [
        {
          workload: 'parcels',
          records: 4,
          places: [
            { place: 'topic labels', reached: 4 },
            { place: 'topic returns', reached: 0, isRequired: false },
          ],
        },
      ],
    })
  },
)

it('shows what a service printed that subscribes to nothing, without the values of its .env', async () => {
  const cwd = project({
    '.env': 'API_TOKEN=hunter2-of-parcels\n',
    'main.js': `${KAFKA}; console.log('settings:', require('node:fs').readFileSync('.env', 'utf8'))`,
  })
  const { stdout } = await trial(cwd, 'init')
  expect(stdout).toContain('settings: API_TOKEN=')
  expect(stdout).not.toContain('hunter2')
  expect(stdout).not.toContain('next:')
}, 480_000)

it('says what to write while no topic is known, and `trial run` does not pass', LONG, async () => {
  const projects = [
    { 'main.js': `${KAFKA}; kafka.consumer({ groupId: 'audit' }).subscribe({ topics: [/^tenant-/] })` },
    { 'main.js': `${KAFKA}; kafka.producer().send({ topic: 'jobs', messages: [] })` },
    { 'main.js': `${KAFKA}; const groupId = 'sorters'; kafkaConsumer.consume(groupId, handle)` },
    { 'main.js': `${KAFKA}; consumer.subscribe(process.env.KAFKA_GROUP_ID ?? 'a')`, '.env': 'KAFKA_GROUP_ID=sorters' },
    {
      'main.js': `${KAFKA}; kafka.consumer({ groupId: 'audit' }).subscribe({ topic: settings.get('topic') })`,
      'tool.js': `${KAFKA}; kafka.consumer({ groupId: 'tool' }).subscribe({ topic: 'known' })`,
    },
    { 'main.js': "require('our-messaging').start()" },
    {},
  ].map(project)
  const outcomes = await trials(
    projects.flatMap(cwd => [
      { cwd, args: ['init', '--no-try'] },
      { cwd, args: ['run', '--seeds', '1', '--jobs', '1'] },
    ]),
  )
  projects.forEach((cwd, index) => {
    expect(configIn(cwd)).toMatch(/defineService\([\s\S]*\n +feeds: \[\],\n/)
    expect(outcomes[2 * index]!.stdout).toMatch(/\n +feeds: \[\{ name: 'YOUR_TOPIC' \}\],\n$/)
    expect(outcomes[2 * index + 1]!.code).toBe(64)
  })
})
