// Stores each reading once. The same service with each store is compared with this one.
const { Pool } = require('pg')
const consume = require('./consume.js')

const pool = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)

consume(({ readingId, celsius }) =>
  pool.query('INSERT INTO readings VALUES ($1, $2) ON CONFLICT DO NOTHING', [readingId, celsius]),
)
