// Adds each reading to a stream once, with WATCH and MULTI, over RESP3.
const { createClient } = require('redis')
const consume = require('./consume.js')

const redis = createClient({ url: 'redis://default:password@cache:6379/2', RESP: 3 }).on('error', console.error)

async function store({ readingId, celsius }) {
  const [done, fields] = [`done:${readingId}`, { readingId: `${readingId}`, celsius: `${celsius}` }]
  await redis.watch(done)
  if (await redis.exists(done)) return redis.unwatch()
  await redis.multi().xAdd('entries', '*', fields).setEx(done, 3600, '1').exec()
}

redis.connect().then(() => consume(store))
