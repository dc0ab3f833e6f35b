// Stores each login, and keeps keys in Redis that expire. Which of them are left at the end depends on the faults.
const Redis = require('ioredis')
const { consume, pool } = require('./consume.js')

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 5000 })
redis.on('error', error => console.error(error.message))

async function handle({ loginId, user }) {
  await pool.query('INSERT INTO logins VALUES ($1, $2) ON CONFLICT DO NOTHING', [loginId, user])
  await redis.set(`session:${loginId}`, user, 'EX', 20)
  await redis.set(`online:${user}`, 'yes', 'EX', 45)
}

consume({ groupId: 'expiring-keys', topics: ['logins'] }, handle)
