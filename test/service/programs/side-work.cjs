// Stores each order. USES names what else it does: in Redis, in a file, by a GET, or after a timer.
const { appendFileSync, readFileSync, renameSync, writeFileSync } = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const uses = new Set(process.env.USES.split(' '))
const DELAY_MS = Number(process.env.DELAY_MS ?? 100_000)
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'shop', sessionTimeout: 6000, heartbeatInterval: 1000 })
const redis = process.env.REDIS_URL && new (require('ioredis'))(process.env.REDIS_URL).on('error', () => {})
const collected = []
const failed = []

async function call(method, path) {
  const response = await fetch(`http://store.example/${path}`, { method, signal: AbortSignal.timeout(5000) })
  if (!response.ok) throw new Error(`store: ${response.status}`)
}

async function store(id) {
  if (uses.has('retries-later')) return call('POST', `orders/${id}`).catch(() => setTimeout(store, DELAY_MS, id))
  if (uses.has('sweeps')) return call('POST', `orders/${id}`).catch(() => failed.push(id))
  if (uses.has('lock'))
    while (!(await redis.set(`lock:${id}`, Math.random(), 'PX', 2000, 'NX')))
      await new Promise(go => setTimeout(go, 500))
  await call('PUT', `orders/${id}`)
  if (uses.has('lock')) await redis.del(`lock:${id}`)
}

async function eachMessage({ partition, message }) {
  const { id } = JSON.parse(message.value)
  if (uses.has('uploads')) return void collected.push({ id, partition, offset: String(Number(message.offset) + 1) })
  if (!uses.has('offline')) await store(id)
  if (uses.has('cache')) await redis.set(`customer:${id % 3}`, JSON.stringify({ at: Date.now() }), 'EX', 5)
  if (uses.has('points')) await redis.incrby(`points:${id}`, 10)
  if (uses.has('ledger')) appendFileSync('ledger.csv', `${id},10\n`)
  if (uses.has('audit')) appendFileSync('audit.log', `${id} as ${process.env.API_TOKEN}\n`)
  if (uses.has('journal')) appendFileSync('journal.db', `\0${Math.random()}`)
  if (uses.has('total')) writeFileSync('total', String(Number(readFileSync('total', { flag: 'a+' })) + 10))
  if (uses.has('compiles')) writeFileSync('handler.bin', '\0compiled')
  if (uses.has('receipts')) {
    writeFileSync('next.tmp', `${id}\n10\n`)
    renameSync('next.tmp', `receipt-${id}.txt`)
  }
  if (uses.has('texts')) await call('GET', `send?text=order+${id}`)
  if (uses.has('reminders')) setTimeout(() => call('PUT', `reminders/${id}`), DELAY_MS)
}

async function upload() {
  for (const { id, partition, offset } of collected.splice(0)) {
    await store(id)
    await consumer.commitOffsets([{ topic: 'orders', partition, offset }])
  }
}

async function main() {
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  if (uses.has('starts')) appendFileSync('starts.log', `started at ${new Date().toISOString()}\n`)
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: !uses.has('uploads'), eachMessage })
  if (uses.has('uploads')) setInterval(upload, DELAY_MS)
  if (uses.has('sweeps')) setInterval(() => failed.splice(0).forEach(store), DELAY_MS)
}

void main()
