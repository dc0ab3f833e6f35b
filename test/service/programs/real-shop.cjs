/**
 * Three programs by ROLE. `front` gives each request a UUID and sends that to `placed`. `middle` asks `back` over HTTP,
 * and sends the UUID on to `paid`. `back` reports it to a partner. With EARLY, `middle` commits before it sends.
 */
const { randomUUID } = require('node:crypto')
const { createServer } = require('node:http')
const { json } = require('node:stream/consumers')
const { Kafka, logLevel } = require('kafkajs')

const { ROLE, EARLY, PORT, BACK_URL, PARTNER_URL, KAFKA_BROKERS } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer()
const send = (topic, value) => producer.send({ topic, messages: [{ value: JSON.stringify(value) }] })
const post = (url, value) =>
  fetch(url, { method: 'POST', headers: { 'idempotency-key': value.order }, body: JSON.stringify(value) })

async function consume(topic, handle) {
  const consumer = kafka.consumer({ groupId: ROLE, heartbeatInterval: 300 })
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    async eachMessage({ partition, message }) {
      const commit = () => consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
      if (EARLY) await commit()
      await handle({ order: JSON.parse(message.value).order })
      if (!EARLY) await commit()
    },
  })
}

async function main() {
  await producer.connect()
  if (ROLE === 'middle')
    return consume('placed', order => post(`${BACK_URL}/ask`, order).then(() => send('paid', order)))
  if (ROLE === 'back') await consume('paid', order => post(`${PARTNER_URL}/parcels`, order))
  createServer(async (request, response) => {
    if (ROLE === 'front') await send('placed', { order: randomUUID(), ...(await json(request)) })
    response.end()
  }).listen(PORT, '127.0.0.1')
}

main()
