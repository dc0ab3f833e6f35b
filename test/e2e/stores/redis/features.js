// Each reading passes through further libraries and commands. It is reported only if all do what they should.
const assert = require('node:assert')
const { once } = require('node:events')
const { setTimeout: sleep } = require('node:timers/promises')
const Bull = require('bull')
const { Queue, QueueEvents, Worker } = require('bullmq')
const Redis = require('ioredis')
const { createClient } = require('redis')
const Redlock = require('redlock').default
const consume = require('./consume.js')

const url = process.env.REDIS_URL
const redis = new Redis('rediss://me:secret@cache.example.com:6380/1')
const listener = createClient({ url })
const redlock = new Redlock([redis], { retryCount: 0 })
const bull = new Bull('old', url)
const connection = { url }
const [queue, events] = [new Queue('new', { connection }), new QueueEvents('new', { connection })]

bull.process(async ({ data }) => data.readingId)
new Worker('new', async ({ data }) => data.readingId, { connection })

async function handle({ readingId }) {
  const lock = await redlock.acquire([`lock:${readingId}`], 2000)
  await assert.rejects(redlock.acquire([`lock:${readingId}`], 2000))
  await sleep(2100)
  await redlock.acquire([`lock:${readingId}`], 2000)
  await assert.rejects(lock.release())

  assert.equal(await (await bull.add({ readingId }, { delay: 500 })).finished(), readingId)
  assert.equal(await (await queue.add('new', { readingId }, { delay: 500 })).waitUntilFinished(events), readingId)

  const published = once(listener, 'news')
  await redis.publish('news', readingId)
  const [body] = await published
  await fetch('http://reports.test/readings', { method: 'POST', body })
}

async function main() {
  await listener.connect()
  await listener.subscribe('news', message => listener.emit('news', message))
  await consume(handle)
}

main()
