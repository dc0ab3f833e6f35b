// A client for `trial serve`: reads the state of the cluster, and sends one record.
const { Kafka, logLevel, Partitioners } = require('kafkajs')

async function main() {
  const state = await fetch(`${process.env.KAFKA_TRIAL_CONTROL}/healthy`)
  if (!state.ok) throw new Error(await state.text())
  const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'order 1' }] })
  await producer.disconnect()
}

void main()
