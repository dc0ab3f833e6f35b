// Copies orders to shipments with kafkajs.
import { Kafka, logLevel } from 'kafkajs'

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.ERROR })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'shipping', sessionTimeout: 10_000, rebalanceTimeout: 10_000 })
const ship = ({ value }) => producer.send({ topic: 'shipments', messages: [{ key: value, value }] })

await producer.connect()
await consumer.subscribe({ topic: 'orders' })
await consumer.run({
  async eachBatch({ batch }) {
    for (const message of batch.messages) {
      await ship(message)
    }
  },
})
