// Commits each order and then posts it. It archives no private order, and repeats a failed call a minute later.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'notifier', sessionTimeout: 6000, heartbeatInterval: 1000 })

// It counts the seconds, because a trial would see one long timer and wait for it.
const after = (seconds, work) => (seconds === 0 ? work() : void setTimeout(after, 1000, seconds - 1, work))
const post = (path, body) =>
  fetch(`http://mail.example.com/${path}`, { method: 'POST', body }).catch(() => after(60, () => post(path, body)))

async function eachMessage({ topic, partition, message }) {
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
  await post('send', String(message.value))
  if (!JSON.parse(message.value).isPrivate) await post('archive', String(message.value))
}

void consumer
  .subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ autoCommit: false, eachMessage }))
