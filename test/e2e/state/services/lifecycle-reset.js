// A redelivered `created` resets the status. The later events are deduplicated, so they do not repair it. The correct
// variant lets `created` change no existing order.
const { consume, inTransaction, isCorrect, pool } = require('./consume.js')

const ON_CONFLICT = isCorrect ? 'DO NOTHING' : "(id) DO UPDATE SET status = 'created'"

async function handle({ eventId, orderId, type }) {
  if (type === 'created')
    await pool.query(`INSERT INTO orders VALUES ($1, 'created') ON CONFLICT ${ON_CONFLICT}`, [orderId])
  else if (type === 'paid' || type === 'cancelled')
    await inTransaction(async db => {
      const added = await db.query('INSERT INTO transitions VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
        eventId,
        orderId,
        type,
      ])
      if (added.rowCount === 1)
        await db.query('UPDATE orders SET status = $2, updated_at = now() WHERE id = $1', [orderId, type])
    })
}

consume({ groupId: 'lifecycle-reset', topics: ['order-events'] }, handle)
