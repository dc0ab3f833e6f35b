// Handles records in the way that WORK names. A record with the header `slow` takes 3 s before its work, or after it
// with LINGERS. With COMMITS_FIRST a crash in that time loses the record.
const { Kafka, logLevel } = require('kafkajs')

const { WORK, COMMITS_FIRST, LINGERS, SQL, CREATES, SCHEMA_REGISTRY_URL, DATABASE_URL } = process.env
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'fares', sessionTimeout: 6000, heartbeatInterval: 1000 })
const producer = kafka.producer()
const send = value => producer.send({ topic: 'fares', messages: [{ value }] })

const WORKS = {
  bytes:
    () =>
    ({ value }) =>
      send(Buffer.from([0xfe, ...value.subarray(1).reverse()])),
  envelope:
    () =>
    async ({ key, value, headers }) => {
      const response = await fetch(`http://localhost:7000/rates/${key}`)
      const { path } = await response.json()
      const query = encodeURIComponent(`"${headers.id}"`)
      if (value === null && response.status === 201)
        await fetch(`http://pay.test/${path}?q=${query}`, { method: 'PUT' })
    },
  async registry() {
    const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry')
    const registry = new SchemaRegistry({ host: process.env.REGISTRY ?? SCHEMA_REGISTRY_URL })
    const { id } = await registry.register(JSON.parse(process.env.FARE), { subject: 'fares-value' })
    return async ({ value }) => {
      const { tripId, from } = await registry.decode(value)
      await send(await registry.encode(id, { trip: tripId, city: from.city }))
    }
  },
  async postgres() {
    const pool = new (require('pg').Pool)({ connectionString: DATABASE_URL })
    if (CREATES) await pool.query(CREATES)
    return ({ value }) => pool.query(SQL, [JSON.parse(value).id])
  },
  sqlite() {
    const database = new (require('node:sqlite').DatabaseSync)('fares.db')
    return ({ value }) => database.prepare(SQL).run(JSON.parse(value).id)
  },
}

async function main() {
  const work = await WORKS[WORK]()
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'trips', fromBeginning: true })
  await consumer.run({
    async eachMessage({ topic, partition, message }) {
      const pause = () => message.headers.slow && new Promise(resolve => setTimeout(resolve, 3000))
      if (COMMITS_FIRST) await consumer.commitOffsets([{ topic, partition, offset: `${+message.offset + 1}` }])
      if (!LINGERS) await pause()
      await work(message)
      if (LINGERS) await pause()
    },
  })
}

main()
