/**
 * Hands out unique ids. The instance that holds a lease counts in memory, from the last id in the log.
 * Claims for the lease go through one partition, so all instances agree on who holds it, and until when.
 *
 * Without FENCING, the holder trusts its wall clock: an id counts if the lease has not expired when it is stored.
 * With FENCING, each id goes through the log with the offset of its lease, and counts only if that lease is the latest.
 */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'

type Entry = { holder: string; at: number } | { id: number; token: number }

const LEASE_MS = 4_000
const { KAFKA_BROKERS = '', FENCING } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer({ retry: { retries: 0 } })
const consumer = kafka.consumer({ groupId: randomUUID() })
const me = randomUUID()
const progress = new EventEmitter().setMaxListeners(0)
const accepted = new Set<number>()
let [applied, lastId] = [-1, 0]
let lease = { holder: '', until: 0, token: -1 }
/** What this instance believes of its own lease. */
let mine = { until: 0, token: -1, lastId: 0 }

async function append(entry: Entry): Promise<number> {
  const [stored] = await producer.send({ topic: 'leases', messages: [{ value: JSON.stringify(entry) }] })
  const offset = Number(stored!.baseOffset)
  while (applied < offset) await once(progress, 'applied')
  return offset
}

function apply(entry: Entry, offset: number): void {
  if ('id' in entry) {
    if (FENCING && entry.token !== lease.token) return
    lastId = Math.max(lastId, entry.id)
    accepted.add(offset)
  } else if (entry.holder === lease.holder || entry.at > lease.until) {
    const token = entry.holder === lease.holder ? lease.token : offset
    lease = { holder: entry.holder, until: entry.at + LEASE_MS, token }
    if (entry.holder === me) mine = { ...lease, lastId: token === mine.token ? mine.lastId : lastId }
  }
}

async function nextId(): Promise<number | undefined> {
  if (Date.now() >= mine.until) return undefined
  const entry = { id: ++mine.lastId, token: mine.token }
  const offset = await append(entry)
  return (FENCING ? accepted.has(offset) : mine.token === entry.token && Date.now() < mine.until) ? entry.id : undefined
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'leases', fromBeginning: true })
await consumer.run({
  autoCommit: false,
  async eachMessage({ message: { value, offset } }) {
    // After a rebalance, the consumer begins again.
    if (Number(offset) <= applied) return
    applied = Number(offset)
    apply(JSON.parse(String(value)) as Entry, applied)
    progress.emit('applied')
  },
})

createServer(async (_request, response) => {
  const id = await nextId().catch(() => undefined)
  response.writeHead(id === undefined ? 503 : 200).end(String(id))
}).listen(8080)

for (; ; await sleep(200)) {
  const isDue = Date.now() > (lease.holder === me ? lease.until - LEASE_MS / 4 : lease.until)
  if (isDue) await append({ holder: me, at: Date.now() }).catch(() => {})
}
