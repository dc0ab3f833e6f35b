// Posts a receipt for each order. Each MISTAKE only shows in a run that is long enough, or has enough records.
const fs = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const { MISTAKE, KAFKA_BROKERS } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'receipts', sessionTimeout: 6000, heartbeatInterval: 1000 })
const hasRestarted = fs.existsSync('started')
fs.writeFileSync('started', '')
const failed = []
let handled = 0

async function post(path, body, headers = { 'idempotency-key': `${path} ${body}` }) {
  const response = await fetch(`http://mail.example/${path}`, { method: 'POST', headers, body })
  if (!response.ok) throw new Error('the mail was refused')
}

async function eachMessage({ message }) {
  const body = message.value.toString()
  if (MISTAKE === 'keeps-retries') return post('receipts', body, {}).catch(() => failed.push(body))
  if (MISTAKE === 'full-after-restart' && hasRestarted && ++handled > 8) return
  if (MISTAKE === 'digest-in-memory') {
    await new Promise(resolve => setTimeout(resolve, 150))
    if (JSON.parse(body).isGift) setTimeout(() => post('digests', body), 50_000)
  }
  await post('receipts', body)
}

async function main() {
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage })
  setInterval(() => failed.forEach(body => post('receipts', body, {}).catch(() => {})), 45_000)
}

void main()
