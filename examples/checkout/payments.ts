/** Takes the place of the payment service in trials. The card of a charge says how it replies. */
import { Kafka } from 'kafkajs'

/** For each card, the milliseconds after which a reply is sent. */
const REPLIES: Record<string, number[]> = { prompt: [0], late: [20_000], twice: [0, 20_000], never: [] }

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(',') })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'payments' })

function reply(order: number): void {
  const messages = [{ key: String(order), value: JSON.stringify({ type: 'charged', order }) }]
  producer.send({ topic: 'replies', messages }).catch(console.error)
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'commands', fromBeginning: true })
await consumer.run({
  async eachMessage({ message }) {
    const { type, order, card } = JSON.parse(String(message.value))
    if (type === 'charge') for (const ms of REPLIES[card]!) setTimeout(reply, ms, order)
  },
})
