// Writes one bill for each order to PostgreSQL, as a real process. VARIANT chooses what it does instead.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const variant = process.env.VARIANT
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'biller', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer({ createPartitioner: () => () => 0 })
const pool = new Pool()
const offsets = new Map()
const commit = () => consumer.commitOffsets([...offsets.values()])
const stop = async () => {
  // A commit fails during a rebalance.
  await commit().catch(() => {})
  await consumer.disconnect()
  process.exit(0)
}
let idle

async function bill({ topic, partition, message }) {
  idle?.refresh()
  const [id] = /1\d{6}/.exec(message.value)
  const done = () => offsets.set(partition, { topic, partition, offset: String(Number(message.offset) + 1) })
  if (variant === 'commits-first') await (done(), commit())
  const table = variant.startsWith('outbox') ? 'outbox' : 'bills'
  const error = variant === 'logs-errors' ? 'expected a number' : null
  await pool.query(`INSERT INTO ${table} VALUES ($1, $2) ON CONFLICT DO NOTHING`, [id, error]).catch(async failure => {
    if (variant !== 'gives-up') throw failure
    await producer.connect()
    await producer.send({ topic: 'failed', messages: [{ value: message.value }] })
  })
  if (variant === 'adds-again') await pool.query('UPDATE totals SET cents = cents + 12')
  done()
  if (variant !== 'commits-rarely') await commit()
}

async function relay() {
  const { rows } = await pool.query('SELECT id FROM outbox WHERE NOT sent ORDER BY id')
  const mark = () => pool.query('UPDATE outbox SET sent = true WHERE id = ANY($1)', [rows.map(({ id }) => id)])
  if (rows.length > 0) {
    if (variant === 'outbox-marks-first') await mark()
    await producer.send({ topic: 'receipts', messages: rows.map(({ id }) => ({ value: String(id) })) })
    if (variant !== 'outbox-marks-first') await mark()
  }
  setTimeout(relay, 2_000)
}

async function main() {
  if (variant.startsWith('outbox')) await producer.connect().then(relay)
  if (variant === 'commits-rarely') setInterval(commit, 30_000)
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: bill })
  if (variant === 'ends-when-idle') idle = setTimeout(stop, 300)
}

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
process.on('SIGTERM', stop)
void main()
