/** Ships each order of `order-paid`, and reports that to `order-shipped`. */
import { Kafka } from 'kafkajs'
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', console.error)
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'shipping', heartbeatInterval: 500 })

await producer.connect()
await consumer.connect()
consumer.on(consumer.events.CRASH, () => process.exit(1))
await consumer.subscribe({ topic: 'order-paid', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    const { orderId, customer } = JSON.parse(message.value)
    await pool.query('INSERT INTO shipments VALUES ($1, $2) ON CONFLICT DO NOTHING', [orderId, customer])
    const value = JSON.stringify({ orderId })
    await producer.send({ topic: 'order-shipped', messages: [{ key: message.key, value }] })
  },
})
