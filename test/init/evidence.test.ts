/** Tests that `trial init` and `trial doctor` put what they have observed before what they guess. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { isSameSink } from '../../src/base/names/sink-name.ts'
import { findCommands } from '../../src/init/command/find-commands.ts'
import { adviceFor, type Symptoms } from '../../src/init/doctor/advice.ts'
import { finalDraft, surmiseService } from '../../src/init/learn-service.ts'
import { ProgramCode } from '../../src/init/parsers/code/program-code.ts'
import { mayReplace } from '../../src/init/project/program-choice.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { topicsIn } from '../../src/init/project/source-topics.ts'
import { resolveService } from '../../src/service/definition/resolve-service.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { emptyFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, CONSUMER, installed, observed, program, serviceOf } from './projects.ts'

afterAll(removeFolders)

it.each([
  ['table "Ticket"', 'table ticket', true],
  ['table "Shop"."Order Items" in a.db', 'table order items', true],
  ['table "Order Items"', 'table "Order Notes"', false],
])('compares %s with %s', (one, other, isSame) => {
  expect(isSameSink(one, other)).toBe(isSame)
})

it.each([
  ['a.js', "const health = new EventEmitter(); health.emit('error', e); res.send('failed'); redis.publish('dlq')", []],
  ['a.js', "const out = new Kafka.Producer(); out.produce('failed')", ['failed']],
  ['a.js', "function publish(to) { out.send({ topic: to }) }; publish('failed')", ['failed']],
  ['a.ts', "class A { constructor(private out: ClientKafka) {} f() { this.out.emit('failed') } }", ['failed']],
  ['a.py', "out = KafkaProducer()\nout.send('failed')\nsocket.send('error')", ['failed']],
  ['A.java', 'class A { KafkaTemplate<K, V> out; void f() { out.send("failed"); mail.send("error"); } }', ['failed']],
  ['A.kt', 'fun f(b: StreamsBuilder) { val s = b.stream("in"); s.filter(p).to("failed") }', ['failed']],
  ['A.kt', 'class A(private val out: KafkaTemplate<K, V>) { fun f() { out.send("failed") } }', ['failed']],
])('takes a topic only from a call that leads to Kafka, in %s: %s', (file, text, topics) => {
  expect(topicsIn(new ProgramCode(projectOf({ [file]: text }), [file]))).toEqual(topics)
})

it('ranks the consumer that is started above a file with a likelier name or folder', () => {
  const manifest = JSON.stringify({ scripts: { start: 'node main.js' } })
  expect(serviceOf({ 'package.json': manifest, 'main.js': CONSUMER, 'worker.js': CONSUMER }).entry.file).toBe('main.js')
  const python = "from kafka import KafkaConsumer\nif __name__ == '__main__':\n  KafkaConsumer('orders')"
  const files = { 'requirements.txt': 'kafka-python', 'scripts/bill.py': python, 'worker.py': python }
  const project = projectOf({ ...files, Procfile: 'app: python scripts/bill.py' })
  expect(findCommands({ project, root: emptyFolder() })[0]!.main).toBe('scripts/bill.py')
})

it('goes on to the program of another script only after a program that is no consumer', () => {
  const first = { main: 'main.js', folder: '', isConsumer: true, isStarted: true }
  const worker = { ...first, main: 'worker.js' }
  const tries = [{}, { ends: ['exit code 1'] }, { topics: { ...noRequestedTopics(), reads: new Set(['orders']) } }]
  expect(tries.map(seen => mayReplace(first, observed(seen), worker))).toEqual([true, false, false])
  expect(mayReplace(first, observed({}), { ...worker, isStarted: false })).toBe(false)
})

it.each([
  [1, []],
  [2, ['table bills']],
])('takes a sink for the failure path only if all rejected records reach it: %i of 2', (count, sinks) => {
  const first = surmiseService(serviceOf({ 'index.js': CONSUMER }))
  const sideEffects = [{ sink: 'table bills', text: '' }]
  const records = [0, 1].map(id => ({ id, topic: 'orders', sideEffects: id < count ? sideEffects : [] }))
  const draft = { ...first.draft, feeds: [{ topic: 'orders', fields: { checked: 'false' } }] }
  expect(finalDraft({ ...first, draft, observed: observed({ records }) }).rejectingSinks).toEqual(sinks)
})

it.each(['started', 'wrote'] as const)('advises a missing topic before a variable at the stage %s', stage => {
  const definition = resolveService({ name: 'bills', entry: '', feeds: [{ name: 'orders' }] })
  const topics = { ...noRequestedTopics(), reads: new Set(['orders']), lookedUp: new Set(['orders', 'receipts']) }
  const advice = adviceFor({
    observed: { ...observed({ topics }), service: { definition, folder: '.' } },
    checkout: { project: projectOf({}), root: '.' },
    stage,
    error: 'LOG_LEVEL is not set',
    variables: [{ name: 'LOG_LEVEL' } as Symptoms['variables'][number]],
    readWhileEmpty: [],
  })
  expect(advice.map(({ field }) => field)).toEqual(['writes', 'env'])
})

const post = (body: string) => `await fetch('http://lake.example/', { method: 'POST', body: JSON.stringify(${body}) })`
const SAMPLE = { 'a.json': '{"parcelId":"p-1","town":"Ulm"}' }

it('writes a config that fails a service which flushes only when a record arrives', LONG, async () => {
  const before = `let buffer = [], flushedAt = 0
    async function flush() {
      if (buffer.length === 0 || Date.now() - flushedAt < 20000) return
      flushedAt = Date.now()
      ${post('buffer.splice(0)')}
    }`
  const handler = 'buffer.push(record); await flush()'
  const cwd = installed({ ...SAMPLE, 'main.js': program({ before, handler }) })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringContaining("sinks: { 'host lake.example': {} }")])
  expect((await trial(cwd, 'doctor')).code).toBe(1)
  writeFileSync(join(cwd, 'main.js'), program({ before: `${before}; setInterval(flush, 1000)`, handler }))
  const fixed = await trial(cwd, 'doctor')
  expect(fixed.code, fixed.stdout).toBe(0)
})

it('stays with the program of `npm start`, which skips most records as duplicates', LONG, async () => {
  const handler = `if (towns.has(record.town)) return; towns.add(record.town); ${post('record')}`
  const cwd = installed({
    ...SAMPLE,
    'main.js': program({ before: 'const towns = new Set()', handler }),
    'other.js': program({ handler: post('record') }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json')
  expect([code, configIn(cwd)], stdout).toEqual([2, expect.stringContaining("entry: './main.js'")])
  expect(configIn(cwd)).not.toContain('dead-letter')
})

it.each([
  ['old', 'Date.now() - flushedAt > 20000'],
  ['full', 'buffer.length >= 7'],
])('learns the fields that a service reads only when a record finds its buffer %s', LONG, async (_, isDue) => {
  const handler = `buffer.push(message.value)
    if (!(${isDue})) return
    flushedAt = Date.now()
    ${post('buffer.splice(0).map(value => JSON.parse(value)).map(parcel => [parcel.parcelId, parcel])')}`
  const cwd = installed({ 'main.js': program({ before: 'let buffer = [], flushedAt = 0', handler }) })
  const { code, stdout } = await trial(cwd, 'init')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringContaining('parcelId:')])
  expect(stdout).not.toContain('`feeds`')
})
