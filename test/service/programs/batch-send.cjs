// Sends a bill and a tick for each order, to two partitions. MODE chooses how.
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
const { MODE, IDEMPOTENT } = process.env
const producer = kafka.producer({
  idempotent: IDEMPOTENT === 'true',
  ...(MODE === 'swallows' && { retry: { retries: 0 } }),
  ...(MODE === 'aborts' && { transactionalId: 'billing' }),
})
const consumer = kafka.consumer({ groupId: 'billing' })
const topic = 'bills'

const SENDS = {
  together: messages => producer.send({ topic, messages }),
  swallows: messages => producer.send({ topic, messages }).catch(console.error),
  async singly(messages) {
    for (const message of messages) await producer.send({ topic, messages: [message] })
  },
  async twice(messages) {
    for (let time = 0; time < 2; time++) await producer.send({ topic, messages })
  },
  // It reuses its array too early, so a retry finds no bill in it.
  empties(messages) {
    setTimeout(() => messages.shift(), 100)
    return producer.send({ topic, messages })
  },
  // It notices the loss, but does not try again.
  async aborts(messages) {
    const transaction = await producer.transaction()
    const stored = await transaction.send({ topic, messages })
    await (stored.length === messages.length ? transaction.commit() : transaction.abort())
  },
}

async function main() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    eachMessage: ({ message: { value } }) =>
      SENDS[MODE]([
        { partition: 0, value },
        { partition: 1, value: 'tick' },
      ]),
  })
}

void main()
