// A correct service: the first 15 requests get a seat, so the result depends on the order.
const { consume, inTransaction } = require('./consume.js')

const handle = ({ requestId }) =>
  inTransaction(async db => {
    const added = await db.query('INSERT INTO requests VALUES ($1) ON CONFLICT DO NOTHING', [requestId])
    if (added.rowCount === 0) return
    const { rows } = await db.query('UPDATE hall SET free = free - 1 WHERE free > 0 RETURNING free')
    if (rows.length === 1) await db.query('INSERT INTO tickets VALUES ($1, $2)', [requestId, rows[0].free])
    else await db.query('INSERT INTO waiting_list VALUES ($1)', [requestId])
  })

consume({ groupId: 'first-come', topics: ['seat-requests'] }, handle)
