/** Sends a receipt for each order. MISTAKE plants one of the mistakes that README.md describes. */
import { KafkaJS } from '@confluentinc/kafka-javascript'

const { KAFKA_BOOTSTRAP_SERVERS = 'localhost:9092', MISTAKE } = process.env

// After these errors, librdkafka may never fetch a partition again (its issue 5586). A restart helps.
const NEEDS_RESTART = /error while consuming.*(?:Not coordinator|Coordinator not available)/

/** The client reports errors of its consumer only to the logger. */
const logger = {
  error(message) {
    console.error(message)
    if (NEEDS_RESTART.test(message)) process.exit(1)
  },
  warn: message => console.warn(message),
  info: message => console.info(message),
  debug() {},
  setLogLevel() {},
  namespace: () => logger,
}

const kafka = new KafkaJS.Kafka({ 'bootstrap.servers': KAFKA_BOOTSTRAP_SERVERS })
const producer = kafka.producer({ 'enable.idempotence': true })
const consumer = kafka.consumer({
  'group.id': 'receipts',
  'group.protocol': 'consumer',
  'auto.offset.reset': 'earliest',
  'enable.auto.commit': false,
  kafkaJS: { logger },
})

function sendReceipt({ key, value }) {
  const { orderId, customer, cents } = JSON.parse(value.toString())
  const receipt = { orderId, customer, paidCents: cents }
  return producer.send({ topic: 'receipts', messages: [{ key, value: JSON.stringify(receipt) }] })
}

async function commit({ topic, partition, message }) {
  try {
    await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
  } catch (error) {
    // The next owner of the partition reads the order again, which at-least-once delivery allows.
    console.warn(`offset ${message.offset} was not committed: ${error.message}`)
  }
}

/** If this function throws, the client delivers the same order again. */
async function eachMessage(delivery) {
  if (MISTAKE === 'commit-before-send') {
    await commit(delivery)
    await sendReceipt(delivery.message)
  } else if (MISTAKE === 'send-not-awaited') {
    sendReceipt(delivery.message).catch(console.error)
    await commit(delivery)
  } else {
    await sendReceipt(delivery.message)
    await commit(delivery)
  }
}

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topics: ['orders'] })
await consumer.run({ eachMessage })

process.once('SIGTERM', async () => {
  await consumer.disconnect()
  await producer.disconnect()
})
