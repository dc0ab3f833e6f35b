// Passes orders on in transactions. From the second order on, the first attempt for each is aborted.
import { Kafka, logLevel } from 'kafkajs'

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.ERROR })
const consumer = kafka.consumer({ groupId: 'checker' })
const producer = kafka.producer({ transactionalId: 'checker', idempotent: true, maxInFlightRequests: 1 })

async function passOn({ offset, value }, isCommitted) {
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'checked', messages: [{ key: offset, value }] })
  await (isCommitted ? transaction.commit() : transaction.abort())
}

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    if (message.offset !== '0') await passOn(message, false)
    await passOn(message, true)
  },
})
