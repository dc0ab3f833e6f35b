// Appends each reading to a list once: a script marks it and appends it in one step.
const Redis = require('ioredis')
const consume = require('./consume.js')

const LEDGER = 'ledger'
const redis = new Redis(process.env.REDIS_URL).on('error', console.error)
redis.defineCommand('appendOnce', {
  numberOfKeys: 2,
  lua: `if redis.call('SET', KEYS[1], redis.call('TIME')[1], 'EX', 3600, 'NX') then
    redis.call('RPUSH', KEYS[2], ARGV[1])
  end
  return redis.call('PTTL', KEYS[1])`,
})

consume(async ({ readingId, celsius }) => {
  const entry = JSON.stringify({ readingId, celsius })
  await redis.appendOnce(`seen:${readingId}`, LEDGER, entry)
})
