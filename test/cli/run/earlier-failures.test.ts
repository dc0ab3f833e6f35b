/** Tests that `trial run` begins with the failures of earlier campaigns. */
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { folderWith } from '../project-folder.ts'
import { filesIn, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

const workload = (findings: string) => ({
  'trial.config.mjs': `import { defineWorkload } from 'kafka-trial'
    export default { workloads: [defineWorkload({
      name: 'own', topics: [{ name: 'orders', partitions: 1 }], check: () => ${findings},
      clients: { async writer(context) { await context.producer().send({ topic: 'orders', value: 'a' }) } },
    })] }`,
})
const SMALL = ['--faults', 'none', '--sim-time', '1s']

async function run(cwd: string, ...more: string[]) {
  const flags = '--seeds 1 --jobs 1 --brokers 1 --no-shrink --out out --reporter pretty json=out.json'.split(' ')
  const { code, stdout } = await trial(cwd, 'run', ...flags, ...more)
  const json = JSON.parse(readFileSync(join(cwd, 'out.json'), 'utf8')) as {
    failures: { seed: string; report: string; token: string }[]
  }
  return { ...json, code, stdout, earlier: /^\d+ earlier failures?: (.*?) \(/m.exec(stdout)?.[1] }
}

const stores = (cwd: string): string[] => filesIn(join(cwd, 'out')).filter(path => path.includes('failures-'))

it('replays a failure until it passes, but only with its own options', LONG, async () => {
  const cwd = folderWith(workload("[{ anomaly: 'always', title: 'This check always fails.' }]"))
  const { seed, report } = (await run(cwd, ...SMALL)).failures[0]!
  folderWith(workload("[{ anomaly: 'other', title: 'Another check fails.' }]"), cwd)
  const failures = [{ seed, anomaly: 'other' }]
  const stopped = await run(cwd, ...SMALL, '-x', '1')
  expect(stopped).toMatchObject({ code: 1, trials: 1, ended: 'failures', earlier: '1 failing differently', failures })
  const again = await run(cwd, ...SMALL)
  expect(again).toMatchObject({ code: 1, planned: 2, invalid: 2, earlier: '1 still failing', failures })
  expect(again.stdout).toContain('1 trial: 0 valid, 1 invalid')
  folderWith(workload('[]'), cwd)
  for (const flag of ['--seed=1', '--defect=KAFKA-7128'])
    expect(await run(cwd, ...SMALL, flag)).toMatchObject({ code: 0, earlier: undefined })
  const file = join('out', stores(cwd)[0]!)
  expect(await run(cwd, ...SMALL)).toMatchObject({ code: 0, trials: 1, earlier: '1 passing now' })
  expect([stores(cwd), existsSync(join(cwd, report))]).toEqual([[], true])
  folderWith({ [file]: JSON.stringify([null, { id: 'a', seed, anomaly: 'always', token: 't5damaged' }]) }, cwd)
  expect(await run(cwd, ...SMALL)).toMatchObject({ code: 0, earlier: '1 unknown' })
  folderWith({ [file]: '[{' }, cwd)
  expect(await run(cwd, ...SMALL)).toMatchObject({ code: 0, earlier: undefined })
})

const service = (options: string, producerOptions = '') => ({
  'main.mjs': `import { Kafka } from 'kafkajs'
    const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
    const [producer, consumer] = [kafka.producer(${producerOptions}), kafka.consumer({ groupId: 'app' })]
    console.log('service-log')
    await producer.connect()
    await consumer.subscribe({ topic: 'in', fromBeginning: true })
    await consumer.run({
      eachMessage: ({ message: { value } }) => producer.send({ topic: 'copies', messages: [{ value }] }), ${options}
    })`,
})

const TRANSACTIONAL = service(
  `autoCommit: false, async eachMessage({ topic, partition, message: { value, offset } }) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'copies', messages: [{ value }] })
    const partitions = [{ partition, offset: String(Number(offset) + 1) }]
    await transaction.sendOffsets({ consumerGroupId: 'app', topics: [{ topic, partitions }] })
    await transaction.commit()
  }`,
  "{ transactionalId: 'app', idempotent: true }",
)

it('finds a bug that outlasts the point of its fault, and passes with a remark after the fix', LONG, async () => {
  const cwd = folderWith({
    ...service(''),
    'trial.config.mjs': `import { defineService } from 'kafka-trial'
      export default { workloads: [defineService({
        name: 'app', entry: './main.mjs', instances: 1, feeds: [{ name: 'in', partitions: 1 }], records: [2, 2],
        writes: [{ name: 'copies' }], sinks: { 'topic copies': {} },
      })] }`,
  })
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'))
  const flags = ['--scenario', 'kill before OffsetCommit']
  const { token } = (await run(cwd, ...flags, '--seed', '1')).failures[0]!
  const file = join('out', stores(cwd)[0]!)
  const stored = readFileSync(join(cwd, file), 'utf8')
  folderWith(service('autoCommit: false'), cwd)
  expect((await run(cwd, ...flags, '-x', '1')).earlier).toBe('1 still failing')
  folderWith({ ...TRANSACTIONAL, [file]: stored }, cwd)
  const passing = await trial(cwd, 'replay', token, '--no-report')
  expect(passing).toMatchObject({ code: 0, stderr: expect.not.stringContaining('service-log') })
  expect(passing.stdout).toMatch(/^PASS app .*fault/)
  // The scenario of the new trial cannot fire, so the campaign does not confirm the fix.
  expect(await run(cwd, ...flags)).toMatchObject({ code: 2, earlier: '1 passing now' })
  expect(stores(cwd)).toHaveLength(1)
})
