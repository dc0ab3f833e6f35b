// Stores each reading once.
const Redis = require('ioredis')
const consume = require('./consume.js')

const redis = new Redis(process.env.REDIS_URL).on('error', console.error)

consume(({ readingId, celsius }) => redis.hsetnx(`reading:${readingId}`, 'celsius', celsius))
