/** Keeps something for each account. KEEPS chooses what, and MISTAKE gives it the mistake that is usual for that. */
const { Kafka } = require('kafkajs')

const { KEEPS, MISTAKE, DATABASE_URL, REDIS_URL, KAFKA_BROKERS } = process.env
const consumer = new Kafka({ brokers: KAFKA_BROKERS.split(',') }).consumer({ groupId: 'accounts' })
const pool = DATABASE_URL && new (require('pg').Pool)({ connectionString: DATABASE_URL })
const redis = REDIS_URL && new (require('ioredis'))(REDIS_URL)

const cache = new Map()
const SAVE = `if tonumber(redis.call('HGET', KEYS[1], 'offset') or -1) < tonumber(ARGV[1]) then
  redis.call('HSET', KEYS[1], 'offset', ARGV[1], 'units', ARGV[2]) end`
if (!MISTAKE) consumer.on(consumer.events.GROUP_JOIN, () => cache.clear())

const HANDLERS = {
  async usage({ accountId, units }, offset) {
    const key = `usage:${accountId}`
    const state = cache.get(key) ?? { offset: -1, units: 0, ...(await redis.hgetall(key)) }
    if (offset <= Number(state.offset)) return
    const next = { offset, units: Number(state.units) + units }
    await redis.eval(SAVE, 1, key, next.offset, next.units)
    cache.set(key, next)
  },

  async balance({ eventId, accountId, units }) {
    const db = await pool.connect()
    await db.query('BEGIN')
    if ((await db.query('INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [eventId])).rowCount === 1) {
      await db.query('INSERT INTO accounts VALUES ($1, 0) ON CONFLICT DO NOTHING', [accountId])
      const { rows } = await db.query(`SELECT units FROM accounts WHERE id = $1 ${MISTAKE ? '' : 'FOR UPDATE'}`, [
        accountId,
      ])
      await db.query('UPDATE accounts SET units = $2 WHERE id = $1', [accountId, rows[0].units + units])
    }
    await db.query('COMMIT')
    db.release()
  },

  version: ({ accountId, version }) =>
    pool.query(
      `INSERT INTO accounts VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET units = $2
       ${MISTAKE ? '' : 'WHERE accounts.units < $2'}`,
      [accountId, version],
    ),

  async mirror({ accountId, units }) {
    const request = { method: 'PUT', body: JSON.stringify({ units }) }
    const put = host =>
      fetch(`http://${host}.example.com/${host}/${accountId}`, request).then(
        ({ ok }) => ok,
        () => false,
      )
    const backOff = () => new Promise(resolve => setTimeout(resolve, 1_000))
    // An update must not overtake one that is still being retried.
    if (cache.has(accountId)) return
    while (!(await put('crm'))) await backOff()
    while (!(await put('search'))) {
      cache.set(accountId, 'retrying')
      await backOff()
    }
    if (!MISTAKE) cache.delete(accountId)
  },

  async copy({ accountId, units }, offset, { topic, partition }) {
    if (MISTAKE) await consumer.commitOffsets([{ topic, partition, offset: String(offset + 1) }])
    await fetch(`http://crm.example.com/accounts/${accountId}`, { method: 'PUT', body: JSON.stringify({ units }) })
  },
}

async function main() {
  await consumer.subscribe({ topic: process.env.TOPIC, fromBeginning: true })
  await consumer.run({
    autoCommit: !(KEEPS === 'copy' && MISTAKE),
    eachMessage: ({ message, ...place }) => HANDLERS[KEEPS](JSON.parse(message.value), Number(message.offset), place),
  })
}
void main()
