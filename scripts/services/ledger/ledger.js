// Books each order once in SQLite: the entry and the offset of its record are written in one transaction.
const Database = require('better-sqlite3')
const { Kafka, logLevel } = require('kafkajs')

const db = new Database('ledger.db')
db.pragma('journal_mode = WAL')
// Otherwise a power failure may take commits whose offsets Kafka already has.
db.pragma('synchronous = FULL')
const position = db.prepare('SELECT next FROM positions WHERE partition = ?').pluck()
const advance = db.prepare('INSERT OR REPLACE INTO positions VALUES (?, ?)')
const enter = db.prepare('INSERT INTO entries (order_id, customer, cents) VALUES (@orderId, @customer, @cents)')
const book = db.transaction((order, partition, offset) => {
  if (offset < (position.get(partition) ?? 0)) return
  enter.run(order)
  advance.run(partition, offset + 1)
})

const kafka = new Kafka({
  clientId: 'ledger',
  brokers: process.env.KAFKA_BROKERS.split(','),
  logLevel: logLevel.ERROR,
  connectionTimeout: 1000,
  requestTimeout: 3000,
  retry: { initialRetryTime: 100, maxRetryTime: 2000, retries: 10 },
})
const consumer = kafka.consumer({
  groupId: 'ledger',
  sessionTimeout: 1500,
  heartbeatInterval: 300,
  rebalanceTimeout: 1500,
  maxWaitTimeInMs: 300,
})

async function handle({ topic, partition, message: { value, offset } }) {
  book(JSON.parse(value), partition, Number(offset))
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(offset) + 1) }])
}

async function main() {
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: handle })
}

process.on('SIGTERM', async () => {
  await consumer.disconnect()
  db.close()
  process.exit(0)
})

main().catch(error => {
  console.error(error)
  process.exit(1)
})
