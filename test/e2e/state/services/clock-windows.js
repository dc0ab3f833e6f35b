// Counts each view once, in the window of the wall clock in which it was processed. Faults move views to later ones.
const { consume, inTransaction } = require('./consume.js')

const WINDOW_MS = 5000

const handle = ({ viewId, page, seconds }) =>
  inTransaction(async db => {
    const added = await db.query('INSERT INTO views VALUES ($1) ON CONFLICT DO NOTHING', [viewId])
    if (added.rowCount === 0) return
    await db.query(
      `INSERT INTO windows VALUES ($1, $2, 1, $3)
       ON CONFLICT (began_at, page) DO UPDATE SET views = windows.views + 1, seconds = windows.seconds + $3`,
      [new Date(Date.now() - (Date.now() % WINDOW_MS)), page, seconds],
    )
    await db.query(
      `INSERT INTO minutes VALUES (date_trunc('minute', now()), 1)
       ON CONFLICT (minute) DO UPDATE SET views = minutes.views + 1`,
    )
  })

consume({ groupId: 'clock-windows', topics: ['views'] }, handle)
