// Each delivery gets a new random key, and the visitor is stored as a hash. The correct variant derives the key from
// the visit.
const crypto = require('node:crypto')
const { consume, isCorrect, pool } = require('./consume.js')

const hash = text => crypto.createHash('sha256').update(String(text)).digest('base64url')

async function handle({ visitId, email }) {
  const id = isCorrect ? hash(visitId) : crypto.randomUUID()
  await pool.query('INSERT INTO visits VALUES ($1, $2) ON CONFLICT DO NOTHING', [id, hash(email)])
}

consume({ groupId: 'hashed-id', topics: ['visits'] }, handle)
