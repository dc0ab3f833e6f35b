// Hands out numbers. Under read committed, two transactions can read the same maximum.
import pg from 'pg'

export default function open() {
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)
  return async () => {
    const [{ n }] = (await pool.query('SELECT coalesce(max(n), 0) + 1 AS n FROM tickets')).rows
    await pool.query('INSERT INTO tickets VALUES ($1)', [n])
    return n
  }
}
