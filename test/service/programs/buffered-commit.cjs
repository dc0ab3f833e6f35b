// Collects records in memory, and inserts them every five seconds. With MISTAKE it commits them before that.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const { MISTAKE, KAFKA_BROKERS, DATABASE_URL } = process.env
const pool = new Pool({ connectionString: DATABASE_URL }).on('error', () => {})
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'metrics' })
const buffer = []
let flushing = Promise.resolve()

function commit(events) {
  const last = new Map(events.map(({ partition, offset }) => [partition, String(offset + 1)]))
  return consumer.commitOffsets([...last].map(([partition, offset]) => ({ topic: 'samples', partition, offset })))
}

async function write() {
  const events = buffer.splice(0)
  if (events.length === 0) return
  await pool.query('INSERT INTO samples SELECT unnest($1::int[]) ON CONFLICT DO NOTHING', [events.map(({ id }) => id)])
  if (!MISTAKE) await commit(events).catch(() => {})
}

async function eachMessage({ partition, message }) {
  const event = { partition, offset: Number(message.offset), id: JSON.parse(message.value).id }
  buffer.push(event)
  if (MISTAKE) await commit([event])
}

setInterval(() => (flushing = flushing.then(write).catch(() => process.exit(1))), 5000)
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
void consumer
  .subscribe({ topic: 'samples', fromBeginning: true })
  .then(() => consumer.run({ autoCommit: false, eachMessage }))
