// Reports each order to another host. MODE says what it does with Redis before.
const { Kafka } = require('kafkajs')
const Redis = require('ioredis')

const { MODE, REDIS_URL, KAFKA_BROKERS } = process.env
const redis = new Redis(REDIS_URL, { maxRetriesPerRequest: null }).on('error', () => {})
const report = id => fetch(`http://reports.test/${id}`, { method: 'PUT' })

const modes = {
  claims: async id => (await redis.set(`claim:${id}`, 1, 'NX')) && report(id),
  swallows: id =>
    redis
      .lastsave()
      .catch(() => {})
      .then(() => report(id)),
  overwrites: id => redis.set('latest', id),
  counts: id => redis.hincrby(`stock:${id}`, 'left', -1),
  queues: id => queue.add('report', { id }, { attempts: 2, backoff: 400_000 }),
}

const queue = MODE === 'queues' && new (require('bullmq').Queue)('reports', { connection: redis })
if (queue) {
  const work = async job => {
    if (job.attemptsMade === 0) throw new Error('later')
    await report(job.data.id)
  }
  new (require('bullmq').Worker)('reports', work, { connection: redis, stalledInterval: 200_000 })
}

async function main() {
  const consumer = new Kafka({ brokers: KAFKA_BROKERS.split(',') }).consumer({ groupId: 'claimer' })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => modes[MODE](JSON.parse(message.value).id) })
}

main()
