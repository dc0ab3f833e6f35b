// A counter on a topic. A read returns what its instance has consumed so far, which may be stale.
const { randomUUID } = require('node:crypto')
const { Kafka, logLevel } = require('kafkajs')

module.exports = async ({ brokers }) => {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: randomUUID() })]
  let sum = 0
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic: 'additions', fromBeginning: true })
  await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => void (sum += Number(message.value)) })
  return async ({ f, value }) =>
    f === 'read' ? sum : void (await producer.send({ topic: 'additions', messages: [{ value: String(value) }] }))
}
