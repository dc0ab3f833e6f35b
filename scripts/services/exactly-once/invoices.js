// Writes an invoice for each order, exactly once: the invoice and the offset of the order are one transaction.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({
  clientId: 'invoices',
  brokers: process.env.KAFKA_BROKERS.split(','),
  logLevel: logLevel.ERROR,
  connectionTimeout: 1000,
  requestTimeout: 3000,
  retry: { initialRetryTime: 100, maxRetryTime: 2000, retries: 10 },
})
const GROUP = 'invoices'
const consumer = kafka.consumer({
  groupId: GROUP,
  sessionTimeout: 4000,
  heartbeatInterval: 500,
  rebalanceTimeout: 4000,
  maxWaitTimeInMs: 300,
})
const admin = kafka.admin()
/** One writer for each partition: its transactional id fences the instance that had the partition before. */
const writers = new Map()

/**
 * The consumer has asked for its offset before the former instance was fenced, and kafkajs does not wait for offsets in
 * open transactions. Only the offset that is committed after the fencing tells which orders are done.
 */
async function createWriter(topic, partition) {
  const transactionalId = `${GROUP}-${topic}-${partition}`
  const producer = kafka.producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  // The first transaction of a producer gets its epoch, which ends what the former one had begun.
  await (await producer.transaction()).abort()
  const [{ partitions }] = await admin.fetchOffsets({ groupId: GROUP, topics: [topic] })
  return { producer, firstUndone: BigInt(partitions.find(one => one.partition === partition).offset) }
}

async function writeInvoice({ topic, partition, message: { key, value, offset } }) {
  if (!writers.has(partition)) writers.set(partition, await createWriter(topic, partition))
  const writer = writers.get(partition)
  if (BigInt(offset) < writer.firstUndone) return
  const offsets = [{ topic, partitions: [{ partition, offset: String(BigInt(offset) + 1n) }] }]
  const transaction = await writer.producer.transaction()
  // Without a key, kafkajs would choose another partition when it repeats the send.
  await transaction.send({ topic: 'invoices', messages: [{ key: key ?? offset, value }] })
  await transaction.sendOffsets({ consumerGroupId: GROUP, topics: offsets })
  await transaction.commit()
  writer.firstUndone = BigInt(offset) + 1n
}

/** The next process begins after the last commit, with producers that end an open transaction. */
function fail(error) {
  console.error(error)
  process.exit(1)
}

async function main() {
  await admin.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: order => writeInvoice(order).catch(fail) })
}

process.on('SIGTERM', async () => {
  await consumer.disconnect()
  for (const { producer } of writers.values()) await producer.disconnect()
  process.exit(0)
})

main().catch(fail)
