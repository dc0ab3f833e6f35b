// Sends a record for each POST, as a real process. With EARLY it responds before the send has succeeded.
// With HANGS or REFUSES it never responds or accepts again once a send has failed.
// With TRIES it gives up after so many in the background.
const { createServer } = require('node:http')
const { text } = require('node:stream/consumers')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const { EARLY, HANGS, REFUSES, TRIES } = process.env
const retry = HANGS || REFUSES || TRIES ? { retry: { retries: 0 } } : {}
const producer = kafka.producer({ createPartitioner: () => () => 0, ...retry })
let hasSent = false
let hasFailed = false

async function send(value) {
  try {
    await producer.send({ topic: 'booked', messages: [{ value }] })
    hasSent = true
    return 201
  } catch {
    // The topic does not exist at first.
    if (!hasSent) return sleep(100).then(() => send(value))
    hasFailed = true
    return 503
  }
}

async function sendAgain(value) {
  for (let tries = 1; tries < Number(TRIES); tries++) if ((await sleep(300).then(() => send(value))) === 201) return
}

async function book(request, response) {
  if (HANGS && hasFailed) return
  if (REFUSES && hasFailed) return void response.writeHead(503).end()
  const value = await text(request)
  const sent = send(value)
  if (TRIES && (await sent) !== 201) void sendAgain(value)
  const headers = { 'set-cookie': 'session=Zq8sLm2Xv7Rt', location: '/bookings/7' }
  response.writeHead(EARLY || TRIES ? 202 : await sent, headers).end('{}')
}

void producer.connect().then(() => createServer(book).listen(process.env.FIXED_PORT ?? process.env.PORT, '127.0.0.1'))
