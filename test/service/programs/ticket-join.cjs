/**
 * Joins the lines of a lottery ticket with their ticket, which is in another topic. With the MISTAKE `drops-early`, a
 * line that comes before its ticket is lost. Any other MISTAKE is the code of an error that it takes for a duplicate.
 */
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const { MISTAKE, DATABASE_URL, BROKERS } = process.env
const pool = new Pool({ connectionString: DATABASE_URL })
pool.on('error', error => console.error(error.message))
const consumer = new Kafka({ brokers: BROKERS.split(','), logLevel: logLevel.NOTHING }).consumer({ groupId: 'sales' })

async function store({ ticketId, shop, lineId }) {
  if (lineId === undefined)
    await pool.query('INSERT INTO tickets VALUES ($1, $2) ON CONFLICT DO NOTHING', [ticketId, shop])
  else if (MISTAKE === 'drops-early')
    return pool.query('INSERT INTO sales SELECT $1, shop FROM tickets WHERE ticket_id = $2 ON CONFLICT DO NOTHING', [
      lineId,
      ticketId,
    ])
  else await pool.query('INSERT INTO lines VALUES ($1, $2) ON CONFLICT DO NOTHING', [lineId, ticketId])
  await pool.query(
    `INSERT INTO sales SELECT line_id, shop FROM lines JOIN tickets USING (ticket_id) WHERE ticket_id = $1
     ORDER BY line_id ON CONFLICT DO NOTHING`,
    [ticketId],
  )
}

async function eachMessage({ message }) {
  try {
    await store(JSON.parse(message.value))
  } catch (error) {
    if (error.code !== MISTAKE) throw error
  }
}

async function main() {
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  await consumer.subscribe({ topics: ['tickets', 'ticket-lines'], fromBeginning: true })
  await consumer.run({ eachMessage })
}

process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
void main()
