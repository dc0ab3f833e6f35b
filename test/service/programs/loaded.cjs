/** Passes the events of a session on, to a host or a topic. MISTAKE chooses one that shows only under load. */
const { Kafka, logLevel } = require('kafkajs')

const { KAFKA_BROKERS, MISTAKE, SINK, TIMEOUT_MS = '5000' } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.ERROR })
const consumer = kafka.consumer({ groupId: 'sessions', sessionTimeout: 10_000 })
const producer = kafka.producer()
let isStopping = false

async function post(session, { id }) {
  const response = await fetch('https://live.example.com/events', {
    method: 'POST',
    headers: { 'idempotency-key': `${id}` },
    body: JSON.stringify(SINK === 'anonymous' ? { id } : { id, session }),
    signal: AbortSignal.timeout(Number(TIMEOUT_MS)),
  })
  await response.text()
}

async function publish(key, event) {
  const value = JSON.stringify({ before: event, after: event })
  if (MISTAKE === 'skips-large' && value.length > 100_000) return
  try {
    await producer.send({ topic: 'changes', messages: [{ key, value }] })
  } catch (error) {
    if (error.type !== 'MESSAGE_TOO_LARGE') throw error
    if (MISTAKE !== 'drops-large') await producer.send({ topic: 'failed', messages: [{ value: `${event.id}` }] })
  }
}

function parse(value) {
  try {
    return JSON.parse(value)
  } catch (error) {
    if (MISTAKE === 'trusts-input') throw error
    return undefined
  }
}

async function handle({ key, value }) {
  if (MISTAKE === 'ignores-large' && value.length > 100_000) return
  const event = parse(value)
  if (typeof event?.id !== 'number' || (SINK === 'strict' && Object.keys(event).length > 1)) return
  await post(`${key}`, event)
  if (SINK === 'topic') await publish(key, event)
}

/** The host takes at most 1,000 events in one call. */
async function postInBulk(messages) {
  const events = messages.map(({ value }) => parse(value))
  do {
    const body = JSON.stringify(events.splice(0, 1_000))
    await (await fetch('https://live.example.com/bulk', { method: 'POST', body })).text()
  } while (events.length > 0 && MISTAKE !== 'first-page')
}

async function eachBatch({ batch: { messages }, resolveOffset, heartbeat }) {
  if (SINK === 'bulk') return postInBulk(messages)
  if (MISTAKE === 'parallel') return void (await Promise.all(messages.map(handle)))
  for (const message of MISTAKE === 'first-page' ? messages.slice(0, 25) : messages) {
    // kafkajs commits the whole batch when its handler returns.
    if (isStopping && MISTAKE === 'leaves-batch') return
    await handle(message)
    resolveOffset(message.offset)
    if (MISTAKE !== 'no-heartbeat') await heartbeat()
  }
}

process.once('SIGTERM', () => {
  isStopping = true
  consumer.disconnect().finally(() => process.exit(0))
})

async function main() {
  await producer.connect()
  await consumer.subscribe({ topics: ['events'], fromBeginning: true })
  await consumer.run({ eachBatch })
}
main().catch(() => process.exit(1))
