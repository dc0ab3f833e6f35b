// Copies orders to the topic `invoices`, each at least once.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({
  clientId: 'copier',
  brokers: process.env.KAFKA_BROKERS.split(','),
  logLevel: logLevel.ERROR,
  connectionTimeout: 1000,
  requestTimeout: 3000,
  retry: { initialRetryTime: 100, maxRetryTime: 2000, retries: 10 },
})
const producer = kafka.producer()
const consumer = kafka.consumer({
  groupId: 'copier',
  sessionTimeout: 1500,
  heartbeatInterval: 300,
  rebalanceTimeout: 1500,
  maxWaitTimeInMs: 300,
})

async function copy({ topic, partition, message: { key, value, offset } }) {
  const next = [{ topic, partition, offset: String(BigInt(offset) + 1n) }]
  await producer.send({ topic: 'invoices', acks: -1, messages: [{ key, value }] })
  await consumer.commitOffsets(next)
}

async function main() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: copy })
}

// kafkajs stops for good when a commit is refused because the member has lost its session.
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))

process.on('SIGTERM', async () => {
  await consumer.disconnect()
  await producer.disconnect()
  process.exit(0)
})

main().catch(error => {
  console.error(error)
  process.exit(1)
})
