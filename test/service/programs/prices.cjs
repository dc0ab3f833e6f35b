// Mirrors the prices of shops into PostgreSQL, a batch at a time. A tombstone deletes a price.
const { Kafka } = require('kafkajs')
const { Pool } = require('pg')

const { MISTAKE } = process.env
const pool = new Pool({ connectionString: process.env.DATABASE_URL })
const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 1 }).consumer({
  groupId: 'prices',
})

async function write({ key, value }) {
  const { shop, sku } = JSON.parse(key.toString())
  if (value === null) return pool.query('DELETE FROM prices WHERE shop = $1 AND sku = $2', [shop, sku])
  const { cents, eventId } = JSON.parse(value.toString())
  return pool.query(
    'INSERT INTO prices VALUES ($1, $2, $3, $4) ON CONFLICT (shop, sku) DO UPDATE SET cents = $3, event = $4',
    [shop, sku, cents, eventId],
  )
}

const lastOfEachKey = messages => [...new Map(messages.map(one => [one.key.toString(), one])).values()]

function toWrite(messages) {
  if (MISTAKE === 'keeps-first') return lastOfEachKey(messages.toReversed())
  if (MISTAKE === 'deletes-last') return messages.toSorted((a, b) => (a.value === null) - (b.value === null))
  return lastOfEachKey(messages)
}

async function main() {
  await consumer.connect()
  await consumer.subscribe({ topic: 'prices', fromBeginning: true })
  await consumer.run({
    async eachBatch({ batch }) {
      for (const message of toWrite(batch.messages)) await write(message)
    },
  })
}

main()
