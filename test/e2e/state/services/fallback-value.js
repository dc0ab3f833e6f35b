// When the lookup of the rate fails, the invoice is stored with a tax of 0. The correct variant throws, so that the
// record comes again.
const { consume, isCorrect, pool } = require('./consume.js')

async function taxRate(country) {
  const response = await fetch(`https://tax.example.com/rates/${country}`, { signal: AbortSignal.timeout(5000) })
  if (!response.ok) throw new Error(`tax: ${response.status}`)
  return (await response.json()).rate
}

async function handle({ saleId, country, amount }) {
  const rate = isCorrect ? await taxRate(country) : await taxRate(country).catch(() => 0)
  await pool.query('INSERT INTO invoices (sale_id, net, tax) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
    saleId,
    amount,
    amount * rate,
  ])
}

consume({ groupId: 'fallback-value', topics: ['sales'] }, handle)
