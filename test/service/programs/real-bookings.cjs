// Sends a record for each POST, as a real process. With EARLY it responds before the send has succeeded.
const { createServer } = require('node:http')
const { text } = require('node:stream/consumers')
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer({ createPartitioner: () => () => 0 })

async function book(request, response) {
  const sent = producer.send({ topic: 'booked', messages: [{ value: await text(request) }] }).then(
    () => 201,
    () => 503,
  )
  response.writeHead(process.env.EARLY ? 202 : await sent, { 'set-cookie': 'session=Zq8sLm2Xv7Rt' }).end('{}')
}

void producer.connect().then(() => createServer(book).listen(process.env.FIXED_PORT ?? process.env.PORT, '127.0.0.1'))
