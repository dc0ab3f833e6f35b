// Of three kinds of event, the write of `refunded` is not awaited. The correct variant awaits it.
const { consume, isCorrect, pool } = require('./consume.js')

const save = (table, { id, cents }) =>
  pool.query(`INSERT INTO ${table} VALUES ($1, $2) ON CONFLICT DO NOTHING`, [id, cents])

async function handle(event) {
  switch (event.type) {
    case 'charged':
      await save('charges', event)
      break
    case 'refunded':
      if (isCorrect) await save('refunds', event)
      else save('refunds', event).catch(error => console.error(error.message))
      break
    case 'disputed':
      await save('disputes', event)
  }
}

consume({ groupId: 'one-kind-loses', topics: ['payment-events'] }, handle)
