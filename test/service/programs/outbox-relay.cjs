/**
 * Stores the changes of accounts in an outbox, and relays them to a topic. A row whose send has failed is tried again
 * later. Unless HOLDS_BACK is set, the later rows of its account overtake it meanwhile.
 */
const { createServer } = require('node:http')
const { json } = require('node:stream/consumers')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka } = require('kafkajs')
const { Pool } = require('pg')

const producer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).producer()
const pool = new Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', error => console.error(error.message))

const IS_FIRST = 'NOT EXISTS (SELECT 1 FROM outbox e WHERE e.account = o.account AND e.id < o.id AND NOT e.sent)'
const NEXT = `SELECT * FROM outbox o WHERE NOT sent AND due <= now() AND ${process.env.HOLDS_BACK ? IS_FIRST : 'true'}
  ORDER BY id LIMIT 1`

const save = change => pool.query('INSERT INTO outbox (account, body) VALUES ($1, $2)', [change.accountId, change])

async function relayOne() {
  const [row] = (await pool.query(NEXT)).rows
  if (row === undefined) return false
  const messages = [{ key: row.account, value: JSON.stringify(row.body) }]
  const change = await producer.send({ topic: 'account-changes', messages }).then(
    () => 'sent = true',
    () => "due = now() + interval '4 seconds'",
  )
  await pool.query(`UPDATE outbox SET ${change} WHERE id = $1`, [row.id])
  return true
}

async function main() {
  await producer.connect()
  createServer(async (request, response) => {
    const saved = json(request).then(save)
    response
      .writeHead(
        await saved.then(
          () => 201,
          () => 503,
        ),
      )
      .end()
  }).listen(3000)
  for (;;) if (!(await relayOne().catch(error => console.error(error.message)))) await sleep(1000)
}
void main()
