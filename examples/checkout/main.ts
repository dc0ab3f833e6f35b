/** Asks the payment service to charge each order. Without a reply in 10 s, it voids the charge and cancels. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from 'kafkajs'
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 5_000 })
pool.on('error', console.error)
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(',') })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'checkout' })

/** A command may be repeated: the payment service charges an order once, and never after it was voided. */
async function send(command: { type: 'charge' | 'void'; order: number; card?: string }): Promise<void> {
  await producer.send({ topic: 'commands', messages: [{ key: String(command.order), value: JSON.stringify(command) }] })
}

async function place(order: number, card: string): Promise<void> {
  await pool.query("INSERT INTO orders VALUES ($1, 'pending', now() + '10 s') ON CONFLICT DO NOTHING", [order])
  await send({ type: 'charge', order, card })
}

async function confirm(order: number): Promise<void> {
  await pool.query("UPDATE orders SET state = 'paid' WHERE id = $1", [order])
}

/** An order stays in `voiding` until Kafka has the command, so that a crash cannot lose it. */
async function cancelOverdue(): Promise<void> {
  const { rows } = await pool.query(
    "UPDATE orders SET state = 'voiding' WHERE state IN ('pending', 'voiding') AND deadline < now() RETURNING id",
  )
  for (const { id } of rows) {
    await send({ type: 'void', order: id })
    await pool.query("UPDATE orders SET state = 'cancelled' WHERE id = $1", [id])
  }
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topics: ['orders', 'replies'], fromBeginning: true })
await consumer.run({
  async eachMessage({ topic, message }) {
    const { order, card } = JSON.parse(String(message.value))
    await (topic === 'orders' ? place(order, card) : confirm(order))
  },
})

for (;;) {
  await sleep(5_000)
  await cancelOverdue().catch(console.error)
}
