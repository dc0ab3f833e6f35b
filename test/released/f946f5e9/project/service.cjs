// Handles each order with the side effect that its argument names. Each of them has a mistake.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'shop', sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 })
let pool

const post = (url, body) => fetch(url, { method: 'POST', body }).then(response => response.text())

const handlers = {
  // A crash after the commit loses the order.
  async copy(value, commit) {
    await commit()
    await producer.send({ topic: 'invoices', messages: [{ value }] })
  },
  // A crash before the commit bills the order twice.
  async bill(value, commit) {
    pool ??= new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })
    await pool.query('INSERT INTO bills VALUES ($1)', [JSON.parse(value).id])
    await commit()
  },
  // These two ignore a failed call.
  async mail(value, commit) {
    await post('http://mail.example.com/mails', value).catch(() => {})
    await commit()
  },
  async notify(value, commit) {
    await post(process.env.WEBHOOK_URL, value).catch(() => {})
    await commit()
  },
}

function eachMessage({ topic, partition, message }) {
  const commit = () => consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
  return handlers[process.argv[2]](String(message.value), commit)
}

async function main() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage })
}

process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
main().catch(() => process.exit(1))
