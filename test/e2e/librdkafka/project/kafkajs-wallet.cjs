/** The fixed wallet of wallet.cjs with kafkajs, to compare the processor time of their trials. */
const { randomUUID } = require('node:crypto')
const { EventEmitter, once } = require('node:events')
const { Kafka, logLevel } = require('kafkajs')

module.exports = async function open({ brokers }) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: randomUUID() })
  const applied = new EventEmitter()
  const seen = new Set()
  let balance = 0

  async function apply({ message: { key, value } }) {
    const id = String(key)
    if (seen.has(id)) return
    seen.add(id)
    balance += Number(value)
    applied.emit(id)
  }

  const deposit = async (amount, key) =>
    void (await producer.send({ topic: 'deposits', messages: [{ key, value: String(amount) }] }))

  consumer.on(consumer.events.CRASH, () => process.exit(1))
  for (const client of [producer, consumer]) await client.connect()
  await consumer.subscribe({ topic: 'deposits', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: apply })

  return async ({ f, value }) => {
    const id = randomUUID()
    if (f === 'add') return deposit(value, id)
    await Promise.all([once(applied, id, { signal: AbortSignal.timeout(10_000) }), deposit(0, id)])
    return balance
  }
}
