/** Copies orders to a topic, and performs operations that write to the topic `TARGET`. */
import { Kafka, logLevel } from 'kafkajs'

export default async function open({ brokers, incarnation }) {
  const { NEW_GROUPS } = process.env
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
  const groupId = NEW_GROUPS ? `copier-${incarnation}` : 'copier'
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId })]
  await producer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: !NEW_GROUPS })
  await consumer.run({
    eachMessage: ({ message: { value } }) => producer.send({ topic: 'copies', messages: [{ value }] }),
  })
  return async () => {
    const [{ baseOffset }] = await producer.send({ topic: process.env.TARGET, messages: [{ value: 'ticket' }] })
    return Number(baseOffset)
  }
}
