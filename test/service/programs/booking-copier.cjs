/** Copies the status of each booking to another system, and ignores views. With MISTAKE, a cancellation may fail. */
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'bookings' })

async function eachMessage({ message }) {
  const { bookingId, type } = JSON.parse(message.value)
  if (type === 'viewed') return
  const method = type === 'made' ? 'PUT' : 'DELETE'
  const { ok } = await fetch(`http://crm.example.com/bookings/${bookingId}`, { method })
  if (!ok && !(process.env.MISTAKE && type === 'cancelled')) throw new Error('the call was refused')
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
void consumer.subscribe({ topic: 'bookings', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
