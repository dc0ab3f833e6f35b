// Sends one mail for each event of an order. BUG chooses a mistake.
const { Kafka, logLevel } = require('kafkajs')

const { BUG, KAFKA_BROKERS, MAIL_URL, REAL } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
// Short timeouts save real time, but their many requests would slow a simulation down.
const timeouts = REAL ? { sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 } : {}
const consumer = kafka.consumer({ groupId: 'mail', ...timeouts })

async function eachMessage({ message: { key, value } }) {
  console.log(`received ${key} ${value}`)
  const { eventId } = JSON.parse(value)
  const headers = BUG === 'no-key' ? {} : { 'idempotency-key': String(eventId) }
  const response = await fetch(`${MAIL_URL}/send`, { method: 'POST', headers, body: value })
  if (!response.ok) throw new Error('the mail was refused')
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
consumer
  .subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ eachMessage }))
  .catch(() => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
