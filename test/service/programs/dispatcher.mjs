/** Passes tasks on every two seconds, with idempotent calls. MISTAKE names what is wrong about its position. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'

const has = mistake => process.env.MISTAKE === mistake
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.ERROR })
const consumer = kafka.consumer({ groupId: has('new-group') ? randomUUID() : 'dispatcher' })
const waiting = []

async function listen(topic) {
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: !has('at-end') })
}

async function start() {
  await listen('tasks')
  await consumer.run({ autoCommit: false, eachMessage: async one => void waiting.push(one) })
}

process.once('SIGTERM', () => process.exit(0))
await start()
for (;;) {
  await sleep(2_000)
  const offsets = new Map()
  for (const { topic, partition, message } of waiting.splice(0)) {
    await fetch(`https://tasks.example.com/${JSON.parse(message.value).id}`, { method: 'PUT' })
    offsets.set(partition, { topic, partition, offset: String(Number(message.offset) + 1) })
  }
  if (has('one-partition')) offsets.delete(0)
  await consumer.commitOffsets([...offsets.values()])
}
