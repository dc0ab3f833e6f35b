/** Takes orders over HTTP, sends each to `order-placed`, and marks it as shipped when `order-shipped` says so. */
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from 'kafkajs'
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', console.error).on('connect', client => client.on('error', console.error))
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'orders', heartbeatInterval: 500 })

async function place(request) {
  if (request.method !== 'POST' || request.url !== '/orders') return 404
  const { orderId, customer, cents } = (await json(request).catch(() => null)) ?? {}
  if (!Number.isInteger(orderId) || typeof customer !== 'string' || !Number.isInteger(cents)) return 400
  const sql = 'INSERT INTO orders (id, customer, cents) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING'
  await pool.query(sql, [orderId, customer, cents])
  return 202
}

/** The table is its own outbox: an order stays new until Kafka has acknowledged it. */
async function sendNewOrders() {
  const client = await pool.connect()
  try {
    await client.query('BEGIN')
    const { rows } = await client.query("SELECT * FROM orders WHERE status = 'new' FOR UPDATE SKIP LOCKED")
    for (const { id, customer, cents } of rows) {
      const value = JSON.stringify({ orderId: Number(id), customer, cents })
      await producer.send({ topic: 'order-placed', messages: [{ key: id, value }] })
      await client.query("UPDATE orders SET status = 'placed' WHERE id = $1", [id])
    }
    await client.query('COMMIT')
    client.release()
  } catch (error) {
    console.error(error)
    client.release(error)
  }
}

await producer.connect()
await consumer.connect()
consumer.on(consumer.events.CRASH, () => process.exit(1))
await consumer.subscribe({ topic: 'order-shipped', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    await pool.query("UPDATE orders SET status = 'shipped' WHERE id = $1", [JSON.parse(message.value).orderId])
  },
})

createServer(async (request, response) => {
  response.writeHead(await place(request).catch(() => 503)).end()
}).listen(process.env.PORT, process.env.HOST)

for (;;) {
  await sendNewOrders().catch(console.error)
  await sleep(500)
}
