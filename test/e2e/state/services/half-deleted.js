// The address is deleted only if the user still existed, without a transaction. The correct variant uses one
// transaction.
const { consume, inTransaction, isCorrect, pool } = require('./consume.js')

async function erase(db, { userId }) {
  const deleted = await db.query('DELETE FROM users WHERE id = $1', [userId])
  if (deleted.rowCount === 1) await db.query('DELETE FROM addresses WHERE user_id = $1', [userId])
}

const handle = event => (isCorrect ? inTransaction(db => erase(db, event)) : erase(pool, event))

consume({ groupId: 'half-deleted', topics: ['erasures'] }, handle)
