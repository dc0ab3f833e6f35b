// Makes all its calls through one helper, and drops the error of the second.
const { Kafka } = require('kafkajs')

async function request(method, path, body) {
  const { ok } = await fetch(`http://bank.test${path}`, { method, body })
  if (!ok) throw new Error('refused')
}

async function main() {
  const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'billing' })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: charge })
}
async function charge({ message }) {
  await request('GET', '/rates')
  await request('POST', '/charges', message.value).catch(console.error)
}
main()
