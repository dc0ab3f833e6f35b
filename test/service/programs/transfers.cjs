// Adds each payment to a total, once. Each MISTAKE needs a fault at one statement within the transaction.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const { MISTAKE, KAFKA_BROKERS, DATABASE_URL } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'transfers', sessionTimeout: 6000, heartbeatInterval: 1000 })
const pool = new Pool({ connectionString: DATABASE_URL }).on('error', () => {})

async function add(db, id) {
  if (MISTAKE === 'reads-without-lock') {
    const { rows } = await db.query('SELECT n FROM totals')
    return db.query('UPDATE totals SET n = $1, last = $2', [rows[0].n + 1, id])
  }
  const update = ['UPDATE totals SET n = n + 1, last = $1', [id]]
  // Only an error without a code means that the connection is lost.
  return db.query(...update).catch(error => (/^[0-9]/.test(error.code) ? Promise.reject(error) : pool.query(...update)))
}

async function eachMessage({ message }) {
  const { id } = JSON.parse(message.value)
  const db = (await pool.connect()).on('error', () => {})
  try {
    await db.query('BEGIN')
    if ((await db.query('INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [id])).rowCount > 0) await add(db, id)
    await db.query('COMMIT')
    db.removeAllListeners('error').release()
  } catch (error) {
    db.release(true)
    throw error
  }
}

async function main() {
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic: 'payments', fromBeginning: true })
  await consumer.run({ eachMessage })
}

void main()
