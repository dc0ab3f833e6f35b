/**
 * The README's wallet, with the callback API that both clients have. With `FIXED` it skips a repeated deposit, and exits
 * after an error of its consumer, since librdkafka may then never fetch again.
 */
const { randomUUID } = require('node:crypto')
const { EventEmitter, once } = require('node:events')
const { promisify } = require('node:util')

const CLIENT = require('./client.cjs')

const { KafkaConsumer, Producer } = require(CLIENT)

const isFixed = process.env.FIXED !== undefined

module.exports = async function open({ brokers }) {
  const servers = { 'bootstrap.servers': brokers.join() }
  const producer = new Producer({ ...servers, dr_cb: true })
  const settings = { ...servers, 'group.id': randomUUID(), 'enable.auto.commit': false }
  const consumer = new KafkaConsumer(settings, { 'auto.offset.reset': 'earliest' })
  const applied = new EventEmitter()
  const seen = new Set()
  let balance = 0

  function apply({ key, value }) {
    const id = String(key)
    if (isFixed && seen.has(id)) return
    seen.add(id)
    balance += Number(value)
    applied.emit(id)
  }

  function read() {
    consumer.consume(1, (error, records) => {
      if (error && isFixed) process.exit(1)
      for (const record of records ?? []) apply(record)
      read()
    })
  }

  async function deposit(amount, id) {
    const error = await new Promise(resolve => {
      producer.produce('deposits', 0, Buffer.from(String(amount)), id, null, resolve)
    })
    if (error) throw error
  }

  producer.on('delivery-report', (error, { opaque: resolve }) => resolve(error))
  for (const client of [producer, consumer]) await promisify(client.connect).call(client, {})
  producer.setPollInterval(50)
  consumer.subscribe(['deposits'])
  read()

  return async ({ f, value }) => {
    const id = randomUUID()
    if (f === 'add') return deposit(value, id)
    await Promise.all([once(applied, id, { signal: AbortSignal.timeout(10_000) }), deposit(0, id)])
    return balance
  }
}
