// Stores each payment once in the database STORE, and raises a total. With RAISES=always, a repeated payment raises it
// again. With STATEMENTS, the service first runs those and ignores their errors. It runs FOR_EACH for each record.
const { once } = require('node:events')
const net = require('node:net')
const { Kafka } = require('kafkajs')

const { STORE, RAISES, STATEMENTS = '[]', FOR_EACH, KAFKA_BROKERS, REDIS_URL, DATABASE_URL } = process.env
const always = RAISES === 'always'

// The drivers of MySQL and MongoDB take longer to load than these trials take to run. Each response is one chunk.
async function exchange(socket, ...parts) {
  if (parts.length > 0) socket.write(Buffer.concat(parts))
  return (await once(socket, 'data'))[0]
}

/** `run` returns the number of changed rows. */
const withSql = (run, insert) => ({
  run,
  async pay(id) {
    await run('begin')
    if ((await run(insert(`into payments (payment) values (${id})`))) > 0 || always)
      await run('update totals set amount = amount + 5')
    await run('commit')
  },
})

const STORES = {
  async postgres() {
    const client = new (require('pg').Client)(DATABASE_URL)
    await client.connect()
    return withSql(
      async sql => (await client.query(sql)).rowCount,
      rest => `insert ${rest} on conflict do nothing`,
    )
  },
  sqlite() {
    const database = new (require('node:sqlite').DatabaseSync)('totals.db')
    return withSql(
      async sql => database.prepare(sql).run().changes,
      rest => `insert or ignore ${rest}`,
    )
  },
  async mysql() {
    const socket = net.connect(3306, 'mysql')
    const ask = (number, text) => exchange(socket, Buffer.of(text.length, 0, 0, number), Buffer.from(text, 'latin1'))
    await exchange(socket)
    await ask(1, `${'\x08\x82\0\0\0\0\0\x01\x2d'.padEnd(32, '\0')}root\0\0app\0`)
    return withSql(
      async sql => (await ask(0, `\x03${sql}`))[5],
      rest => `insert ignore ${rest}`,
    )
  },
  mongodb() {
    const socket = net.connect(27017, 'mongodb')
    const run = command => {
      const [header, body] = [Buffer.alloc(21), require('bson').serialize({ ...command, $db: 'app' })]
      header.writeInt32LE(header.length + body.length)
      header.writeInt32LE(2013, 12)
      return exchange(socket, header, body)
    }
    const pay = async payment => {
      const stored = { q: { payment }, u: { $setOnInsert: { audit: { at: new Date() } } }, upsert: true }
      await run({ update: 'payments', updates: [stored] })
      const u = { $inc: { amount: 5 }, $addToSet: { payments: payment } }
      await run({ update: 'totals', updates: [{ q: always ? {} : { payments: { $ne: payment } }, u }] })
    }
    return { run, pay }
  },
  redis() {
    const redis = new (require('ioredis'))(REDIS_URL)
    const script = `if redis.call('hset', KEYS[1], 'at', ARGV[1], 'token', ARGV[2]) > 0 or ${always} then
      redis.call('zincrby', 'totals', 5, 'all') end`
    return {
      run: line => redis.call(...line.split(' ')),
      pay: id => redis.eval(script, 1, `payments:${id}`, Date.now(), require('node:crypto').randomUUID()),
    }
  },
}

async function main() {
  const store = await STORES[STORE]()
  for (const statement of JSON.parse(STATEMENTS)) await store.run(statement).catch(() => {})
  const consumer = new Kafka({ brokers: KAFKA_BROKERS.split(',') }).consumer({
    groupId: 'totals',
    sessionTimeout: 10_000,
  })
  await consumer.connect()
  await consumer.subscribe({ topic: 'payments', fromBeginning: true })
  await consumer.run({
    async eachMessage({ message }) {
      if (FOR_EACH !== undefined) await store.run(FOR_EACH)
      await store.pay(JSON.parse(message.value).id)
      if (String(message.key) === 'slow') await new Promise(done => setTimeout(done, 4_000))
    },
  })
}

main()
