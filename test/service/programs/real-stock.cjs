/** Reserves stock. MISTAKE=oversells checks it without a lock, and SOLD_OUT=skips stores no refusal. */
const { Kafka, logLevel } = require('kafkajs')
const { Client } = require('pg')

const { MISTAKE, SOLD_OUT, DATABASE_URL, KAFKA_BROKERS } = process.env
const db = new Client({ connectionString: DATABASE_URL })
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'stock', heartbeatInterval: 300, maxWaitTimeInMs: 300 })

async function reserve({ orderId, sku, quantity }) {
  const lock = MISTAKE === 'oversells' ? '' : 'FOR UPDATE'
  const { rows } = await db.query(`SELECT available FROM stock WHERE sku = $1 ${lock}`, [sku])
  const isReserved = rows[0].available >= quantity
  if (!isReserved && SOLD_OUT === 'skips') return
  const added = await db.query('INSERT INTO orders VALUES ($1, $2) ON CONFLICT DO NOTHING', [orderId, isReserved])
  if (added.rowCount === 1 && isReserved)
    await db.query('UPDATE stock SET available = available - $2 WHERE sku = $1', [sku, quantity])
}

async function eachMessage({ message }) {
  await db.query('BEGIN')
  await reserve(JSON.parse(message.value))
  await db.query('COMMIT')
}

async function main() {
  await db.connect()
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage })
}

main()
