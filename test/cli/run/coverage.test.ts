/** Tests that the coverage of a service reaches the terminal and the reporters, also through the files of shards. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../run-cli.ts'

afterAll(removeFolders)

const SERVICE = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const store = id => fetch('http://shop.example.com/orders/' + id, { method: 'PUT' })
async function eachMessage({ message }) {
  const order = JSON.parse(message.value)
  await store(order.id)
  if (order.parent)
    await store(order.parent)
}
const consumer = kafka.consumer({ groupId: 'shop' })
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
`
const CONFIG = `import { defineService } from ${JSON.stringify(ENTRY)}
const feeds = [{ name: 'orders', value: id => JSON.stringify({ id }) }]
const sinks = { 'host shop.example.com': {} }
const shop = defineService({ name: 'shop', entry: './main.cjs', feeds, sinks, records: [4, 4], instances: 1 })
export default { workloads: [shop] }
`

it('names a write that never ran, and sums the lines of shards', LONG, async () => {
  const cwd = emptyFolder()
  const trial = sharedProcess()
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')
  symlinkSync(join(PACKAGE, 'node_modules'), join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'main.cjs'), SERVICE)
  writeFileSync(join(cwd, 'trial.config.mjs'), CONFIG)
  const run =
    'run --config trial.config.mjs --seed 1 --seeds 3 --jobs 1 --faults none --conditions none --no-report --verbose'
  for (const shard of ['1', '2']) {
    const { stdout, stderr } = await trial(
      cwd,
      ...run.split(' '),
      '--shard',
      `${shard}/2`,
      '--reporter',
      `pretty,jsonl=${shard}`,
    )
    expect(stdout, stderr).toContain('main.cjs:7 store()')
    expect(read(shard).match(/"files"/g)).toHaveLength(1)
  }
  await trial(cwd, 'merge', '1', '2', '--reporter', 'lcov=lcov,json=json,markdown=markdown,html=html')
  expect(read('lcov').split('\n')).toEqual(expect.arrayContaining(['SF:main.cjs', 'DA:1,3', 'DA:5,12', 'DA:7,0']))
  expect(JSON.parse(read('json')).writesThatNeverRan).toEqual([
    { workload: 'shop', file: 'main.cjs', line: 7, text: 'store()' },
  ])
  for (const name of ['markdown', 'html']) expect(read(name).replaceAll('\\', '')).toContain('main.cjs:7')
})
