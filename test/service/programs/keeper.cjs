// Keeps each order once in the STORE, and lets every error reach the consumer, which then delivers the order again.
const { Kafka, logLevel } = require('kafkajs')

const { STORE, KAFKA_BROKERS, REDIS_URL, DATABASE_URL } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'keeper', sessionTimeout: 6000, heartbeatInterval: 1000 })

const stores = {
  http: () => async id => {
    const response = await fetch(`http://store.example/orders/${id}`, {
      method: 'PUT',
      signal: AbortSignal.timeout(3000),
    })
    if (!response.ok) throw new Error(`store: ${response.status}`)
  },
  redis() {
    const redis = new (require('ioredis'))(REDIS_URL).on('error', () => {})
    return id => redis.set(`order:${id}`, 1)
  },
  mongodb() {
    const { serialize, deserialize } = require('bson')
    return async id => {
      const updates = [{ q: { _id: id }, u: { $set: { isKept: true } }, upsert: true }]
      const [header, body] = [Buffer.alloc(21), serialize({ update: 'orders', updates, $db: 'app' })]
      header.writeInt32LE(header.length + body.length)
      header.writeInt32LE(2013, 12)
      const socket = require('node:net').connect(27017, 'mongodb')
      socket.write(Buffer.concat([header, body]))
      const response = await new Promise(resolve =>
        socket
          .on('data', resolve)
          .on('error', () => {})
          .on('close', () => resolve()),
      )
      socket.destroy()
      if (response === undefined || deserialize(response.subarray(21)).ok !== 1) throw new Error('not stored')
    }
  },
  sqlite() {
    const database = new (require('node:sqlite').DatabaseSync)('orders.db')
    database.exec('CREATE TABLE IF NOT EXISTS orders (id integer PRIMARY KEY)')
    return id => database.prepare('INSERT OR IGNORE INTO orders VALUES (?)').run(id)
  },
  postgres() {
    const pool = new (require('pg').Pool)({ connectionString: DATABASE_URL }).on('error', () => {})
    pool.on('connect', client => client.on('error', () => {}))
    return async id => {
      const client = await pool.connect()
      try {
        await client.query('BEGIN ISOLATION LEVEL SERIALIZABLE')
        await client.query('INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING', [id])
        await client.query('COMMIT')
        client.release()
      } catch (error) {
        client.release(true)
        throw error
      }
    }
  },
}

const keep = stores[STORE]()
const eachMessage = async ({ message }) => void (await keep(JSON.parse(message.value).id))
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
void consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
