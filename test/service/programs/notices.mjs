// Pushes each notice. MISTAKE chooses what it does when a push fails, or after a rebalance.
import { Kafka } from 'kafkajs'

const { MISTAKE, KAFKA_BROKERS } = process.env
const kafka = new Kafka({ brokers: KAFKA_BROKERS.split(','), logLevel: 0 })
const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: 'notices' })]
let hasRewound = false
await producer.connect()
await consumer.subscribe({ topics: ['notices', 'recalls'], fromBeginning: true })
await consumer.run({
  async eachMessage({ topic, partition, message: { offset, value } }) {
    if (MISTAKE === 'rewinds' && offset === '5' && !hasRewound) {
      hasRewound = true
      await consumer.commitOffsets([{ topic, partition, offset: '5' }])
      await consumer.commitOffsets([{ topic, partition, offset: '1' }])
    }
    if (MISTAKE === 'seeks' && offset === '5' && !hasRewound) {
      hasRewound = true
      consumer.seek({ topic, partition, offset: '1' })
    }
    if ((await fetch('http://push.test/push', { method: 'POST', body: value })).ok) return
    const entry = MISTAKE === 'alerts' ? `notice ${JSON.parse(value).id} was skipped` : value
    await producer.send({ topic: 'error-log', messages: [{ value: entry }] })
  },
})
