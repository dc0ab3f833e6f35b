// Sends each event to an API, for which it logs in with its first record. It may first load a topic as a table.
const { Kafka, logLevel } = require('kafkajs')

const { KAFKA_BROKERS, MISTAKE, TABLE, START, API_KEY } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const post = (url, body, headers) =>
  fetch(url, { method: 'POST', body: JSON.stringify(body), headers, signal: AbortSignal.timeout(10_000) })
let token = API_KEY
let loaded = 0

async function login() {
  const response = await post('https://login.test/token', { client: 'collector' })
  if (!response.ok) throw new Error(`login: ${response.status}`)
  return (await response.json()).access_token
}

async function forward(event) {
  let note
  try {
    note = encodeURIComponent(event.note)
  } catch (error) {
    if (MISTAKE !== 'trusts-texts') return
    throw error
  }
  token ??= await login()
  const headers = { authorization: `Bearer ${token}`, 'idempotency-key': `${event.id}` }
  const response = await post(
    'https://api.test/events',
    { id: event.id, note, ...(process.env.COUNTS && { loaded }) },
    headers,
  )
  if (response.status === 401 && MISTAKE !== 'keeps-token') token = API_KEY
  if (!response.ok) throw new Error(`api: ${response.status}`)
}

async function hasCommitted() {
  const admin = kafka.admin()
  await admin.connect()
  const topics = await admin.fetchOffsets({ groupId: 'collector' })
  await admin.disconnect()
  return topics.length > 0
}

async function load(topic) {
  const admin = kafka.admin()
  await admin.connect()
  const ends = new Map()
  for (const { partition, low, high } of await admin.fetchTopicOffsets(topic))
    if (high !== low) ends.set(partition, Number(high))
  await admin.disconnect()
  if (ends.size === 0 || MISTAKE === 'skips-the-load') return
  const keepsTable = MISTAKE !== 'drops-table-at-restart' || !(await hasCommitted())
  const loader = kafka.consumer({ groupId: `loader-${Math.random()}`, maxWaitTimeInMs: 100 })
  await loader.connect()
  await loader.subscribe({ topic, fromBeginning: true })
  await new Promise(resolve => {
    const eachMessage = async ({ partition, message }) => {
      if (keepsTable) loaded++
      if (Number(message.offset) + 1 >= ends.get(partition)) ends.delete(partition)
      if (ends.size === 0) resolve()
    }
    loader.run({ autoCommit: false, eachMessage })
  })
  await loader.disconnect()
}

/** Follows the topic beside its other work, and gives up after the first record that was written before this time. */
async function follow(topic, givesUpBefore) {
  const follower = kafka.consumer({ groupId: `follower-${Math.random()}`, maxWaitTimeInMs: 100 })
  await follower.connect()
  await follower.subscribe({ topic, fromBeginning: true })
  await follower.run({
    eachMessage: async ({ message }) => void (Number(message.timestamp) < givesUpBefore && follower.pause([{ topic }])),
  })
}

/** Reads without asking for the ends, for up to three seconds before its other work. A follower then goes on. */
async function begin(topic, paused = []) {
  if (MISTAKE === 'loads-only-once' && (await hasCommitted())) return
  const reader = kafka.consumer({ groupId: `reader-${Math.random()}`, maxWaitTimeInMs: 100 })
  await reader.connect()
  await reader.subscribe({ topic, fromBeginning: true })
  reader.on(reader.events.GROUP_JOIN, () => paused.length > 0 && reader.pause([{ topic, partitions: paused }]))
  await new Promise(resolve => {
    const eachMessage = async () => void (++loaded && START === 'follows' && resolve())
    reader.run({ autoCommit: false, eachMessage }).then(() => setTimeout(resolve, 3_000))
  })
  const since = Date.now()
  await fetch('https://api.test/health')
  const isSlow = Date.now() - since > 200
  if (START === 'loads' || (MISTAKE === 'gives-up-if-slow' && isSlow)) await reader.disconnect()
}

async function main() {
  if (START !== undefined) await begin(TABLE, MISTAKE === 'omits-a-partition' ? [0] : [])
  else if (MISTAKE === 'stops-at-backlog') await follow(TABLE, Date.now())
  else if (TABLE !== undefined && MISTAKE !== 'stops-following') await load(TABLE)
  const consumer = kafka.consumer({ groupId: 'collector' })
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  process.once('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
  await consumer.connect()
  await consumer.subscribe({ topic: 'events', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => forward(JSON.parse(message.value)) })
  if (MISTAKE === 'stops-following') await follow(TABLE, Infinity)
}

main().catch(() => process.exit(1))
