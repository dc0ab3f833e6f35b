// Runs SQL in each of SESSIONS connections, and exits if one takes too long. It reads no record.
const { Client } = require('pg')

for (let left = Number(process.env.SESSIONS); left > 0; left--) {
  const client = new Client({ connectionString: process.env.DATABASE_URL, query_timeout: 2000 })
  void client.connect().then(() => client.query(process.env.SQL))
}
