// The row is inserted as `PENDING`, and a redelivery takes it for finished work. The correct variant finishes a pending
// row.
const { consume, isCorrect, pool } = require('./consume.js')

async function handle({ applicationId }) {
  const added = await pool.query("INSERT INTO applications VALUES ($1, 'PENDING') ON CONFLICT DO NOTHING", [
    applicationId,
  ])
  if (!isCorrect && added.rowCount === 0) return
  const response = await fetch(`https://screening.example.com/checks/${applicationId}`, {
    signal: AbortSignal.timeout(5000),
  })
  if (!response.ok) throw new Error(`screening: ${response.status}`)
  const { blocked } = await response.json()
  await pool.query("UPDATE applications SET status = $2, decided_at = now() WHERE id = $1 AND status = 'PENDING'", [
    applicationId,
    blocked ? 'DECLINED' : 'APPROVED',
  ])
}

consume({ groupId: 'stays-pending', topics: ['applications'] }, handle)
