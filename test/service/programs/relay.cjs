// Copies orders to shipments. Its only mistake is acks=1, or the value of ACKS.
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'relay' })

async function main() {
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message: { key, value } }) => {
      await producer.send({ topic: 'shipments', acks: Number(process.env.ACKS ?? 1), messages: [{ key, value }] })
    },
  })
}

void main()
