// Stores each sale. A timer adds new sales to the total of their shop, and keeps a history of the count of sales.
const { consume, pool } = require('./consume.js')

const PERIOD_MS = 3000

const handle = ({ saleId, shop, cents }) =>
  pool.query('INSERT INTO sales VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [saleId, shop, cents])

async function runJob() {
  await pool.query(
    `WITH taken AS (UPDATE sales SET is_counted = true WHERE NOT is_counted RETURNING shop, cents)
     INSERT INTO shops SELECT shop, sum(cents) FROM taken GROUP BY shop
     ON CONFLICT (name) DO UPDATE SET cents = shops.cents + excluded.cents`,
  )
  await pool.query('INSERT INTO snapshots (sales) SELECT count(*) FROM sales')
}

const job = setInterval(() => runJob().catch(error => console.error(error.message)), PERIOD_MS)
job.unref()
consume({ groupId: 'periodic-job', topics: ['sales'] }, handle)
