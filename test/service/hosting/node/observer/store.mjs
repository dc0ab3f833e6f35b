/** A service that copies records, and stores all that it can observe in a header of each. It also prints that. */
import { Kafka, logLevel } from 'kafkajs'
import { observe } from './observe.mjs'

const seen = await observe()
for (const [name, value] of Object.entries(seen)) console.log('seen', name, JSON.stringify(value))

const kafka = new Kafka({ brokers: ['localhost:9092'], logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'observer' })
const producer = kafka.producer()
await producer.connect()
await consumer.subscribe({ topic: 'in', fromBeginning: true })
await consumer.run({
  async eachMessage({ message: { value } }) {
    const headers = { seen: JSON.stringify(seen), stack: new Error('in a handler').stack }
    await producer.send({ topic: 'out', messages: [{ value, headers }] })
  },
})
