// Posts each order to a mail host. MISTAKE chooses what it does wrong.
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const mistakes = (process.env.MISTAKE ?? '').split(' ')
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'mailer', sessionTimeout: 6000, heartbeatInterval: 1000 })
const url = () => `${process.env.MAIL_URL}/${mistakes.includes('random-path') ? crypto.randomUUID() : 'send'}`

async function post(body) {
  const headers = mistakes.includes('repeats') ? {} : { 'idempotency-key': body }
  const response = await fetch(url(), { method: 'POST', headers, body, signal: AbortSignal.timeout(3000) })
  return response.ok
}

async function mail({ message, heartbeat }) {
  if (mistakes.includes('checks-first')) await fetch(`${process.env.MAIL_URL}/check`, { method: 'POST' })
  for (let attempt = 1; !(await post(String(message.value)).catch(() => false)); attempt++) {
    if (mistakes.includes('gives-up') && attempt === 12) return
    await sleep(1000).then(heartbeat)
  }
  if (mistakes.includes('copies-unchecked'))
    await fetch('http://archive.example.com/send', { method: 'POST', body: String(message.value) })
}

if (mistakes.includes('ignores-crash')) setInterval(() => {}, 60_000)
else consumer.on(consumer.events.CRASH, () => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
void consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage: mail }))
