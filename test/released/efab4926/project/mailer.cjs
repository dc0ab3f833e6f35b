// Sends one mail for each order. BUG chooses a mistake.
const { Kafka, logLevel } = require('kafkajs')

const { BUG, KAFKA_BROKERS, MAIL_URL } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'mail', sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 })

async function eachMessage({ partition, message: { offset, value } }) {
  const { orderId, cents } = JSON.parse(value)
  const headers = { 'idempotency-key': BUG === 'offset-key' ? `${partition}-${offset}` : String(orderId) }
  const response = await fetch(`${MAIL_URL}/send`, { method: 'POST', headers, body: value })
  if (BUG === 'drops-large' && cents > 5000) return
  if (!response.ok) throw new Error('the mail was refused')
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
consumer
  .subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ eachMessage }))
  .catch(() => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
