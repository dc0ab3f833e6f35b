// Sends each id to a topic. Unless FIXED is set, a process that restarts counts from zero again.
import { Kafka, logLevel } from 'kafkajs'

export default async function open({ name, brokers, incarnation }) {
  const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  let count = 0
  return async () => {
    const value = `${name}/${process.env.FIXED === 'true' ? incarnation : 0}/${count++}`
    await producer.send({ topic: 'ids', messages: [{ value }] })
    return value
  }
}
