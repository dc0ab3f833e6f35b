// Copies each order to `invoices`. It commits first, so a crash or a failed send loses the order.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'shop', sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 })

async function eachMessage({ topic, partition, message: { offset, value } }) {
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(offset) + 1) }])
  await producer.send({ topic: 'invoices', messages: [{ value }] })
}

Promise.all([producer.connect(), consumer.subscribe({ topic: 'orders', fromBeginning: true })])
  .then(() => consumer.run({ autoCommit: false, eachMessage }))
  .catch(() => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
