// Posts each order to a mail host, as a real process. ON_ERROR chooses what it does when that fails.
// With PARSES it throws at a record that is no JSON. With PATTERN it reads the matching topics that exist at its start.
const { request } = require('node:http')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const onError = process.env.ON_ERROR
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'mailer', heartbeatInterval: 200, maxWaitTimeInMs: 100 })

const post = (body, headers) =>
  new Promise(resolve =>
    request(process.env.MAIL_URL, { method: 'POST', headers }, response => resolve(response.resume().statusCode < 300))
      .on('error', () => resolve(false))
      .end(body),
  )

async function mail({ message, heartbeat }) {
  if (process.env.PARSES) JSON.parse(message.value)
  const headers = process.env.REPEATS ? {} : { 'idempotency-key': String(message.value) }
  for (let attempt = 1; !(await post(message.value, headers)); attempt++) {
    if (onError === 'gives-up' && attempt === 3) return
    if (onError === 'hangs') for (;;) await sleep(200).then(heartbeat)
    await sleep(100).then(heartbeat)
  }
}

async function main() {
  await consumer.subscribe({ topic: process.env.PATTERN ? /^orders/ : 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: mail })
  console.log('mailer is up')
}

process.on('SIGTERM', () => (onError === 'hangs' ? process.exit(0) : consumer.disconnect().then(() => process.exit(0))))
void main()
