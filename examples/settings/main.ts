/** Stores settings in a topic. Each instance reads the whole topic into a table, and answers reads from that table. */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { Kafka } from 'kafkajs'

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(',') })
// A retry could put a write into the log twice, and the late copy would overwrite a newer value.
const producer = kafka.producer({ retry: { retries: 0 } })
const consumer = kafka.consumer({ groupId: randomUUID() })
const table = new Map<string, string>()
const progress = new EventEmitter().setMaxListeners(0)
let applied = -1

/** Resolves when the table of this instance has the record. */
async function append(key: string, value: string): Promise<void> {
  const [stored] = await producer.send({ topic: 'settings', messages: [{ key, value }] })
  while (applied < Number(stored!.baseOffset)) await once(progress, 'applied')
}

async function read(key: string): Promise<string | undefined> {
  return table.get(key)
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'settings', fromBeginning: true })
await consumer.run({
  autoCommit: false,
  async eachMessage({ message }) {
    // After a rebalance, the consumer begins again.
    if (Number(message.offset) <= applied) return
    table.set(String(message.key), String(message.value))
    applied = Number(message.offset)
    progress.emit('applied')
  },
})

createServer(async (request, response) => {
  try {
    if (request.method === 'PUT') await append(request.url!, await text(request))
    const value = request.method === 'PUT' ? '' : await read(request.url!)
    response.writeHead(value === undefined ? 404 : 200).end(value)
  } catch {
    response.writeHead(503).end()
  }
}).listen(8080)
