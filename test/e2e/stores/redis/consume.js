// Hands each reading to a function, and commits its offset afterwards.
const { Kafka } = require('kafkajs')

module.exports = async function consume(handle) {
  const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'readings' })
  await consumer.connect()
  await consumer.subscribe({ topic: 'readings', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => handle(JSON.parse(message.value)) })
}
