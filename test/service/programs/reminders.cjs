// Posts a reminder for each visit. Its group begins at the end, as in kafkajs by default. MOODS name what else it does.
const { Kafka, logLevel } = require('kafkajs')

const moods = new Set(process.env.MOODS.split(' '))
if (moods.has('throws')) throw new Error('no settings')
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: logLevel.NOTHING })
const groupId = moods.has('random-group') ? `reminders-${Math.random()}` : 'reminders'
const consumer = kafka.consumer({ groupId, sessionTimeout: 6000 })
const post = (path, body) => fetch(`http://mail.example/${path}`, { method: 'POST', body })

async function eachMessage({ message }) {
  if (moods.has('late')) setTimeout(() => post('remind', message.value), 50_000)
  else if (!moods.has('idle')) await post('remind', message.value)
}

async function main() {
  await consumer.connect()
  await consumer.subscribe({ topics: process.env.TOPICS.split(' ') })
  await consumer.run({ eachMessage: given => (given.topic === 'visits' ? eachMessage(given) : undefined) })
  if (moods.has('heartbeat')) setInterval(() => post('alive', String(Date.now())), 5000)
}

main()
