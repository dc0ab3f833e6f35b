// The ledger row is unique, but the balance is raised on every delivery. The correct variant raises it only for a new
// ledger row.
const { consume, inTransaction, isCorrect } = require('./consume.js')

const handle = ({ depositId, account, cents }) =>
  inTransaction(async db => {
    const added = await db.query(
      'INSERT INTO ledger (deposit_id, account, cents) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING',
      [depositId, account, cents],
    )
    if (isCorrect && added.rowCount === 0) return
    await db.query(
      'INSERT INTO balances VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents = balances.cents + $2',
      [account, cents],
    )
  })

consume({ groupId: 'balance-beside-ledger', topics: ['deposits'] }, handle)
