// Posts one message for each event of an order. BUG chooses a mistake.
const { Kafka, logLevel } = require('kafkajs')

const { BUG, KAFKA_BROKERS, CHAT_URL, REAL } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
// Short timeouts save real time, but their many requests would slow a simulation down.
const timeouts = REAL ? { sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 } : {}
const consumer = kafka.consumer({ groupId: 'chat', ...timeouts })

async function eachMessage({ message: { key, value } }) {
  console.log(`received ${key} ${value}`)
  const headers = BUG === 'no-key' ? {} : { 'idempotency-key': JSON.parse(value).eventId }
  const response = await fetch(`${CHAT_URL}/post`, { method: 'POST', headers, body: value })
  const isRefused = BUG !== 'ignores-body' && (await response.json()).ok === false
  if (!response.ok || isRefused) throw new Error('the message was refused')
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
consumer
  .subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ eachMessage }))
  .catch(() => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
