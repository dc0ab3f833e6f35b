// A correct service that stores its attempts and its last error.
const { consume, pool } = require('./consume.js')

async function handle({ noticeId }) {
  const { rows } = await pool.query(
    "INSERT INTO notices VALUES ($1, 'open', 1) " +
      'ON CONFLICT (id) DO UPDATE SET attempts = notices.attempts + 1 RETURNING status',
    [noticeId],
  )
  if (rows[0].status === 'sent') return
  try {
    const headers = { 'Idempotency-Key': String(noticeId) }
    const response = await fetch('https://mail.example.com/send', {
      method: 'POST',
      headers,
      body: JSON.stringify({ noticeId }),
      signal: AbortSignal.timeout(5000),
    })
    if (!response.ok) throw new Error(`mail: ${response.status}`)
  } catch (error) {
    await pool.query('UPDATE notices SET last_error = $2 WHERE id = $1', [noticeId, error.message])
    throw error
  }
  await pool.query("UPDATE notices SET status = 'sent' WHERE id = $1", [noticeId])
}

consume({ groupId: 'attempts', topics: ['notices'] }, handle)
