// Writes a row for each event of an order, and a second one if the event is delivered again.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const { KAFKA_BROKERS, DATABASE_URL } = process.env
const pool = new Pool({ connectionString: DATABASE_URL }).on('error', console.error)
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'billing' })

async function eachMessage({ message }) {
  const { eventId, cents } = JSON.parse(message.value)
  await pool.query('INSERT INTO charges VALUES ($1, $2)', [eventId, cents])
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
consumer
  .subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ eachMessage }))
  .catch(() => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
