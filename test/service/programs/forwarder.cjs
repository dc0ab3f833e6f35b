// Sends each request, or with CONSUMES each record, to the topic `shipped`. If that fails, it responds with 503 or
// makes a dead letter, and then refuses all steps for OPEN_MS, as a circuit breaker does.
// With EVERY_MS it accepts only one step in that time. With LAST_ID it refuses all higher ids.
// With INVALID_ID it refuses that id alone.
// With TENANTS it refuses only the steps of the tenant whose step has failed.
// With DROPS it accepts steps again after a failure, but no longer sends them.
// With KEEPS it accepts the step that has failed, and sends it only with the next one.
// With REDRIVE_MS it sends each dead letter to `shipped` after that time, and with REDRIVES after its next success.
const { createServer } = require('node:http')
const { text } = require('node:stream/consumers')
const { Kafka, logLevel } = require('kafkajs')

const { CONSUMES, OPEN_MS = 0, EVERY_MS = 0, LAST_ID = Infinity, CLOSES, KAFKA_BROKERS, PORT = 3000 } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer({ retry: { retries: 0 } })
const patient = kafka.producer({ retry: { retries: 100, maxRetryTime: 1000 } })
const openUntil = new Map()
const kept = []
const parked = []
let limitedUntil = 0

async function forward(value) {
  if (JSON.parse(value).id > Number(LAST_ID)) return 409
  if (JSON.parse(value).id === Number(process.env.INVALID_ID)) return 422
  const tenant = process.env.TENANTS && JSON.parse(value).id % Number(process.env.TENANTS)
  if (Date.now() < openUntil.get(tenant)) return 503
  if (Date.now() < limitedUntil) return 429
  limitedUntil = Date.now() + Number(EVERY_MS)
  if (process.env.DROPS && openUntil.has(tenant)) return 202
  try {
    await producer.send({ topic: 'shipped', messages: [...kept.splice(0), { key: 'all', value }] })
    return 202
  } catch {
    openUntil.set(tenant, Date.now() + Number(OPEN_MS))
    if (CLOSES) server.close()
    if (!process.env.KEEPS) return 503
    kept.push({ key: 'all', value })
    return 202
  }
}

// A GET returns the last value that was accepted.
let last = 'null'
const server = createServer(async (request, response) => {
  if (request.method === 'GET') return response.end(last)
  const value = await text(request)
  const status = await forward(value)
  if (status === 202) last = value
  response.writeHead(status).end()
})

async function eachMessage({ message: { value } }) {
  const sendTo = topic => patient.send({ topic, messages: [{ key: 'all', value }] })
  if ((await forward(value)) === 202) {
    for (const send of parked.splice(0)) await send('shipped')
    return
  }
  await sendTo('parked')
  if (process.env.REDRIVES) parked.push(sendTo)
  if (process.env.REDRIVE_MS) setTimeout(sendTo, Number(process.env.REDRIVE_MS), 'shipped')
}

async function start() {
  await producer.connect()
  if (!CONSUMES) return server.listen(PORT, '127.0.0.1')
  const consumer = kafka.consumer({ groupId: 'forwarder' })
  await patient.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage })
}

setInterval(() => {}, 60_000)
void start()
