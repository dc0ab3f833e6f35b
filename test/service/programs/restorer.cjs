// Counts events. It writes the count after each to a changelog, which it reads up to the end when it gets a record and
// has no counts: after its start, after a rebalance, and with RELOADS after every few records. With BARRIER it writes a
// record to the changelog's first partition and reads up to that, instead of asking for the end. With
// BARRIER=late it writes that record after its reader has begun to fetch.
const { randomUUID } = require('node:crypto')
const { Kafka, KafkaJSNonRetriableError, logLevel } = require('kafkajs')

const { KAFKA_BROKERS, MISTAKE, RELOADS, RATES, COMMITS, STOPS, BARRIER } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const [admin, producer, consumer] = [kafka.admin(), kafka.producer(), kafka.consumer({ groupId: 'restorer' })]
let counts
let loads = 0
let onSecondEntry

async function read(topic) {
  const values = []
  const [{ low, high }] = await admin.fetchTopicOffsets(topic)
  if (low === high) return values
  const givesUp = MISTAKE === 'gives-up-later' && ++loads > 1
  const sizes = givesUp && { maxBytesPerPartition: 1 }
  const reader = kafka.consumer({ groupId: `reader-${Math.random()}`, maxWaitTimeInMs: 100, ...sizes })
  await reader.subscribe({ topic, fromBeginning: true })
  await new Promise(resolve => {
    const eachMessage = async ({ message }) => {
      values.push(JSON.parse(message.value))
      if (!givesUp && Number(message.offset) + 1 < Number(high)) return
      reader.pause([{ topic }])
      resolve()
    }
    reader.run({ autoCommit: COMMITS !== undefined, eachMessage })
  })
  await (STOPS ? reader.stop() : reader.disconnect())
  return values
}

const append = (entry, partition = 0) =>
  producer.send({ topic: 'counts', messages: [{ partition, value: JSON.stringify(entry) }] })

async function readToBarrier() {
  const [values, barrier] = [[], randomUUID()]
  // The other partition has more than the reader gets before it pauses there.
  if (BARRIER !== 'late') {
    for (const filler of ['a', 'b', 'c']) await append({ filler }, 1)
    await append({ barrier })
  }
  const reader = kafka.consumer({ groupId: `reader-${barrier}`, maxWaitTimeInMs: 100, maxBytesPerPartition: 1 })
  await reader.subscribe({ topic: 'counts', fromBeginning: true })
  const restored = await new Promise(resolve => {
    const eachMessage = async ({ partition, message }) => {
      const entry = JSON.parse(message.value)
      if (partition !== 0) reader.pause([{ topic: 'counts', partitions: [partition] }])
      else if (entry.id !== undefined) values.push(entry)
      if (entry.barrier === barrier || (MISTAKE === 'takes-any-barrier' && entry.barrier)) resolve([...values])
    }
    reader.run({ autoCommit: false, eachMessage }).then(() => {
      if (BARRIER === 'late') setTimeout(() => append({ barrier }), 500)
    })
  })
  await reader.disconnect()
  return restored
}

async function eachMessage({ message }) {
  const { id } = JSON.parse(message.value)
  if (counts === undefined) {
    const skipsLoad = MISTAKE.includes('late-follower') || (MISTAKE === 'forgets' && message.offset !== '0')
    const entries = skipsLoad ? [] : await (BARRIER ? readToBarrier() : read('counts'))
    counts = new Map(entries.map(entry => [entry.id, entry.count]))
  }
  const count = counts.get(id) ?? counts.size + 1
  if (!counts.has(id)) await append(MISTAKE.includes('totals') ? { count } : { id, count })
  counts.set(id, count)
  if (count === 2) onSecondEntry?.()
  const rates = RATES && (await read('rates')).length
  await fetch(`https://api.test/events/${id}`, { method: 'PUT', body: JSON.stringify({ count, rates }) })
  if (count % RELOADS === 0) counts = undefined
}

/** Follows the changelog, as if to publish its entries, until it pauses or crashes. */
async function follow() {
  if (MISTAKE.includes('late')) await new Promise(resolve => (onSecondEntry = resolve))
  const [{ high }] = MISTAKE.endsWith('at-once') ? [{ high: 0 }] : await admin.fetchTopicOffsets('counts')
  const follower = kafka.consumer({ groupId: 'follower', maxWaitTimeInMs: 100 })
  await follower.subscribe({ topic: 'counts', fromBeginning: !MISTAKE.endsWith('from-end') })
  await follower.run({
    eachMessage: async ({ message }) => {
      if (MISTAKE.includes('stalls')) follower.pause([{ topic: 'counts' }])
      else if (Number(message.offset) >= Number(high)) throw new KafkaJSNonRetriableError('cannot publish')
    },
  })
}

async function main() {
  await Promise.all([admin.connect(), producer.connect()])
  consumer.on(consumer.events.GROUP_JOIN, () => void (counts = undefined))
  process.once('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
  await consumer.subscribe({ topic: 'events', fromBeginning: true })
  await Promise.all([consumer.run({ eachMessage }), MISTAKE.includes('follower') && follow()])
}

main().catch(() => process.exit(1))
