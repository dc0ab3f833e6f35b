/** Copies events to `transfers` under a key for deduplication. A large refund gets a new key at each delivery. */
const { randomUUID } = require('node:crypto')
const { Kafka, logLevel } = require('kafkajs')

const brokers = process.env.KAFKA_BROKERS.split(',')
const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'wallet', maxWaitTimeInMs: 500 })
const producer = kafka.producer()

async function transfer({ message }) {
  const { id, cents } = JSON.parse(message.value)
  const key = cents >= Number(process.env.LARGE) ? randomUUID() : String(id)
  await producer.send({ topic: 'transfers', messages: [{ key, value: message.value }] })
}

async function main() {
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await producer.connect()
  await consumer.subscribe({ topics: process.env.TOPICS.split(','), fromBeginning: true })
  await consumer.run({ eachMessage: transfer })
}

main()
