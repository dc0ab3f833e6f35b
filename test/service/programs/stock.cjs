// Writes a row and a record for each order, from a topic or from a request. MISTAKE names what it gets wrong.
const { writeFileSync } = require('node:fs')
const { createServer } = require('node:http')
const { Kafka, logLevel } = require('kafkajs')
const { Client } = require('pg')

const { MISTAKE, MESSAGE, KAFKA_BROKERS, DATABASE_URL } = process.env
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING, retry: { retries: 2 } })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'stock', sessionTimeout: 6000, rebalanceTimeout: 6000 })
const [database, other] = [0, 1].map(() => new Client(DATABASE_URL).on('error', () => {}))
let handled = 0

async function handle(order) {
  const { orderId } = JSON.parse(order)
  if (MISTAKE === 'marks-last') {
    if ((await database.query('SELECT FROM seen WHERE id = $1', [orderId])).rowCount > 0) return
    await fetch('http://bank.test/charges', { method: 'POST', body: order })
  }
  if (MISTAKE === 'never-rolls-back') await database.query('BEGIN')
  const { rowCount } = await database.query('INSERT INTO seen VALUES ($1) ON CONFLICT DO NOTHING', [orderId])
  if (MISTAKE === 'never-rolls-back') await database.query('COMMIT')
  if (rowCount === 0 && MISTAKE === 'marks-first') return
  if (MISTAKE === 'locks-itself' && ++handled === 2) {
    await other.query('BEGIN; SELECT FROM seen FOR UPDATE')
    await database.query('DELETE FROM seen WHERE id = $1', [orderId])
  }
  await sleep(50)
  await producer.send({ topic: 'bills', messages: [{ key: 'all', value: order }] })
}

function rethrow(error) {
  throw MESSAGE ? new Error(MESSAGE) : error
}

async function take(request, response) {
  await handle(Buffer.concat(await request.toArray()))
  response.writeHead(201).end()
}

async function main() {
  await Promise.all([database.connect(), other.connect(), producer.connect()])
  if (MISTAKE === 'dual-write') return createServer(take).listen(3000)
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => handle(message.value).catch(rethrow) })
}

// Nothing removes the file, so only the first start succeeds.
if (MISTAKE === 'leaves-lock-file') writeFileSync('stock.lock', '', { flag: 'wx' })
void main()
