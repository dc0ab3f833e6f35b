/**
 * Each operation sends a note, and a consumer passes the notes on as WORK says. The first process rests after its third
 * operation, until the test kills it. POSITION says where the next one begins.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'

const { POSITION, WORK } = process.env

export default async function open({ brokers, incarnation }) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
  const groupId = POSITION === 'new-group-id' ? randomUUID() : 'notifier'
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId, maxWaitTimeInMs: 500 })]
  const notes = []
  const send = (topic, value) => producer.send({ topic, messages: [{ value }] })
  const post = body => fetch('https://mail.test/', { method: 'POST', body })
  await producer.connect()
  await consumer.subscribe({ topic: 'notes', fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    async eachMessage({ topic, partition, message }) {
      notes.push(String(message.value))
      if (WORK === 'calls') await post(notes.at(-1))
      if (WORK === 'records') await send('mails', notes.at(-1))
      const offset = `${Number(message.offset) + 1}`
      if (POSITION !== 'never-commits') await consumer.commitOffsets([{ topic, partition, offset }])
    },
  })
  if (POSITION === 'seeks-back') consumer.seek({ topic: 'notes', partition: 0, offset: '0' })
  let count = 0
  return async () => {
    await sleep(1_000)
    if (incarnation === 0 && ++count > 3) await sleep(60_000)
    const note = randomUUID()
    await send('notes', note)
    if (WORK === 'snapshots') await post([...notes, note].join())
  }
}
