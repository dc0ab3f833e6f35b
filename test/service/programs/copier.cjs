// A service as people write it: copies orders to bills, at least once. MOODS name what else it does.
const { Kafka, logLevel } = require('kafkajs')

const moods = new Set((process.env.MOODS ?? '').split(' '))
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))

if (process.env.KAFKA_BROKERS === '') throw new Error('KAFKA_BROKERS is missing')
const kafka = new Kafka({
  brokers: process.env.KAFKA_BROKERS.split(','),
  logLevel: logLevel.NOTHING,
  ...(process.env.SASL && { ssl: true, sasl: JSON.parse(process.env.SASL) }),
  requestTimeout: 2000,
  retry: { initialRetryTime: 100, retries: 8 },
})
const producer = kafka.producer()
const consumer = kafka.consumer({
  groupId: 'copier',
  sessionTimeout: Number(process.env.SESSION_MS ?? 6000),
  rebalanceTimeout: Number(process.env.SESSION_MS ?? 60_000),
  heartbeatInterval: 1000,
  maxWaitTimeInMs: 300,
})
let handled = 0

async function copy({ key, value, headers }) {
  handled++
  if (moods.has('only-asks')) {
    await fetch(`http://rates.example/orders?of=${value}`)
    return
  }
  if (moods.has('hashes') && handled === 2) await (async () => require(process.env.ADD_ON).hash())().catch(() => {})
  if (moods.has('reports'))
    await fetch('https://errors.example/api/1/envelope/?sentry_key=a', { method: 'POST', body: value })
  if (moods.has('drops') && handled === 2) return
  if (moods.has('sleeps') && handled === 1) await sleep(20_000)
  if (moods.has('drops-late') && handled === 6) return
  if (moods.has('hangs') && handled === 5) await sleep(3_600_000)
  if (moods.has('exits') && handled === 3) process.exit(1)
  if (moods.has('tries-again') && handled === 2) {
    await producer.send({ topic: 'orders', messages: [{ key, value, headers: { ...headers, attempt: '2' } }] })
    return
  }
  if (moods.has('is-poisoned') && String(value).includes('1000005')) process.exit(3)
  await producer.send({ topic: 'bills', messages: [{ key, value, headers }] })
  if (moods.has('doubles') && handled === 2) await producer.send({ topic: 'bills', messages: [{ value }] })
}

async function main() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: !moods.has('begins-at-the-end') })
  await consumer.run({ autoCommitThreshold: 1, eachMessage: ({ message }) => copy(message) })
}

process.on('SIGTERM', async () => {
  if (moods.has('ignores-sigterm')) return
  await consumer.disconnect()
  await producer.disconnect()
  process.exit(0)
})
main().catch(error => {
  console.error('cannot start:', error)
  process.exit(1)
})
