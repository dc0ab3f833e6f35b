// Handles credits, with a MISTAKE that only an input variant shows.
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const { MISTAKE, KAFKA_BROKERS } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'credits' })

async function post(id, cents) {
  const request = { method: 'POST', headers: { 'idempotency-key': `${id}` }, body: JSON.stringify({ id, cents }) }
  return (await fetch('http://pay.example.com/credits', { ...request, signal: AbortSignal.timeout(3000) })).ok
}

const handlers = {
  // Gives up on a large amount after one failed call, and only sends an alert.
  async alert() {
    const producer = kafka.producer()
    await producer.connect()
    return async credits => {
      for (const { id, cents } of credits) {
        while (!(await post(id, cents).catch(() => false))) {
          if (cents >= 10_000) {
            await producer.send({ topic: 'alerts', messages: [{ value: JSON.stringify({ id }) }] })
            break
          }
          await sleep(1000)
        }
      }
    }
  },

  // Reads all balances of a batch first, so two credits of one account lose an update.
  async 'stale-batch'() {
    const { DatabaseSync } = require('node:sqlite')
    const db = new DatabaseSync('./ledger.db')
    return async credits => {
      db.exec('BEGIN')
      const before = credits.map(({ account }) => db.prepare('SELECT cents FROM accounts WHERE id = ?').get(account))
      for (const [at, { id, account, cents }] of credits.entries()) {
        if (db.prepare('INSERT OR IGNORE INTO seen VALUES (?)').run(id).changes === 0) continue
        const upsert = db.prepare('INSERT INTO accounts VALUES (?, ?) ON CONFLICT DO UPDATE SET cents = excluded.cents')
        upsert.run(account, (before[at]?.cents ?? 0) + cents)
      }
      db.exec('COMMIT')
    }
  },
}

async function main() {
  const handle = await handlers[MISTAKE]()
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic: 'credits', fromBeginning: true })
  await consumer.run({ eachBatch: ({ batch }) => handle(batch.messages.map(({ value }) => JSON.parse(value))) })
}

main().catch(() => process.exit(1))
