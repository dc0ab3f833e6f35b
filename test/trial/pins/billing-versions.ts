/** Later versions of examples/billing/src/main.ts, which commits the offset of an order before it writes the bill. */
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type ReplayedPin, replayPin } from '../../../src/replay/replay-pin.ts'
import { findReproduction } from '../../../src/replay/reproduction.ts'
import { serviceIn } from '../../../src/service/hosting/workload/define-service.ts'
import { emptyFolder } from '../../cli/run-cli.ts'

const program = (options: string, before = ''): string => `
import { Kafka } from 'kafkajs'
import pg from 'pg'
import { writeBill } from './bills.ts'

const kafka = new Kafka({ clientId: 'billing', brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'billing' })
const orderOf = message => JSON.parse(message.value.toString())
const commit = (topic, partition, offset) =>
  consumer.commitOffsets([{ topic, partition, offset: String(BigInt(offset) + 1n) }])
${before}
await consumer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({ ${options} })
`

const eachMessage = (body: string, before = ''): string =>
  program(`autoCommit: false, eachMessage: async ({ topic, partition, message }) => { ${body} }`, before)

const COMMIT = 'await commit(topic, partition, message.offset)'
const WRITE = 'await writeBill(orderOf(message))'

export const STILL_WRONG = {
  'one commit for each batch': program(`autoCommit: false, eachBatch: async ({ batch }) => {
    await commit(batch.topic, batch.partition, batch.lastOffset())
    for (const message of batch.messages) ${WRITE}
  }`),
  'automatic commits, and a write that is not awaited': program(
    'eachMessage: async ({ message }) => void writeBill(orderOf(message))',
  ),
  'a queue in memory': eachMessage(
    `queue.push(orderOf(message)); ${COMMIT}`,
    'const queue = []; setInterval(async () => { for (const order of queue.splice(0)) await writeBill(order) }, 200)',
  ),
  'commit and write at the same time': eachMessage(
    'await Promise.all([writeBill(orderOf(message)), commit(topic, partition, message.offset)])',
  ),
  'a slow start': eachMessage(`${COMMIT}; ${WRITE}`, 'await new Promise(resolve => setTimeout(resolve, 15_000))'),
  'a query before the commit': eachMessage(
    `const billed = await pool.query('SELECT 1 FROM bills WHERE order_id = $1', [orderOf(message).orderId])
    ${COMMIT}
    if (billed.rowCount === 0) ${WRITE}`,
    "const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)",
  ),
}

export const FIXED = {
  'the commit after the write': eachMessage(`${WRITE}; ${COMMIT}`),
  'an automatic commit after each batch': program(
    `eachBatch: async ({ batch }) => { for (const message of batch.messages) ${WRITE} }`,
  ),
  'no commits: each start reads all orders again': eachMessage(WRITE),
}

/** Replays the plan file that the tutorial keeps. */
export async function replayTutorialPin(source: string): Promise<ReplayedPin> {
  const folder = emptyFolder()
  for (const name of ['src', 'package.json'])
    cpSync(join('examples/billing', name), join(folder, name), { recursive: true })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, 'src/main.ts'), source)
  const billing = serviceIn(folder, {
    name: 'billing',
    entry: './src/main.ts',
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}' },
    feeds: [{ name: 'orders', value: (id: number) => ({ orderId: id, customer: 'customer', cents: 12 }) }],
    postgres: { migrations: resolve('examples/billing/migrations') },
  })
  return replayPin(await findReproduction('test/trial/pins/lost-order.trial.json', [billing]), { home: 'test' })
}
