// A client that numbers its operations in memory. It has a consumer that it disconnects at once.
import { Kafka, logLevel } from 'kafkajs'

export default async function open({ brokers }) {
  const consumer = new Kafka({ brokers, logLevel: logLevel.NOTHING }).consumer({ groupId: 'tickets' })
  await consumer.connect()
  await consumer.disconnect()
  let last = 0
  return async () => ++last
}
