// Writes one settlement for all new payments of a batch. After a fault, the batches are larger.
const { consume, inTransaction } = require('./consume.js')

const eachBatch = ({ batch }) =>
  inTransaction(async db => {
    const payments = batch.messages.map(({ value }) => JSON.parse(value.toString()))
    const { rows } = await db.query(
      'INSERT INTO payments SELECT * FROM unnest($1::text[], $2::int[]) ON CONFLICT DO NOTHING RETURNING cents',
      [payments.map(({ paymentId }) => paymentId), payments.map(({ cents }) => cents)],
    )
    const total = rows.reduce((sum, { cents }) => sum + cents, 0)
    if (rows.length > 0)
      await db.query('INSERT INTO settlements (payments, cents) VALUES ($1, $2)', [rows.length, total])
  })

consume({ groupId: 'batching', topics: ['payments'], eachBatch })
