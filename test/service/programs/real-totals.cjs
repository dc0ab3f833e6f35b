// Counts orders in a cache, and sends the count and commits after ten seconds, as Kafka Streams does after 30.
// It also does that at SIGTERM. With AT_STOP=commits it then commits without sending.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'totals', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer()
const offsets = new Map()
let count = 0

async function flush(sends) {
  const pending = [...offsets.values()]
  offsets.clear()
  if (pending.length === 0) return
  const value = Buffer.alloc(8)
  value.writeBigInt64BE(BigInt(count))
  if (sends) await producer.send({ topic: 'totals', messages: [{ key: 'all', value }] })
  await consumer.commitOffsets(pending)
}

async function eachMessage({ topic, partition, message }) {
  if (offsets.size === 0) setTimeout(flush, 10_000, true)
  count++
  offsets.set(partition, { topic, partition, offset: String(Number(message.offset) + 1) })
}

async function main() {
  await producer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage })
}

process.on('SIGTERM', () => flush(process.env.AT_STOP !== 'commits').then(() => process.exit(0)))
void main()
