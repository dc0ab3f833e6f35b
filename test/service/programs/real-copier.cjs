// Copies each order to `copies`, at least once, as a real process. MISTAKE chooses what it does instead.
const { Kafka, logLevel } = require('kafkajs')

const mistake = process.env.MISTAKE
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'copier', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer({ createPartitioner: () => () => 0 })

async function copy({ topic, partition, message }) {
  const commit = () => consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
  if (mistake === 'commits-first') await commit()
  if (mistake === 'commits-by-timer') setTimeout(() => commit().catch(() => {}), 400)
  const to = mistake === 'rejects-all' ? 'orders.DLT' : 'copies'
  await producer.send({ topic: to, acks: mistake === 'acks-1' ? 1 : -1, messages: [{ value: message.value }] })
  if (!mistake?.startsWith('commits-')) await commit()
}

async function main() {
  await producer.connect()
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: copy })
}

// Kafkajs does not start again after each kind of crash, such as a commit that an expired member sends.
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
void main()
