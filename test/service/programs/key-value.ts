/**
 * Registers and sets over one partition. Each instance builds its own view. A read waits for the offset in the header
 * `x-after`, and every response has the offset of the view in `x-offset`.
 *
 * BARRIER: a read first appends a record, and waits for it. GROUP: the instances commit offsets, so a restarted one
 * lacks the older records. COPY: it also copies the records of `orders` to `bills`. DEAF: the instance on this host
 * never listens. TOKEN: the response to a write has this token, reversed. KEEP: of the registers `a.1`, `a.2` and so
 * on, only this many stay.
 */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { hostname } from 'node:os'
import { text } from 'node:stream/consumers'
import { Kafka, logLevel } from 'kafkajs'

const { KAFKA_BROKERS = '', BARRIER, GROUP, COPY, DEAF, TOKEN, KEEP, PORT = '8080' } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer({ retry: { retries: 0 } })
const consumer = kafka.consumer({ groupId: GROUP ? hostname() : randomUUID() })
const values = new Map<string, string[]>()
const progress = new EventEmitter().setMaxListeners(0)
let applied = -1

async function reach(offset: number): Promise<void> {
  while (applied < offset) await once(progress, 'applied')
}

async function append(key: string, value: string): Promise<void> {
  const [stored] = await producer.send({ topic: 'changes', messages: [{ key, value }] })
  await reach(Number(stored!.baseOffset))
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'changes', fromBeginning: true })
await consumer.run({
  autoCommit: GROUP !== undefined,
  async eachMessage({ message: { key, value, offset } }) {
    // After a rebalance, the consumer begins again.
    if (Number(offset) <= applied) return
    values.set(String(key), [...(values.get(String(key)) ?? []), String(value)])
    const items = [...values.keys()].filter(name => name.startsWith(`${String(key).split('.')[0]}.`))
    if (items.length > Number(KEEP)) values.delete(items[0]!)
    applied = Number(offset)
    progress.emit('applied')
  },
})

if (COPY) {
  const orders = kafka.consumer({ groupId: 'bills' })
  orders.on(orders.events.CRASH, () => process.exit(1))
  await orders.subscribe({ topic: 'orders', fromBeginning: true })
  await orders.run({
    async eachMessage({ message: { value } }) {
      await producer.send({ topic: 'bills', messages: COPY === 'twice' ? [{ value }, { value }] : [{ value }] })
    },
  })
}

const server = createServer(async (request, response) => {
  const [, type, key = ''] = request.url!.split('/')
  try {
    if (request.method !== 'GET') await append(key, await text(request))
    else if (BARRIER) await append('barrier', '')
    await reach(Number(request.headers['x-after'] ?? -1))
    const all = values.get(key) ?? []
    const body = type === 'sets' ? `[${all.join()}]` : all.at(-1)
    response
      .writeHead(body === undefined && request.method === 'GET' ? 404 : 200, { 'x-offset': applied })
      .end(request.method === 'GET' ? body : TOKEN && JSON.stringify({ access_token: [...TOKEN].reverse().join('') }))
  } catch {
    response.writeHead(503).end()
  }
})
if (DEAF !== hostname()) server.listen(Number(PORT))
