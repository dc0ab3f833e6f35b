/** Sends each order to its own HTTP server with `fetch`, and writes the response to the topic `invoices`. */
import { createServer } from 'node:http'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

createServer((request, response) => request.pipe(response)).listen(8080)

const kafka = new Kafka({ brokers: process.env['KAFKA_BROKERS']!.split(','), logLevel: logLevel.ERROR })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'fetcher', maxWaitTimeInMs: 300 })
await producer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({
  async eachMessage({ message }) {
    const response = await fetch('http://127.0.0.1:8080/', { method: 'POST', body: message.value })
    await producer.send({ topic: 'invoices', messages: [{ value: await response.text() }] })
  },
})
