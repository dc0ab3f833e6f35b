/** Opens orders over HTTP, and keeps the amount that was paid for each. A refund may not exceed that amount. */
import { createServer } from 'node:http'
import { Kafka } from 'kafkajs'
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 5_000 })
pool.on('error', console.error)

/** One statement marks the event as handled and applies it, so a redelivery changes nothing. */
const APPLY_ONCE = `
  WITH first AS (INSERT INTO handled VALUES ($1) ON CONFLICT DO NOTHING RETURNING id)
  UPDATE orders SET cents = cents + $3 FROM first WHERE orders.id = $2 AND cents + $3 >= 0`

async function refund(id: number, order: number, cents: number): Promise<void> {
  const { rowCount } = await pool.query('SELECT FROM handled WHERE id = $1', [id])
  if (rowCount) return
  await pool.query('UPDATE orders SET cents = cents - $2 WHERE id = $1 AND cents >= $2', [order, cents])
  await pool.query('INSERT INTO handled VALUES ($1) ON CONFLICT DO NOTHING', [id])
}

createServer((_request, response) => {
  pool.query('INSERT INTO orders DEFAULT VALUES RETURNING id').then(
    ({ rows }) => response.writeHead(201).end(JSON.stringify({ orderId: rows[0].id })),
    () => response.writeHead(503).end(),
  )
}).listen(8080)

const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(',') }).consumer({ groupId: 'refunds' })
consumer.on(consumer.events.CRASH, () => process.exit(1))
await consumer.connect()
await consumer.subscribe({ topic: 'payments', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    const { id, type, order, cents } = JSON.parse(message.value!.toString())
    if (type === 'refund') await refund(id, order, cents)
    else await pool.query(APPLY_ONCE, [id, order, cents])
  },
})
