// A payout gets a new key on each delivery. `delivery_log` has one row for each delivery, on purpose. The correct
// variant derives the key from the payout.
const crypto = require('node:crypto')
const { consume, isCorrect, pool } = require('./consume.js')

async function handle({ payoutId, cents }) {
  // One row for each delivery, on purpose.
  await pool.query('INSERT INTO delivery_log (payout_id) VALUES ($1)', [payoutId])
  const id = isCorrect ? `payout-${payoutId}` : crypto.randomUUID()
  await pool.query('INSERT INTO payouts VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [id, payoutId, cents])
}

consume({ groupId: 'audit-repeats', topics: ['payouts'] }, handle)
