// Posts each order to a chat API, which can report an error in the body of a 200. MODE changes how it handles errors.
const { request } = require('node:http')
const { json } = require('node:stream/consumers')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const { MODE, CHAT_URL, BROKERS } = process.env
const kafka = new Kafka({ brokers: BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'chat', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer()

async function post(body) {
  const options = { method: 'POST', headers: { 'idempotency-key': String(body) } }
  const response = await new Promise((resolve, reject) =>
    request(CHAT_URL, options, resolve).on('error', reject).end(body),
  )
  return { status: response.statusCode, ...(await json(response)) }
}

async function eachMessage({ message: { value }, heartbeat }) {
  for (;;) {
    const { status, ok } = await post(value).catch(() => ({}))
    if (status === 200 && (ok !== false || MODE === 'trusts-status')) return
    if (MODE === `drops-${status}`) return
    if (status === 401 && MODE === 'dead-letters') return producer.send({ topic: 'dlq', messages: [{ value }] })
    await sleep(500).then(heartbeat)
  }
}

async function main() {
  if (MODE === 'dead-letters') await producer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage })
}

process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
void main()
