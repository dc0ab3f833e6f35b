// Keeps the status of bookings, and ignores views. With SWALLOWS, a failed update for that event type is only logged.
const { Kafka } = require('kafkajs')
const { Pool } = require('pg')

const pool = new Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', error => console.error(error.message))
const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'bookings' })
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))

async function eachMessage({ message }) {
  const { bookingId, type, version } = JSON.parse(message.value)
  if (type === 'viewed') return
  const values = [bookingId, type, version]
  if (type === 'made') {
    await pool.query('DELETE FROM holds WHERE id = $1', [bookingId])
    await pool.query('INSERT INTO bookings VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', values)
    return
  }
  const update = pool.query('UPDATE bookings SET status = $2, version = $3 WHERE id = $1 AND version < $3', values)
  await (type === process.env.SWALLOWS ? update.catch(console.error) : update)
}

consumer
  .connect()
  .then(() => consumer.subscribe({ topic: 'bookings', fromBeginning: true }))
  .then(() => consumer.run({ eachMessage }))
