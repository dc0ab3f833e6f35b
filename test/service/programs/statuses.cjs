// Keeps one row for each run of a job. Nothing stops an older event from overwriting a newer one.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const pool = new Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', error => console.error('idle connection', error.message))
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.ERROR })
const consumer = kafka.consumer({ groupId: 'statuses' })

async function save(event) {
  await pool.query(
    `INSERT INTO runs (run_id, job, status, rows_written) VALUES ($1, $2, $3, $4)
     ON CONFLICT (run_id) DO UPDATE SET status = excluded.status, rows_written = excluded.rows_written`,
    [event.runId, event.job, event.status, event.rowsWritten],
  )
}

async function main() {
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic: 'runs', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => save(JSON.parse(message.value)) })
}

process.on('SIGTERM', async () => {
  await consumer.disconnect()
  await pool.end()
  process.exit(0)
})
main().catch(error => {
  console.error(error)
  process.exit(1)
})
