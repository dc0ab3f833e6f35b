// Marks a request as seen, and then sends its permit: a crash between the two loses the permit. MOODS change that.
const { DatabaseSync } = require('node:sqlite')
const { Kafka, logLevel } = require('kafkajs')

const moods = new Set((process.env.MOODS ?? '').split(' '))
const db = new DatabaseSync('permits.db')
db.exec('CREATE TABLE IF NOT EXISTS seen (id INTEGER PRIMARY KEY, sent INTEGER DEFAULT 0)')
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'permits', sessionTimeout: 6000, heartbeatInterval: 1000 })
const producer = kafka.producer()

async function permit({ id }) {
  await producer.send({ topic: 'permits', messages: [{ value: `permit ${id}` }] })
  db.prepare('UPDATE seen SET sent = 1 WHERE id = ?').run(id)
}

async function eachMessage({ message }) {
  const { id, key } = JSON.parse(message.value)
  if (db.prepare('INSERT OR IGNORE INTO seen (id) VALUES (?)').run(id).changes === 0) return
  if (moods.has('announces')) await producer.send({ topic: 'permits', messages: [{ value: `notice ${id}` }] })
  if (key === 'slow') await new Promise(resolve => setTimeout(resolve, 3000))
  await permit({ id })
}

async function main() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'requests', fromBeginning: true })
  await consumer.run({ eachMessage })
  if (moods.has('sweeps')) setInterval(() => db.prepare('SELECT id FROM seen WHERE NOT sent').all().map(permit), 60_000)
}

main()
