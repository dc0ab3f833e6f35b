/** Writes a bill for each order, with @platformatic/kafka. */
import { Consumer, jsonDeserializer, stringDeserializer } from '@platformatic/kafka'
import { closeDatabase, writeBill, type Order } from './bills.ts'

const consumer = new Consumer({
  clientId: 'billing',
  groupId: 'billing',
  bootstrapBrokers: (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(','),
  retries: 10,
  // By default the group waits a minute for an instance that has crashed, but requests to join it time out earlier.
  sessionTimeout: 10_000,
  heartbeatInterval: 1_000,
  rebalanceTimeout: 15_000,
  deserializers: { key: stringDeserializer, value: jsonDeserializer<Order> },
})
const orders = await consumer.consume({
  topics: ['orders'],
  mode: 'committed',
  fallbackMode: 'earliest',
  autocommit: false,
})

async function stop(): Promise<void> {
  await consumer.close(true)
  await closeDatabase()
}

process.once('SIGTERM', stop)
process.once('SIGINT', stop)

for await (const message of orders) {
  const order: Order = message.value
  await message.commit()
  await writeBill(order)
}
