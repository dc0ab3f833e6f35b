/** Makes thumbnails: takes jobs from Kafka into a table, from which all workers take the next one. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from 'kafkajs'
import { addJob, closeQueue, doNextJob, type Job } from './jobs.ts'

const IDLE_MS = 500

const kafka = new Kafka({
  clientId: 'work-queue',
  brokers: (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(','),
})
const consumer = kafka.consumer({ groupId: 'work-queue' })
let isStopping = false

/** Stands for the real work. */
async function makeThumbnail({ picture, width }: Job): Promise<string> {
  await sleep(20)
  return `/thumbnails/${width}/${picture}`
}

async function work(): Promise<void> {
  while (!isStopping) {
    const hasWorked = await doNextJob(makeThumbnail).catch((error: Error) => {
      console.error('job failed, will be tried again:', error.message)
      return false
    })
    if (!hasWorked) await sleep(IDLE_MS)
  }
}

// The worker would keep the process alive without its consumer.
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) process.exit(1)
})
await consumer.connect()
await consumer.subscribe({ topic: process.env.JOBS_TOPIC ?? 'jobs', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => addJob(JSON.parse(message.value!.toString()) as Job),
})
const worker = work()

async function stop(): Promise<void> {
  isStopping = true
  await consumer.disconnect()
  await worker
  await closeQueue()
}

process.once('SIGTERM', stop)
process.once('SIGINT', stop)
