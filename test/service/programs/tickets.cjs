// An API that writes a row and a record for each ticket. MODE says how: awaited, hasty, dual or outbox.
// With BOOKINGS it also takes tickets from a topic, in the way that this variable names. SOURCE names that topic.
const { createServer } = require('node:http')
const { Kafka, Partitioners } = require('kafkajs')

const { MODE, KAFKA_BROKERS, DATABASE_URL, BOOKINGS } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: 0 })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const pool = DATABASE_URL && new (require('pg').Pool)({ connectionString: DATABASE_URL })
const send = id => producer.send({ topic: 'tickets', messages: [{ key: String(id), value: String(id) }] })

const WAYS = {
  awaited: send,
  ignored: () => {},
  hasty: id => void setTimeout(() => send(id), 200),
  dual: id => pool.query('INSERT INTO tickets VALUES ($1, true)', [id]).then(() => send(id)),
  outbox: id => pool.query('INSERT INTO tickets VALUES ($1, false)', [id]),
}

async function relay() {
  for (const { id } of (await pool.query('SELECT id FROM tickets WHERE NOT sent')).rows) {
    await send(id)
    await pool.query('UPDATE tickets SET sent = true WHERE id = $1', [id])
  }
  setTimeout(relay, 20_000)
}

async function take(request, response) {
  let text = ''
  for await (const piece of request) text += piece
  if (request.url !== '/tickets') return response.writeHead(404).end()
  const { ticketId, seat } = JSON.parse(text)
  if (ticketId === undefined || seat === undefined) return response.writeHead(400).end('which seat?')
  await WAYS[MODE ?? 'awaited'](ticketId)
  response.setHeader('ticket', ticketId).writeHead(202).end('booked')
}

async function consume() {
  const consumer = kafka.consumer({ groupId: 'tickets', sessionTimeout: 6000, rebalanceTimeout: 6000 })
  await consumer.subscribe({ topic: process.env.SOURCE ?? 'bookings', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => WAYS[BOOKINGS](Number(message.value)) })
}

createServer((_, response) => response.writeHead(404).end()).listen(9464)
producer.connect().then(() => {
  createServer(take).listen(8080)
  if (MODE === 'outbox') setTimeout(relay, 20_000)
  if (BOOKINGS) void consume()
})
