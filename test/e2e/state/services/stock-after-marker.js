// The movement and the stock are written without a transaction, and a redelivery stops at the movement. The correct
// variant uses one transaction.
const { consume, inTransaction, isCorrect, pool } = require('./consume.js')

async function take(db, { orderId, sku, quantity }) {
  const added = await db.query('INSERT INTO movements VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
    orderId,
    sku,
    quantity,
  ])
  if (added.rowCount === 1) await db.query('UPDATE stock SET on_hand = on_hand - $2 WHERE sku = $1', [sku, quantity])
}

const handle = order => (isCorrect ? inTransaction(db => take(db, order)) : take(pool, order))

consume({ groupId: 'stock-after-marker', topics: ['orders'] }, handle)
