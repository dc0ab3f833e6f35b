'use strict'

/** Tells the search service of each change of a product. */
const { Kafka } = require('kafkajs')
const { brokers, groupId, topics } = require('./config')
const { searchProduct } = require('./search-product')

const kafka = new Kafka({ clientId: 'catalogue', brokers })
const consumer = kafka.consumer({ groupId })
const producer = kafka.producer({ idempotent: true })

// kafkajs does not restart its consumer after every error, so the supervisor must restart the process.
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))

async function start() {
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: topics.changes, fromBeginning: true })
  await consumer.run({
    eachBatchAutoResolve: false,
    eachBatch: async ({ batch, resolveOffset, heartbeat, isRunning, isStale }) => {
      for (const { key, value, offset } of batch.messages) {
        if (!isRunning() || isStale()) break
        const product = searchProduct(JSON.parse(value.toString()))
        // The key keeps the changes of a product in order.
        await producer.send({
          topic: topics.search,
          messages: [{ key: key ?? product.sku, value: JSON.stringify(product) }],
        })
        resolveOffset(offset)
        await heartbeat()
      }
    },
  })
}

async function stop() {
  await consumer.disconnect()
  await producer.disconnect()
}

process.once('SIGTERM', stop)
process.once('SIGINT', stop)

start().catch(error => {
  console.error(error)
  process.exit(1)
})
