// The connections of a service to PostgreSQL.
import pg from 'pg'

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', () => {})
