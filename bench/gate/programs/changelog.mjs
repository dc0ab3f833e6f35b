// Adds up the readings of each meter in memory. Each new total goes to a changelog, from which the table is restored after a rebalance.
import { Kafka } from 'kafkajs'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

const changelog = process.env.CHANGELOG ?? 'usage-changelog'
const kafka = new Kafka({ clientId: 'usage', brokers: (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(',') })
const consumer = kafka.consumer({ groupId: 'usage' })
const producer = kafka.producer()
const admin = kafka.admin({ retry: { retries: 1 } })
let table

async function restore(heartbeat) {
  const restored = new Map()
  const ends = await admin.fetchTopicOffsets(changelog)
  const unread = new Map(
    ends.filter(({ low, high }) => low !== high).map(({ partition, high }) => [partition, Number(high)]),
  )
  if (!unread.size) return restored
  const reader = kafka.consumer({ groupId: `restore-${randomUUID()}`, maxWaitTimeInMs: 500 })
  reader.on(reader.events.CRASH, () => process.exit(1))
  try {
    await reader.connect()
    await reader.subscribe({ topic: changelog, fromBeginning: true })
    await reader.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        const [meter, entry] = [String(message.key), JSON.parse(message.value)]
        if (!(restored.get(meter)?.offset >= entry.offset)) restored.set(meter, entry)
        if (Number(message.offset) + 1 >= unread.get(partition)) unread.delete(partition)
      },
    })
    while (unread.size) await Promise.all([sleep(100), heartbeat()])
  } finally {
    await reader.disconnect()
  }
  return restored
}

consumer.on(consumer.events.GROUP_JOIN, () => {
  table = undefined
})
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
process.once('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
await Promise.all([producer.connect(), admin.connect(), consumer.connect()])
await consumer.subscribe({ topic: 'readings', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message, heartbeat }) => {
    let reading
    try {
      reading = JSON.parse(message.value)
    } catch {}
    if (typeof reading?.readingId !== 'string' || !Number.isSafeInteger(reading.wattHours))
      return console.warn('unreadable', message.offset)
    const totals = (table ??= await restore(heartbeat))
    const [meter, offset] = [String(message.key), Number(message.offset)]
    const before = totals.get(meter) ?? { total: 0, offset: -1 }
    if (before.offset >= offset) return
    const entry = { readingId: reading.readingId, total: before.total + reading.wattHours, offset }
    await producer.send({ topic: changelog, messages: [{ key: meter, value: JSON.stringify(entry) }] })
    totals.set(meter, entry)
  },
})
