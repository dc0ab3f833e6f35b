// Copies orders to shipments with the KafkaJS-style API of Confluent's client.
import { KafkaJS } from '@confluentinc/kafka-javascript'

const kafka = new KafkaJS.Kafka({ kafkaJS: { brokers: process.env.KAFKA_BROKERS.split(',') } })
const producer = kafka.producer()
const consumer = kafka.consumer({ 'group.id': 'shipping', 'session.timeout.ms': 10_000 })

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'orders' })
await consumer.run({
  async eachMessage({ message: { value } }) {
    await producer.send({ topic: 'shipments', messages: [{ key: value, value }] })
  },
})
