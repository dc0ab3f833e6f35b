// A failed record goes to a retry topic, whose handler drops it when it fails again. The correct variant throws there.
const { consume, isCorrect, kafka, pool } = require('./consume.js')

const producer = kafka.producer()

async function handle({ bookingId, nights }, { topic, message }) {
  try {
    await pool.query('INSERT INTO bookings VALUES ($1, $2) ON CONFLICT DO NOTHING', [bookingId, nights])
  } catch (error) {
    if (topic === 'bookings')
      await producer.send({ topic: 'bookings-retry', messages: [{ key: String(bookingId), value: message.value }] })
    else if (isCorrect) throw error
    else console.error('giving up:', error.message)
  }
}

consume({ groupId: 'retry-topic', topics: ['bookings', 'bookings-retry'], producer }, handle)
