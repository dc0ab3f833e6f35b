// Copies orders to bills, and is right for most of them. The key of a record chooses a planted mistake.
const { createServer, request } = require('node:http')
const { Kafka, logLevel } = require('kafkajs')

const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))
const kafka = new Kafka({
  brokers: process.env.KAFKA_BROKERS.split(','),
  logLevel: logLevel.NOTHING,
  retry: { initialRetryTime: 100, retries: 2 },
})
const producer = kafka.producer()
const consumer = kafka.consumer({
  groupId: 'billing',
  sessionTimeout: 6000,
  rebalanceTimeout: 6000,
  heartbeatInterval: 1000,
  maxWaitTimeInMs: 3000,
})
const bill = value => producer.send({ topic: 'bills', messages: [{ key: 'all', value }] })
const tooLarge = value => String(value).padEnd(1_200_000)
let wasSlow = false

const HANDLERS = {
  async right(value, commit) {
    await bill(value)
    await commit()
  },
  async 'commits-first'(value, commit) {
    await commit()
    await sleep(40)
    await bill(value)
  },
  async 'does-not-await'(value, commit) {
    void bill(tooLarge(value)).catch(() => {})
    await commit()
  },
  async defers(value, commit) {
    setTimeout(() => bill(value), 6000)
    await commit()
  },
  async swallows(value, commit) {
    await bill(tooLarge(value)).catch(() => {})
    await commit()
  },
  async calls(body, commit) {
    await fetch('http://crm.test/orders', { method: 'POST', body })
    await commit()
  },
  waits: body => new Promise(resolve => request('http://crm.test/orders', { method: 'POST' }, resolve).end(body)),
  async 'retries-call'(body, commit) {
    const call = () => fetch('http://crm.test/orders', { method: 'POST', body })
    await call().catch(call)
    await commit()
  },
  async 'takes-its-time'(value, commit) {
    setTimeout(() => bill(value), 700)
    await commit()
  },
  drops: (_, commit) => commit(),
  async 'off-by-one'(value, commit) {
    await bill(value)
    await commit(0)
  },
  'never-commits': bill,
  async 'is-slow'(value, commit) {
    await bill(value)
    if (!wasSlow) await sleep(12_000)
    wasSlow = true
    await commit()
  },
  async 'seeks-back'(value, commit, place) {
    await bill(value)
    await commit()
    consumer.seek(place)
  },
  async 'seeks-back-uncommitted'(value, _, place) {
    await bill(value)
    await sleep(50)
    consumer.seek(place)
  },
  'retries-aside'(body, commit) {
    const call = async () => {
      while (!(await fetch('http://crm.test/orders', { method: 'POST', body })).ok) await sleep(5000)
    }
    void call().then(() => commit())
  },
  async 'takes-long'(value, commit) {
    await sleep(12_000)
    await bill(value)
    await commit()
  },
  async 'calls-with-timeout'(body, commit) {
    const call = () => fetch('http://crm.test/orders', { method: 'POST', body, signal: AbortSignal.timeout(5000) })
    await call().catch(call)
    await commit()
  },
  async 'throws-as-nest'(_, __, place) {
    await sleep(1000)
    const error = { status: 'error', message: 'Internal server error' }
    console.error('[Nest] ERROR [RpcExceptionsHandler] QueryFailedError: no such user')
    console.error(`[Nest] Error when calling eachMessage ${JSON.stringify({ ...place, error })}`)
    throw error
  },
  throws: value => JSON.parse(value).customer.name,
  'in-header': async (value, commit) => {
    await producer.send({ topic: 'bills', messages: [{ key: 'all', value: 'a bill', headers: { order: value } }] })
    await commit()
  },
}

let refunds

async function consumeRefunds(groupId = 'billing') {
  const other = kafka.consumer({ groupId, sessionTimeout: 6000, rebalanceTimeout: 6000 })
  await other.subscribe({ topic: 'refunds', fromBeginning: true })
  await other.run({ eachMessage: ({ message }) => bill(message.value) })
}

async function consume() {
  if (process.env.SHARES_GROUP) setTimeout(consumeRefunds, 6000) // It must not lead the group.
  await consumer.connect()
  await consumer.subscribe({ topics: [/^orders/], fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ topic, partition, message: { key, value, offset } }) => {
      if (process.env.SUBSCRIBES_LATER && String(key) !== 'right') refunds ??= consumeRefunds('refunds')
      const commit = (step = 1) => consumer.commitOffsets([{ topic, partition, offset: `${Number(offset) + step}` }])
      await (HANDLERS[process.env.HANDLER ?? key] ?? HANDLERS.right)(value, commit, { topic, partition, offset })
    },
  })
}

function serve() {
  createServer(async (incoming, response) => {
    const body = Buffer.concat(await incoming.toArray())
    setTimeout(() => bill(body), 20)
    response.writeHead(202).end()
  }).listen(3000)
}

process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
producer.connect().then(process.env.IS_API ? serve : consume)
