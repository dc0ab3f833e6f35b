// Copies two topics into a warehouse, once a second. The warehouse ignores an insertId that it knows.
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from 'kafkajs'

const kafka = new Kafka({ clientId: 'warehouse', brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'warehouse' })
const pending = new Map()
let running = true

async function flush() {
  const entries = [...pending]
  if (entries.length === 0) return
  const records = entries.map(([, record]) => record)
  const rows = records.map(({ topic, partition, offset, json }) => ({
    insertId: `${topic}-${partition}-${offset}`,
    json,
  }))
  const response = await fetch('https://warehouse.example.com/tables/events/rows', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ rows }),
    signal: AbortSignal.timeout(10_000),
  })
  if (!response.ok) throw new Error(`warehouse: ${response.status}`)
  for (const [key] of entries) pending.delete(key)
  const next = new Map(
    records.map(({ topic, partition, offset }) => [
      `${topic}/${partition}`,
      { topic, partition, offset: String(Number(offset) + 1) },
    ]),
  )
  await consumer.commitOffsets([...next.values()])
}

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
process.once('SIGTERM', () => (running = false))

await consumer.connect()
await consumer.subscribe({ topics: ['signups', 'purchases'], fromBeginning: true })
await consumer.run({
  autoCommit: false,
  eachMessage: async ({ topic, partition, message: { offset, value } }) => {
    pending.set(`${topic}/${partition}/${offset}`, { topic, partition, offset, json: JSON.parse(value) })
  },
})

while (running) {
  await sleep(1000)
  await flush().catch(error => console.error('flush failed', error.message))
}
await consumer.disconnect()
