// Posts each order to a ledger. A broken record makes the handler throw MESSAGE for ever. With LOGS, the handler
// instead logs MESSAGE and tries again by itself.
const { Kafka } = require('kafkajs')

const { KAFKA_BROKERS, MESSAGE, LOGS } = process.env
const consumer = new Kafka({ brokers: KAFKA_BROKERS.split(',') }).consumer({ groupId: 'ledger' })

function isOrder(value) {
  try {
    return typeof JSON.parse(value).orderId === 'number'
  } catch {
    return false
  }
}

async function eachMessage({ partition, message: { value, offset }, heartbeat }) {
  while (!isOrder(value)) {
    if (!LOGS) throw new Error(MESSAGE)
    console.error(MESSAGE)
    await new Promise(resolve => setTimeout(resolve, 1000)).then(heartbeat)
  }
  const headers = { 'idempotency-key': `${partition}-${offset}` }
  const response = await fetch('http://ledger.test/entries', { method: 'POST', headers, body: value })
  if (!response.ok) throw new Error('the entry was refused')
}

void consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
