/**
 * Adds up the readings of each meter by the minute in which they were taken. A minute closes when the meter has sent
 * a reading from 30 s after its end. Its total is then final, and further readings for it are only stored as late.
 */
import { Kafka } from 'kafkajs'
import pg from 'pg'

const GRACE_SECONDS = 30

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 5_000 })
pool.on('error', console.error)

/** One statement stores the reading and adds it, so a redelivery changes nothing. */
const ADD_ONCE = `
  WITH first AS (INSERT INTO readings VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING *)
  INSERT INTO totals SELECT meter, second / 60, $5 FROM first WHERE NOT late
  ON CONFLICT (meter, minute) DO UPDATE SET units = totals.units + excluded.units`

const newest = new Map<string, number>()
async function streamTime(meter: string, second: number): Promise<number> {
  newest.set(meter, Math.max(second, newest.get(meter) ?? 0))
  return newest.get(meter)!
}

const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(',') }).consumer({ groupId: 'meters' })
consumer.on(consumer.events.CRASH, () => process.exit(1))
await consumer.connect()
await consumer.subscribe({ topic: 'readings', fromBeginning: true })
await consumer.run({
  async eachMessage({ message }) {
    const meter = String(message.key)
    const { id, second, units } = JSON.parse(String(message.value))
    const end = (Math.floor(second / 60) + 1) * 60
    const late = (await streamTime(meter, second)) >= end + GRACE_SECONDS
    await pool.query(ADD_ONCE, [id, meter, second, late, units])
  },
})
