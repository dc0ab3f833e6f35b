// Two instances read, add to and write the same total without a lock. The correct variant reads with `FOR UPDATE`.
const { consume, inTransaction, isCorrect } = require('./consume.js')

const LOCK = isCorrect ? ' FOR UPDATE' : ''

const handle = ({ donationId, campaign, cents }) =>
  inTransaction(async db => {
    const added = await db.query('INSERT INTO donations VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
      donationId,
      campaign,
      cents,
    ])
    if (added.rowCount === 0) return
    await db.query('INSERT INTO campaigns VALUES ($1, 0) ON CONFLICT DO NOTHING', [campaign])
    const { rows } = await db.query(`SELECT raised FROM campaigns WHERE name = $1${LOCK}`, [campaign])
    await db.query('UPDATE campaigns SET raised = $2 WHERE name = $1', [campaign, rows[0].raised + cents])
  })

consume({ groupId: 'lost-update', topics: ['donations'] }, handle)
