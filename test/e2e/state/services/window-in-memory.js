// Counts wait in memory for five seconds, while their offsets are committed. The correct variant stores count and
// offset in one transaction.
const { consume, fail, inTransaction, isCorrect, pool } = require('./consume.js')

const ADD =
  'INSERT INTO views_per_minute VALUES ($1, $2, $3) ' +
  'ON CONFLICT (page, minute) DO UPDATE SET views = views_per_minute.views + $3'
const minuteOf = time => Math.floor(new Date(time).getTime() / 60000)

const windows = new Map()

async function countInMemory({ page, viewedAt }) {
  const key = JSON.stringify([page, minuteOf(viewedAt)])
  windows.set(key, (windows.get(key) ?? 0) + 1)
}

async function flush() {
  const full = [...windows]
  windows.clear()
  for (const [key, views] of full) await pool.query(ADD, [...JSON.parse(key), views])
}

const countInDatabase = ({ page, viewedAt }, { partition, message }) =>
  inTransaction(async db => {
    const moved = await db.query(
      'INSERT INTO positions VALUES ($1, $2) ON CONFLICT (part) DO UPDATE SET last = $2 WHERE positions.last < $2',
      [partition, message.offset],
    )
    if (moved.rowCount === 1) await db.query(ADD, [page, minuteOf(viewedAt), 1])
  })

const handle = isCorrect ? countInDatabase : countInMemory
if (!isCorrect) setInterval(() => flush().catch(fail), 5000)

consume({ groupId: 'window-in-memory', topics: ['views'] }, handle)
