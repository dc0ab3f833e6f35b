/** Sends each payout to a bank, which ignores a key that it has seen. MISTAKE plants a mistake. */
const { randomUUID } = require('node:crypto')
const { Kafka, logLevel } = require('kafkajs')

const { KAFKA_BROKERS, MISTAKE } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'payouts' })
consumer.on(consumer.events.CRASH, () => process.exit(1))

async function pay({ message }) {
  const { id, cents } = JSON.parse(message.value.toString())
  const response = await fetch('http://bank.example/transfers', {
    method: 'POST',
    headers: { 'idempotency-key': MISTAKE === 'new-key' && cents >= 500 ? randomUUID() : `payout-${id}` },
    body: JSON.stringify({ id, cents }),
    signal: AbortSignal.timeout(5_000),
  })
  if (!response.ok) throw new Error(`bank: ${response.status}`)
}

// The service survives this rejection, and the test runner must not take it for the test's own.
process.on('unhandledRejection', () => {})
void Promise.reject(new Error('metrics are off'))

consumer
  .subscribe({ topic: 'payouts', fromBeginning: true })
  .then(() => consumer.run({ eachMessage: pay }))
  .catch(() => process.exit(1))
