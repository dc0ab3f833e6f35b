// Posts each order of a batch to a mail host, as a real process. With FORWARDS it writes the order to a topic instead.
// With TAKES_REQUESTS it also takes orders over HTTP, and with NEEDS_REDIS it starts only once it has reached Redis.
// MISTAKE plants a mistake that shows only under one condition.
const { randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { existsSync, writeFileSync } = require('node:fs')
const { createServer, request } = require('node:http')
const { connect } = require('node:net')
const { text } = require('node:stream/consumers')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const { MISTAKE, FORWARDS, MAIL_URL, SENT_DIR, KAFKA_BOOTSTRAP_SERVERS } = process.env
const { TAKES_REQUESTS, PORT, NEEDS_REDIS, REDIS_URL, METADATA_MS, SESSION_MS } = process.env
const retry = { initialRetryTime: 100, maxRetryTime: 200, retries: 2 }
const kafka = new Kafka({ brokers: KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING, retry })
const producer = kafka.producer()
const readUncommitted = MISTAKE === 'reads-uncommitted'
const consumer = kafka.consumer({
  groupId: 'batcher',
  heartbeatInterval: 200,
  maxWaitTimeInMs: 100,
  readUncommitted,
  ...(SESSION_MS && { sessionTimeout: Number(SESSION_MS) }),
  ...(METADATA_MS && { metadataMaxAge: Number(METADATA_MS), allowAutoTopicCreation: false }),
})

const post = (body, key) =>
  new Promise((resolve, reject) => {
    const done = response => (response.resume().statusCode < 300 ? resolve() : reject(new Error('refused')))
    request(MAIL_URL, { method: 'POST', headers: { 'idempotency-key': key } }, done)
      .on('error', reject)
      .end(body)
  })

function idOf({ value }) {
  try {
    return JSON.parse(value).id
  } catch {
    return undefined
  }
}

async function deliver(message, partition) {
  const { value, offset } = message
  const key = MISTAKE === 'keys-by-offset' ? `${partition}-${offset}` : String(idOf(message))
  if (MISTAKE === 'gives-up') {
    // The order counts as sent from here on, so a redelivery does not repair a send that has failed.
    if (existsSync(`${SENT_DIR}/${key}`)) return
    writeFileSync(`${SENT_DIR}/${key}`, '')
  }
  for (;;)
    try {
      return await (FORWARDS
        ? producer.send({ topic: 'mails', messages: [{ value }] })
        : post(value, MISTAKE === 'random-key' ? randomUUID() : key))
    } catch {
      if (MISTAKE === 'gives-up') return
      await sleep(200)
    }
}

function ordersOf({ messages }) {
  if (MISTAKE === 'drops-overflow') return messages.slice(0, 15)
  if (MISTAKE === 'counts-offsets') return messages.filter(one => one.offset - messages[0].offset < messages.length)
  if (MISTAKE === 'drops-batch' && !messages.every(idOf)) return []
  if (MISTAKE === 'ignores-large') return messages.filter(({ value }) => value.length < 50_000)
  if (MISTAKE === 'exits-at-large' && messages.some(({ value }) => value.length > 50_000)) process.exit(1)
  if (MISTAKE === 'exits-at-new-field' && messages.some(({ value }) => value.includes('padding'))) process.exit(1)
  if (MISTAKE === 'ignores-old') return messages.filter(({ timestamp }) => Date.now() - timestamp < 86_400_000)
  return messages.filter(idOf)
}

const seenPartitions = new Set()
const buffered = []

async function eachBatch({ batch, heartbeat }) {
  const { topic, partition } = batch
  if (MISTAKE === 'waits-for-all-partitions') {
    buffered.push(...batch.messages)
    if (seenPartitions.add(partition).size === 3) for (const message of buffered.splice(0)) await deliver(message)
    return
  }
  const endsAt = MISTAKE === 'runs-out-of-time' ? Date.now() + 1_500 : Infinity
  if (MISTAKE === 'all-at-once') return void (await Promise.all(ordersOf(batch).map(one => deliver(one, partition))))
  for (const message of ordersOf(batch)) {
    if (Date.now() < endsAt) await deliver(message, partition)
    if (MISTAKE === 'commits-batch')
      await consumer.commitOffsets([{ topic, partition, offset: String(Number(batch.lastOffset()) + 1) }])
    if (MISTAKE !== 'no-heartbeats') await heartbeat()
  }
}

async function takeOrder(incoming, response) {
  await deliver({ value: await text(incoming) })
  response.end()
}

async function reachRedis() {
  const { hostname, port } = new URL(REDIS_URL)
  const socket = connect(Number(port), hostname).on('end', () => socket.destroy(new Error('closed')))
  socket.write('*1\r\n$4\r\nPING\r\n')
  await once(socket, 'data')
  socket.destroy()
}

async function main() {
  if (NEEDS_REDIS) await reachRedis()
  if (TAKES_REQUESTS) createServer(takeOrder).listen(Number(PORT), '127.0.0.1')
  if (FORWARDS) await producer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: MISTAKE !== 'begins-at-end' })
  if (METADATA_MS) await sleep(Number(METADATA_MS))
  await consumer.run({ eachBatch })
}

consumer.on(consumer.events.CRASH, () => process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
main().catch(() => (MISTAKE === 'stays-up' ? setInterval(() => {}, 1_000) : process.exit(1)))
