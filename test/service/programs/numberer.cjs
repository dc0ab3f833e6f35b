// Numbers its events. It keeps the numbers in a topic of its own, which it loads at its start.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const [admin, producer, numbers] = [kafka.admin(), kafka.producer(), new Map()]

async function load() {
  const [{ low, high }] = await admin.fetchTopicOffsets('numbers')
  if (low === high) return
  const loader = kafka.consumer({ groupId: `loader-${Math.random()}`, maxWaitTimeInMs: 100 })
  await loader.subscribe({ topic: 'numbers', fromBeginning: true })
  await new Promise(resolve => {
    const eachMessage = async ({ message }) => {
      numbers.set(Number(message.key), Number(message.value))
      if (Number(message.offset) + 1 >= Number(high)) resolve()
    }
    loader.run({ autoCommit: false, eachMessage })
  })
  await loader.disconnect()
}

async function eachMessage({ message }) {
  const { id } = JSON.parse(message.value)
  const number = numbers.get(id) ?? numbers.size + 1
  if (!numbers.has(id)) await producer.send({ topic: 'numbers', messages: [{ key: `${id}`, value: `${number}` }] })
  numbers.set(id, number)
  await fetch(`https://api.test/events/${id}`, { method: 'PUT', body: JSON.stringify({ number }) })
}

async function main() {
  await Promise.all([admin.connect(), producer.connect()])
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'numberer', topics: ['events'] })
  if (process.env.MISTAKE !== 'resumes-without-load' || Number(partitions[0].offset) <= 0) await load()
  const consumer = kafka.consumer({ groupId: 'numberer' })
  process.once('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
  await consumer.subscribe({ topic: 'events', fromBeginning: true })
  await consumer.run({ eachMessage })
}

main().catch(() => process.exit(1))
