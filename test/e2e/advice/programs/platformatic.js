// Copies orders to shipments with @platformatic/kafka.
import { Consumer, Producer } from '@platformatic/kafka'

const common = { clientId: 'shipping', bootstrapBrokers: process.env.KAFKA_BROKERS.split(',') }
const timeouts = { sessionTimeout: 10_000, rebalanceTimeout: 15_000 }
const producer = new Producer({ ...common })
const consumer = new Consumer({ ...common, ...timeouts, groupId: 'shipping' })

for await (const message of await consumer.consume({ topics: ['orders'], mode: 'committed', autocommit: false })) {
  await producer.send({ messages: [{ topic: 'shipments', key: message.value, value: message.value }] })
  await message.commit()
}
