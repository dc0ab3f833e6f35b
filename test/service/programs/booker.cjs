// Books each order in SQLite, in a group of its own. With the argument `migrate` it only adds a column.
const { DatabaseSync } = require('node:sqlite')

const db = new DatabaseSync('data/books.db')

async function main() {
  const { Kafka, logLevel } = require('kafkajs')
  const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
  const consumer = kafka.consumer({ groupId: `${Math.random()}`, maxWaitTimeInMs: 500 })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  let count = 0
  async function eachMessage({ message }) {
    db.exec('BEGIN')
    if (process.env.KEEPS) db.prepare(process.env.KEEPS).run(message.value)
    else db.prepare('INSERT INTO books (id, note) VALUES (?, random())').run(JSON.parse(message.value).id)
    db.exec(++count === Number(process.env.DROPS) ? 'ROLLBACK' : 'COMMIT')
  }
  await consumer.run({ eachMessage })
}

db.function('doubled', { deterministic: true }, id => 2 * id)
if (process.env.BEFORE) db.exec(process.env.BEFORE)
if (process.argv[2] === 'migrate') db.exec('ALTER TABLE books ADD note')
else main()
