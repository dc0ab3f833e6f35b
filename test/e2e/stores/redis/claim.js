// Loses alerts: its claim survives a crash that comes before the call.
const Redis = require('ioredis')
const consume = require('./consume.js')

const redis = new Redis({ host: process.env.REDIS_HOST, port: Number(process.env.REDIS_PORT) })

consume(async ({ readingId }) => {
  if ((await redis.set(`alerted:${readingId}`, '1', 'EX', 3600, 'NX')) === null) return
  await fetch('http://alerts.test/send', { method: 'POST', body: JSON.stringify({ readingId }) })
})
