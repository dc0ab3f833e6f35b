// What the services have in common: a pool, transactions, and a consumer that ends the process when it cannot go on.
const { Kafka } = require('kafkajs')
const { Pool } = require('pg')

/** Selects the variant without the mistake. */
const isCorrect = process.argv.includes('--correct')

const pool = new Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 5000 })
pool.on('error', error => console.error(error.message))
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })

async function inTransaction(work) {
  const db = await pool.connect()
  let failure
  try {
    await db.query('BEGIN')
    await work(db)
    await db.query('COMMIT')
  } catch (error) {
    throw (failure = error)
  } finally {
    db.release(failure)
  }
}

function fail(error) {
  console.error(error)
  process.exit(1)
}

async function consume({ groupId, topics, producer, eachBatch }, handle) {
  const consumer = kafka.consumer({ groupId })
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || fail(payload.error))
  try {
    await producer?.connect()
    await consumer.connect()
    await consumer.subscribe({ topics, fromBeginning: true })
    const eachMessage = record => handle(JSON.parse(record.message.value.toString()), record)
    await consumer.run(eachBatch ? { eachBatch } : { eachMessage })
  } catch (error) {
    fail(error)
  }
}

module.exports = { consume, fail, inTransaction, isCorrect, kafka, pool }
