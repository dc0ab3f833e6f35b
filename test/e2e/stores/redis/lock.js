// Works under a lock that expires. Its write checks that the lock is still its own.
const { randomUUID } = require('node:crypto')
const { setTimeout: sleep } = require('node:timers/promises')
const Redis = require('ioredis')
const consume = require('./consume.js')

const redis = new Redis(process.env.REDIS_URL).on('error', console.error)
const define = (name, lua) => redis.defineCommand(name, { numberOfKeys: 2, lua })
const IS_OWN = "redis.call('GET', KEYS[1]) == ARGV[1]"
define(
  'enter',
  "return redis.call('SET', KEYS[1], ARGV[1], 'PX', 5000, 'NX') and redis.call('RPUSH', KEYS[2], 'enters ' .. ARGV[1])",
)
define('writeIfLocked', `return ${IS_OWN} and redis.call('RPUSH', KEYS[2], 'writes ' .. ARGV[1])`)
define('leave', `return ${IS_OWN} and redis.call('DEL', KEYS[1])`)

consume(async ({ readingId }) => {
  for (let hasWritten = false; !hasWritten;) {
    const token = `${readingId}/${randomUUID()}`
    while (!(await redis.enter('lock', 'journal', token))) await sleep(500)
    hasWritten = await redis.writeIfLocked('lock', 'journal', token)
    await redis.leave('lock', 'journal', token)
  }
})
